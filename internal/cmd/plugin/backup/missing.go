package backup

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// missingPVC returns the name of the location's PVC if it does not exist. Other errors are ignored: many users cannot read PVCs.
func missingPVC(ctx context.Context, kube client.Reader, namespace string, at v1alpha2.SnapshotLocation) string {
	if at.PVC == nil {
		return ""
	}
	err := kube.Get(ctx, types.NamespacedName{Namespace: namespace, Name: at.PVC.ClaimName}, &corev1.PersistentVolumeClaim{})
	if !apierrors.IsNotFound(err) {
		return ""
	}
	return at.PVC.ClaimName
}

// warnOfMissingSecrets warns about each missing Secret of a location. It is no error, because the Secret may be created later.
func warnOfMissingSecrets(ctx context.Context, s *cli.Session, kube client.Reader, namespace string, at v1alpha2.SnapshotLocation) error {
	for _, name := range task.SecretsOf(at) {
		err := kube.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, &corev1.Secret{})
		if !apierrors.IsNotFound(err) { // many users may not read Secrets
			continue
		}
		if err := s.Fprintf(s.ErrOut, "Warning: there is no Secret %s. Snapshots fail until you create it.\n", name); err != nil {
			return err
		}
	}
	return nil
}
