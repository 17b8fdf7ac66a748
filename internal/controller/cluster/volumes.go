package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func findPVC(pvcs []*corev1.PersistentVolumeClaim, matches func(*corev1.PersistentVolumeClaim) bool) *corev1.PersistentVolumeClaim {
	return pvcs[slices.IndexFunc(pvcs, matches)]
}

// adoptVolume creates a deleted EtcdMember again for its existing volume, under its old name. etcd's --initial-cluster only needs an entry
// for the member itself, because etcd ignores the others if the member has data.
func (r *Reconciler) adoptVolume(ctx context.Context, s *observe.State, observed model.Cluster, name string) error {
	pvc := findPVC(s.Orphans, func(c *corev1.PersistentVolumeClaim) bool { return storage.IsPVCOf(name, c) })
	peer := identity.Peer{Name: name, URL: identity.PeerURL(name, s.Cluster.Name, s.Cluster.Namespace, false)}
	return r.createMember(ctx, s, observed, resource.MemberIntent{
		Ordinal: observe.Ordinal(pvc), InitialCluster: identity.InitialCluster(peer), Volume: pvc,
	})
}

// setAside marks a volume that no member uses and that the cluster does not need. It is kept for a while, so that users can recover its
// data, and then deleted.
func (r *Reconciler) setAside(ctx context.Context, s *observe.State, pvc *corev1.PersistentVolumeClaim) error {
	changed := pvc.DeepCopy()
	reason := reasons.Orphaned
	if recovery := intent.ActiveRecovery(s.Cluster); recovery != nil && intent.IsIrreversible(recovery) {
		reason = v1alpha2.SetAsideRecovered // it may have a voter's data
	}
	storage.SetAside(changed, reason, r.Now())
	if identity.IsSuccessor(pvc) {
		storage.KeepSuccessorPVC(s.Cluster, changed, r.Now())
	}
	changed.Annotations[v1alpha2.AnnotationClusterToken] = s.Cluster.Status.ClusterToken
	if err := kube.Patch(ctx, r.Client, pvc, changed); err != nil {
		return fmt.Errorf("set aside volume %s: %w", pvc.Name, err)
	}
	return nil
}

// inheritVolume sets a volume of the previous cluster aside, after this cluster was restored from it.
func (r *Reconciler) inheritVolume(ctx context.Context, s *observe.State, pvc *corev1.PersistentVolumeClaim) error {
	changed := pvc.DeepCopy()
	storage.InheritRestored(s.Cluster, changed, r.Now())
	if err := kube.Patch(ctx, r.Client, pvc, changed); err != nil {
		return fmt.Errorf("set aside volume %s: %w", pvc.Name, err)
	}
	return nil
}

// setRetention sets or removes the ownerReference of a PVC, so that it is deleted with the cluster or retained.
func (r *Reconciler) setRetention(ctx context.Context, s *observe.State, step model.SetVolumeRetention) error {
	pvc := s.FindPVC(step.Volume)
	changed := pvc.DeepCopy()
	for _, m := range s.Members {
		if m.PVC == pvc && identity.IsInherited(m.Object) {
			resource.RecordInheritedMemberOnPVC(m.Object, m.Pod, changed) // a volume of version 0.5 needs these marks to be reused without an owner
		}
	}
	if s.Cluster.Status.ClusterID != "" { // and this one to be set aside, if its member is removed before it is converted
		identity.RecordUID(changed, pvc.UID)
	}
	storage.ApplyRetention(s.Cluster, changed)
	if err := kube.Patch(ctx, r.Client, pvc, changed); err != nil {
		return fmt.Errorf("change the owner of volume %s: %w", pvc.Name, err)
	}
	return nil
}

func (r *Reconciler) deleteVolume(ctx context.Context, pvc *corev1.PersistentVolumeClaim) error {
	unchanged := client.Preconditions{UID: new(pvc.UID), ResourceVersion: new(pvc.ResourceVersion)}
	if err := r.Client.Delete(ctx, pvc, unchanged); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete volume %s: %w", pvc.Name, err)
	}
	return nil
}

// warnRetainedVolumes records an Event that names the volumes of a previous cluster of the same name, because users may expect the new
// cluster to use them.
func (r *Reconciler) warnRetainedVolumes(s *observe.State) {
	if len(s.RetainedVolumes) == 0 {
		return
	}
	start := "starts empty"
	if intent.StartsWithData(s.Cluster) {
		start = "starts from restored data"
	}
	r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeWarning, reasons.VolumesNotUsed, "Found",
		"the cluster %s, and does not use the volumes of a previous cluster with the same name: %s; "+
			"docs/operations/storage.md explains how to recover their data", start, strings.Join(s.RetainedVolumeNames(), ", "))
}
