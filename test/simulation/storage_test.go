package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

// storageKind says which nodes reach a volume, and when a PVC gets one. It is also the name of the default StorageClass.
type storageKind string

const (
	// idealStorage is what a new world has: no PersistentVolumes exist, and any number of nodes mount any claim at once.
	idealStorage storageKind = ""
	// networkDisks attach to any node, but to one at a time. Three nodes exist.
	networkDisks storageKind = "network"
	// zonalImmediate disks are made at once, in one zone after the other. Three zones have two nodes each.
	zonalImmediate storageKind = "zonal-immediate"
	// zonalFirstConsumer disks are made in the zone of their first Pod. Three zones have two nodes each.
	zonalFirstConsumer storageKind = "zonal-first-consumer"
	// localDisks are a fixed pool with one disk on each node. Three nodes exist. A disk is free again once its PVC is gone.
	localDisks storageKind = "local"
)

// storageKinds lists the kinds that useStorage accepts.
var storageKinds = []storageKind{networkDisks, zonalImmediate, zonalFirstConsumer, localDisks}

func (k storageKind) isZonal() bool     { return k == zonalImmediate || k == zonalFirstConsumer }
func (k storageKind) waitsForPod() bool { return k == zonalFirstConsumer || k == localDisks }

const (
	localDiskSize          = "10Gi"
	annotationSelectedNode = "volume.kubernetes.io/selected-node"
)

// storageSystem is the state of the storage system. Tests may set attachDelay and claimQuota at any time.
type storageSystem struct {
	attachDelay time.Duration // time that a volume needs to attach to a node; idealStorage ignores it
	claimQuota  int           // how many claims may exist; 0 means any number

	kind        storageKind
	provisioned int                   // number of disks made so far
	withheld    map[string]bool       // names of the PVCs that no further Pod can mount
	attachments map[string]attachment // by the name of the PVC
	mounted     map[types.UID]bool    // Pods that have all their volumes
}

func newStorage() storageSystem {
	return storageSystem{withheld: map[string]bool{}, attachments: map[string]attachment{}, mounted: map[types.UID]bool{}}
}

func (s storageSystem) fork() storageSystem {
	s.withheld, s.attachments, s.mounted = maps.Clone(s.withheld), maps.Clone(s.attachments), maps.Clone(s.mounted)
	return s
}

// useStorage gives a new world its nodes and a kind of storage, in place of addNodes. All claims get that kind, except those with the
// access mode ReadWriteMany: they get a file share that all nodes mount at once.
func (w *world) useStorage(kind storageKind) {
	w.t.Helper()
	ctx := context.Background()
	w.storage.kind = kind
	mode, provisioner := storagev1.VolumeBindingImmediate, "disks.example.com"
	if kind.waitsForPod() {
		mode = storagev1.VolumeBindingWaitForFirstConsumer
	}
	if kind == localDisks {
		provisioner = "kubernetes.io/no-provisioner"
	}
	w.must(w.store.Create(ctx, &storagev1.StorageClass{
		Name: string(kind), Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"},
		Provisioner: provisioner, VolumeBindingMode: &mode, AllowVolumeExpansion: new(kind != localDisks),
	}))
	w.must(w.store.Delete(ctx, newNode("node"))) // it comes back with a zone
	for i, name := range []string{"node", "node-b", "node-c"} {
		zone := fmt.Sprintf("zone-%c", 'a'+i)
		w.addNode(name, zone)
		if kind.isZonal() {
			w.addNode(name+"-2", zone)
		}
	}
	w.syncStorage(ctx)
	w.syncCache()
	w.startOperator()
}

// admitPVC applies the quota and the defaults of the API server to a new PVC.
func (w *world) admitPVC(claim *corev1.PersistentVolumeClaim) error {
	if used, hard := len(w.claims()), w.storage.claimQuota; hard > 0 && used >= hard {
		return apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), claim.Name, fmt.Errorf("exceeded quota: tenant, "+
			"requested: persistentvolumeclaims=1, used: persistentvolumeclaims=%d, limited: persistentvolumeclaims=%d", used, hard))
	}
	if w.storage.kind == idealStorage {
		return nil
	}
	if claim.Spec.StorageClassName == nil {
		claim.Spec.StorageClassName = new(string(w.storage.kind))
	}
	controllerutil.AddFinalizer(claim, claimProtection)
	claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimPending}
	return nil
}

// syncStorage does the work of the provisioner and of Kubernetes' controllers for volumes.
func (w *world) syncStorage(ctx context.Context) {
	if w.storage.kind == idealStorage {
		return
	}
	claims := w.claims()
	w.reclaimVolumes(ctx, claims)
	if w.storage.kind == localDisks {
		w.offerLocalDisks(ctx)
	}
	for i := range claims {
		w.syncPVC(ctx, &claims[i])
	}
	w.detachVolumes()
}

// reclaimVolumes deletes the volumes whose PVCs are gone.
func (w *world) reclaimVolumes(ctx context.Context, claims []corev1.PersistentVolumeClaim) {
	var volumes corev1.PersistentVolumeList
	w.must(w.store.List(ctx, &volumes))
	for i := range volumes.Items {
		ref := volumes.Items[i].Spec.ClaimRef
		if ref != nil && !slices.ContainsFunc(claims, func(c corev1.PersistentVolumeClaim) bool { return c.UID == ref.UID }) {
			w.must(w.store.Delete(ctx, &volumes.Items[i]))
			delete(w.storage.attachments, ref.Name)
		}
	}
}

func localDiskOf(node string) string { return "disk-of-" + node }

// offerLocalDisks creates the PersistentVolume of each running node that has none.
func (w *world) offerLocalDisks(ctx context.Context) {
	for _, node := range w.nodes() {
		if name := localDiskOf(node.Name); w.volumeNamed(name) == nil && !w.kubelet.isOff(node.Name) {
			volume := w.newVolume(name, apiresource.MustParse(localDiskSize))
			volume.Spec.NodeAffinity = onlyAt(corev1.LabelHostname, node.Name)
			w.must(w.store.Create(ctx, volume))
		}
	}
}

// syncPVC expands the volume of a PVC, or makes one if the PVC does not have to wait for a Pod.
func (w *world) syncPVC(ctx context.Context, claim *corev1.PersistentVolumeClaim) {
	kind := w.storage.kind
	switch {
	case claim.Status.Phase == corev1.ClaimBound:
		if kind != localDisks && claim.Status.Capacity.Storage().Cmp(*claim.Spec.Resources.Requests.Storage()) < 0 {
			claim.Status.Capacity = claim.Spec.Resources.Requests
			w.must(w.store.Status().Update(ctx, claim))
		}
	case !w.isBindable(claim):
	case isFileShare(claim) || kind == networkDisks:
		w.provision(ctx, claim, "")
	case kind == zonalImmediate:
		zones := w.zones()
		w.provision(ctx, claim, zones[w.storage.provisioned%len(zones)])
	case kind == zonalFirstConsumer:
		if node := w.nodeNamed(claim.Annotations[annotationSelectedNode]); node != nil {
			w.bindOn(ctx, claim, node)
		}
	}
}

// secondClass is a StorageClass that provisions like the default one.
const secondClass = "fast"

// isBindable reports whether a PVC waits for any volume of a known StorageClass.
func (w *world) isBindable(claim *corev1.PersistentVolumeClaim) bool {
	return claim.Spec.VolumeName == "" && claim.DeletionTimestamp == nil &&
		slices.Contains([]string{string(w.storage.kind), secondClass}, *claim.Spec.StorageClassName)
}

func isFileShare(claim *corev1.PersistentVolumeClaim) bool {
	return slices.Contains(claim.Spec.AccessModes, corev1.ReadWriteMany)
}

// bindOn gives a claim a volume that the node of its first Pod reaches.
func (w *world) bindOn(ctx context.Context, claim *corev1.PersistentVolumeClaim, node *corev1.Node) {
	if w.storage.kind == localDisks {
		w.bind(ctx, claim, w.volumeNamed(localDiskOf(node.Name)))
		return
	}
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, annotationSelectedNode, node.Name)
	w.provision(ctx, claim, node.Labels[corev1.LabelTopologyZone])
}

// provision makes a volume for a PVC. Without a zone, all nodes reach it.
func (w *world) provision(ctx context.Context, claim *corev1.PersistentVolumeClaim, zone string) {
	volume := w.newVolume("pvc-"+string(claim.UID), *claim.Spec.Resources.Requests.Storage())
	volume.Spec.AccessModes = claim.Spec.AccessModes
	if zone != "" {
		volume.Spec.NodeAffinity = onlyAt(corev1.LabelTopologyZone, zone)
		w.storage.provisioned++
	}
	w.must(w.store.Create(ctx, volume))
	w.bind(ctx, claim, volume)
}

func (w *world) bind(ctx context.Context, claim *corev1.PersistentVolumeClaim, volume *corev1.PersistentVolume) {
	volume.Spec.ClaimRef = &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	w.must(w.store.Update(ctx, volume))
	volume.Status.Phase = corev1.VolumeBound
	w.must(w.store.Status().Update(ctx, volume))
	claim.Spec.VolumeName = volume.Name
	w.must(w.store.Update(ctx, claim))
	claim.Status = corev1.PersistentVolumeClaimStatus{
		Phase: corev1.ClaimBound, Capacity: volume.Spec.Capacity, AccessModes: volume.Spec.AccessModes,
	}
	w.must(w.store.Status().Update(ctx, claim))
}

func (w *world) newVolume(name string, size apiresource.Quantity) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{
		Name: name,
		Spec: corev1.PersistentVolumeSpec{
			StorageClassName: string(w.storage.kind), PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, Capacity: corev1.ResourceList{corev1.ResourceStorage: size},
		},
		Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable},
	}
}

func onlyAt(label, value string) *corev1.VolumeNodeAffinity {
	return &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
		MatchExpressions: []corev1.NodeSelectorRequirement{{Key: label, Operator: corev1.NodeSelectorOpIn, Values: []string{value}}},
	}}}}
}

// reaches reports whether a PVC has a volume that a node can use.
func (w *world) reaches(node *corev1.Node, claim *corev1.PersistentVolumeClaim) bool {
	volume := w.volumeNamed(claim.Spec.VolumeName)
	if volume == nil || claim.Status.Phase != corev1.ClaimBound {
		return false
	}
	if volume.Spec.NodeAffinity == nil {
		return true
	}
	selector, err := nodeaffinity.NewNodeSelector(volume.Spec.NodeAffinity.Required)
	w.must(err)
	return selector.Match(node)
}

// volumeNamed returns a PersistentVolume, or nil if it does not exist.
func (w *world) volumeNamed(name string) *corev1.PersistentVolume {
	volume := &corev1.PersistentVolume{}
	if w.store.Get(context.Background(), client.ObjectKey{Name: name}, volume) != nil {
		return nil
	}
	return volume
}

// claimNamed returns a PVC, or nil if it does not exist.
func (w *world) claimNamed(name string) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{}
	if w.store.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, claim) != nil {
		return nil
	}
	return claim
}
