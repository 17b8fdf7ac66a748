package bed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Zones groups the zones of the testbed, which have one node each. All nodes of a group reach the same volumes, as those of a cloud's zone
// do.
type Zones [][]string

// The ways to group three nodes.
var (
	OneZone    = Zones{{"zone1", "zone2", "zone3"}}
	TwoZones   = Zones{{"zone1", "zone2"}, {"zone3"}}
	ThreeZones = Zones{{"zone1"}, {"zone2"}, {"zone3"}}
)

const (
	labelClass             = "testbed.etcd.local/class"
	annotationSelectedNode = "volume.kubernetes.io/selected-node"
)

// ZonalVolumes returns the name of a StorageClass that makes a zonal volume for each PVC, until the test ends. With the mode Immediate,
// the zones take turns. With WaitForFirstConsumer, the first Pod decides.
func (b *Bed) ZonalVolumes(t testing.TB, mode storagev1.VolumeBindingMode, zones Zones) (class string) {
	t.Helper()
	d := &disks{bed: b, class: "zonal-" + rand.String(5), mode: mode, zones: zones}
	d.start(t, "testbed.etcd.local/zonal", d.provideZonal)
	return d.class
}

// LocalVolumes returns the name of a StorageClass with one disk on each node, until the test ends. A disk is empty and free again once its
// claim is gone. With a size such as "512Mi", writes fail when a disk is full. Without one, disks claim 10Gi and have no limit.
func (b *Bed) LocalVolumes(t testing.TB, size string) (class string) {
	t.Helper()
	d := &disks{bed: b, class: "local-" + rand.String(5), mode: storagev1.VolumeBindingWaitForFirstConsumer}
	if size != "" {
		d.limit = new(apiresource.MustParse(size))
	}
	d.start(t, "kubernetes.io/no-provisioner", d.provideLocal)
	return d.class
}

// disks is the provisioner of one StorageClass. It runs in the test's process.
type disks struct {
	bed   *Bed
	class string
	mode  storagev1.VolumeBindingMode
	zones Zones
	limit *apiresource.Quantity // enforced size of each disk, or nil
	made  []string              // names of all volumes so far
}

// start creates the StorageClass. Until the test ends, it calls provide with the existing volumes, to create those that are missing.
func (d *disks) start(t testing.TB, provisioner string, provide func(context.Context, []corev1.PersistentVolume) error) {
	t.Helper()
	class := &storagev1.StorageClass{Name: d.class, Provisioner: provisioner, VolumeBindingMode: &d.mode}
	if err := d.bed.Create(t.Context(), class); err != nil {
		t.Fatalf("create StorageClass: %v", err)
	}
	ctx := context.WithoutCancel(t.Context()) // an interrupted call could create a volume after the cleanup
	var running sync.WaitGroup
	running.Go(func() {
		wait.Until(func() {
			volumes, err := d.reclaim(ctx)
			if err == nil {
				err = provide(ctx, volumes)
			}
			if err != nil {
				t.Logf("provide volumes of %s: %v", d.class, err)
			}
		}, 300*time.Millisecond, t.Context().Done())
	})
	t.Cleanup(func() {
		running.Wait()
		err := d.bed.Delete(ctx, class)
		for _, name := range d.made {
			err = errors.Join(err, d.remove(ctx, name))
		}
		if err != nil {
			t.Logf("remove StorageClass %s: %v", d.class, err)
		}
	})
}

// reclaim removes the volumes whose PVCs are gone, and returns all that existed before.
func (d *disks) reclaim(ctx context.Context) ([]corev1.PersistentVolume, error) {
	var volumes corev1.PersistentVolumeList
	err := d.bed.List(ctx, &volumes, client.MatchingLabels{labelClass: d.class})
	for _, v := range volumes.Items {
		if v.Status.Phase == corev1.VolumeReleased {
			err = errors.Join(err, d.remove(ctx, v.Name))
		}
	}
	return volumes.Items, err
}

func (d *disks) provideLocal(ctx context.Context, volumes []corev1.PersistentVolume) error {
	var nodes corev1.NodeList
	err := d.bed.List(ctx, &nodes)
	for _, node := range nodes.Items {
		if !slices.ContainsFunc(volumes, func(v corev1.PersistentVolume) bool { return v.Labels[corev1.LabelHostname] == node.Name }) {
			v := d.nextVolume(ptr.Deref(d.limit, apiresource.MustParse("10Gi")), corev1.LabelHostname, node.Name)
			v.Labels[corev1.LabelHostname] = node.Name
			err = errors.Join(err, d.create(ctx, v))
		}
	}
	return err
}

func (d *disks) provideZonal(ctx context.Context, volumes []corev1.PersistentVolume) error {
	var claims corev1.PersistentVolumeClaimList
	err := d.bed.List(ctx, &claims)
	for _, c := range claims.Items {
		hasVolume := c.Spec.VolumeName != "" ||
			slices.ContainsFunc(volumes, func(v corev1.PersistentVolume) bool { return v.Spec.ClaimRef.UID == c.UID })
		if hasVolume || ptr.Deref(c.Spec.StorageClassName, "") != d.class {
			continue
		}
		if zone := d.zoneFor(ctx, &c); zone >= 0 {
			v := d.nextVolume(*c.Spec.Resources.Requests.Storage(), corev1.LabelTopologyZone, d.zones[zone]...)
			v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: c.Namespace, Name: c.Name, UID: c.UID}
			err = errors.Join(err, d.create(ctx, v))
		}
	}
	return err
}

// zoneFor returns the index of the zone for the volume of a PVC, or -1 if it is not known yet.
func (d *disks) zoneFor(ctx context.Context, claim *corev1.PersistentVolumeClaim) int {
	if d.mode == storagev1.VolumeBindingImmediate {
		return len(d.made) % len(d.zones)
	}
	var node corev1.Node
	if name := claim.Annotations[annotationSelectedNode]; name == "" || d.bed.Get(ctx, client.ObjectKey{Name: name}, &node) != nil {
		return -1
	}
	return slices.IndexFunc(d.zones, func(group []string) bool { return slices.Contains(group, node.Labels[corev1.LabelTopologyZone]) })
}

// root returns the folder around that of a volume. The limit is mounted here, because WithholdVolume cannot rename a mount point.
func (d *disks) root(volume string) string { return filepath.Join(d.bed.home, "volumes", volume) }

// nextVolume returns a volume for the nodes that have one of some values in a label.
func (d *disks) nextVolume(size apiresource.Quantity, label string, values ...string) *corev1.PersistentVolume {
	name := fmt.Sprintf("%s-%d", d.class, len(d.made))
	return &corev1.PersistentVolume{
		Name: name, Labels: map[string]string{labelClass: d.class},
		Spec: corev1.PersistentVolumeSpec{
			StorageClassName: d.class, PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimRetain,
			AccessModes:            []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Capacity:               corev1.ResourceList{corev1.ResourceStorage: size},
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: filepath.Join(d.root(name), "disk")}},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{{Key: label, Operator: corev1.NodeSelectorOpIn, Values: values}},
			}}}},
		},
	}
}

func (d *disks) create(ctx context.Context, v *corev1.PersistentVolume) error {
	d.made = append(d.made, v.Name)
	if err := os.Mkdir(d.root(v.Name), 0o755); err != nil {
		return fmt.Errorf("create volume: %w", err)
	}
	if d.limit != nil {
		if err := syscall.Mount("tmpfs", d.root(v.Name), "tmpfs", 0, fmt.Sprintf("mode=755,size=%d", d.limit.Value())); err != nil {
			return fmt.Errorf("limit the size of volume %s: %w", v.Name, err)
		}
	}
	if err := os.Mkdir(v.Spec.Local.Path, 0o755); err != nil {
		return fmt.Errorf("create volume: %w", err)
	}
	return d.bed.Create(ctx, v)
}

func (d *disks) remove(ctx context.Context, volume string) error {
	_ = syscall.Unmount(d.root(volume), syscall.MNT_DETACH) // if a mount stays, RemoveAll reports it
	err := d.bed.Delete(ctx, &corev1.PersistentVolume{Name: volume})
	return errors.Join(client.IgnoreNotFound(err), os.RemoveAll(d.root(volume)))
}
