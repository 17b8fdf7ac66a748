package remote

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// UndeleteAdvice says how to get a deleted cluster back from its retained PVCs. Only the manifest has the settings.
const UndeleteAdvice = "To get the cluster back, apply its manifest again, or install its chart. It then waits, and its status has the " +
	"command that restores the data"

// RetainedVolumes returns the PVCs that outlive their clusters. It leaves out those that are being deleted.
func RetainedVolumes(ctx context.Context, from client.Reader, options ...client.ListOption) ([]*corev1.PersistentVolumeClaim, error) {
	var list corev1.PersistentVolumeClaimList
	if err := from.List(ctx, &list, append(options, client.HasLabels{v1alpha2.LabelClusterUID})...); err != nil {
		return nil, fmt.Errorf("list PersistentVolumeClaims: %w", err)
	}
	var retained []*corev1.PersistentVolumeClaim
	for i := range list.Items {
		if pvc := &list.Items[i]; storage.IsRetainedVolume(pvc) && pvc.DeletionTimestamp == nil {
			retained = append(retained, pvc)
		}
	}
	return retained, nil
}

// RetainedVolumeNames returns the PVCs that deleted clusters with the name of c have left. A user who may not list PVCs gets none:
// if the cluster then waits, its status names them.
func RetainedVolumeNames(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) (names []string, _ error) {
	pvcs, err := RetainedVolumes(ctx, from, client.InNamespace(c.Namespace))
	if apierrors.IsForbidden(err) {
		return nil, nil
	}
	for _, pvc := range pvcs {
		if storage.ClusterNameOf(pvc) == c.Name && pvc.Labels[v1alpha2.LabelClusterUID] != string(c.UID) {
			names = append(names, pvc.Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// ConfirmInitialData lets a cluster start that a command has just created from data of the user's choice. Beside the retained PVCs of a
// previous cluster, the operator would otherwise wait for that choice.
func ConfirmInitialData(ctx context.Context, c client.Client, created *v1alpha2.EtcdCluster, options ...client.PatchOption) error {
	retained, err := RetainedVolumeNames(ctx, c, created)
	if len(retained) > 0 {
		decided := created.DeepCopy()
		metav1.SetMetaDataAnnotation(&decided.ObjectMeta, v1alpha2.AnnotationStartWith, model.InitialDataChoice(string(created.UID), true))
		err = c.Patch(ctx, decided, client.MergeFrom(created), options...)
	}
	if err != nil {
		return fmt.Errorf("EtcdCluster %[1]s is created, but may wait for your choice of data (kubectl etcd status %[1]s): %[2]w",
			created.Name, err)
	}
	return nil
}
