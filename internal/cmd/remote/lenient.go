package remote

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// lenientReader lets users observe a cluster without permission to read its Services, PDB or PVCs. It reconstructs the PVCs from the
// EtcdMember status. It reports the other objects as not found, and AssumeUnreadableValid later marks them as up to date.
type lenientReader struct {
	client.Reader
	unreadable []string // kinds that the user may not read
}

// Get implements client.Reader.
func (r *lenientReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	err := r.Reader.Get(ctx, key, into, opts...)
	kind := ""
	switch into.(type) {
	case *corev1.Service:
		kind = "Service"
	case *policyv1.PodDisruptionBudget:
		kind = "PodDisruptionBudget"
	}
	if kind == "" || !apierrors.IsForbidden(err) {
		return err
	}
	r.noteUnreadable(kind)
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

// List implements client.Reader.
func (r *lenientReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	err := r.Reader.List(ctx, into, opts...)
	pvcs, ok := into.(*corev1.PersistentVolumeClaimList)
	if !ok || !apierrors.IsForbidden(err) {
		return err
	}
	r.noteUnreadable("PersistentVolumeClaim")
	var members v1alpha2.EtcdMemberList
	if err := r.Reader.List(ctx, &members, opts...); err != nil {
		return err
	}
	for i := range members.Items {
		if m := &members.Items[i]; m.Status.PVCName != "" {
			pvc := corev1.PersistentVolumeClaim{
				Name:            m.Status.PVCName,
				Namespace:       m.Namespace,
				Labels:          m.Labels,
				OwnerReferences: m.OwnerReferences,
				UID:             types.UID(m.Status.VolumeUID)}
			pvcs.Items = append(pvcs.Items, pvc)
		}
	}
	return nil
}

func (r *lenientReader) noteUnreadable(kind string) {
	if !slices.Contains(r.unreadable, kind) {
		r.unreadable = append(r.unreadable, kind)
	}
}

// AssumeUnreadableValid marks the objects that could not be read as existing and correct.
func (o *Observation) AssumeUnreadableValid(observed *model.Cluster) {
	if slices.Contains(o.Unreadable, "PersistentVolumeClaim") {
		observed.WrongOwners = nil
	}
	for i := range observed.Objects {
		object := &observed.Objects[i]
		kind := "Service"
		if object.Kind == model.DisruptionBudget {
			kind = "PodDisruptionBudget"
		}
		if slices.Contains(o.Unreadable, kind) && !object.Exists {
			object.Exists = true
			object.Current = true
		}
	}
}
