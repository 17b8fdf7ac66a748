package intent

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// ProtectedObjects returns status.protectedObjects of a protected cluster whose backups are in these stores. The chart's admission policy
// reads that list.
func ProtectedObjects(c *v1alpha2.EtcdCluster, stores []v1alpha2.SnapshotLocation) (names []string) {
	if restore := RestoreOf(c); IsStandby(c) && restore != nil && restore.Source != nil {
		stores = append(slices.Clone(stores), *restore.Source)
	}
	secrets := append(PasswordSecrets(c), certificateSecrets(c)...)
	if c.Spec.Auth != nil {
		secrets = append(secrets, identity.OperatorRootName(c.Name))
	}
	for _, at := range stores {
		secrets = append(secrets, task.SecretsOf(at)...)
		if at.PVC != nil {
			names = append(names, "persistentvolumeclaims/"+at.PVC.ClaimName)
		}
	}
	for _, secret := range secrets {
		names = append(names, "secrets/"+secret)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// certificateSecrets returns the TLS Secrets that cannot be reissued transparently: those that users provide, and the operator's CAs.
func certificateSecrets(c *v1alpha2.EtcdCluster) (names []string) {
	var refs []*corev1.LocalObjectReference
	if client := ptr.Deref(c.Spec.TLS, v1alpha2.EtcdClusterTLS{}).Client; client != nil {
		refs = append(refs, client.ServerSecretRef, client.OperatorClientSecretRef)
		if client.AdditionalCASecretRef != nil {
			names = append(names, client.AdditionalCASecretRef.Name)
		}
		if client.Auto != nil {
			names = append(names, identity.CASecretName(c.Name, identity.ClientPlane))
		}
	}
	if peer := PeerTLSOf(c); peer != nil {
		refs = append(refs, peer.SecretRef)
		if peer.Auto != nil {
			names = append(names, identity.CASecretName(c.Name, identity.PeerPlane))
		}
	}
	for _, ref := range refs {
		if ref != nil {
			names = append(names, ref.Name)
		}
	}
	return names
}
