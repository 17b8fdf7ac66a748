package resource

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	volumeStoreLogin = "store-login"
	volumeBackupKeys = "backup-keys"
)

// addStoreAccess gives a Pod access to a store: the PVC or the bucket credentials, and the decryption keys.
func addStoreAccess(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation, readOnly bool) {
	agent := &pod.Containers[0]
	switch ref := task.CredentialsOf(at); {
	case at.PVC != nil:
		pod.Volumes = append(pod.Volumes, corev1.Volume{
			Name:                  volumeStore,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: at.PVC.ClaimName},
		})
		agent.VolumeMounts = append(agent.VolumeMounts, corev1.VolumeMount{Name: volumeStore, MountPath: task.VolumeRoot, ReadOnly: readOnly})
	case at.S3 != nil && ref != nil:
		agent.Env = append(agent.Env, secretKeyEnv(S3AccessKey, ref.Name, S3AccessKey, false),
			secretKeyEnv(S3SecretKey, ref.Name, S3SecretKey, false), secretKeyEnv(S3SessionToken, ref.Name, S3SessionToken, true))
		useStoreAccount(pod, at)
		addStoreCAs(pod, at)
	default:
		addRotatableStoreAccess(pod, at)
	}
	addPrivateKeys(pod, at)
}

// addRotatableStoreAccess mounts bucket credentials as files. The kubelet updates them, so a long-running Pod survives a rotation.
func addRotatableStoreAccess(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	useStoreAccount(pod, at) // for S3, the cloud's webhook mounts its own token
	if ref := task.CredentialsOf(at); ref != nil {
		// Mount only these keys, because the same Secret may also contain the age private keys.
		keys := keyItems(task.StoreOf(at).Keys...)
		mountFiles(pod, volumeStoreLogin, task.StoreLoginRoot, []corev1.VolumeProjection{{
			Secret: &corev1.SecretProjection{LocalObjectReference: *ref, Items: keys, Optional: new(true)},
		}})
	} else if audience := task.AudienceOf(at); audience != "" {
		mountFiles(pod, volumeStoreLogin, task.StoreLoginRoot, []corev1.VolumeProjection{{
			ServiceAccountToken: &corev1.ServiceAccountTokenProjection{Audience: audience, Path: task.IdentityToken},
		}})
	}
	addStoreCAs(pod, at)
}

func addStoreCAs(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	if secret, key := task.CABundleOf(at); secret != nil {
		mountFiles(pod, volumeStoreCA, task.StoreCARoot, []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
			LocalObjectReference: *secret, Items: []corev1.KeyToPath{{Key: key, Path: identity.TrustFile}},
		}}})
	}
}

// addPrivateKeys mounts the age private keys. The Secret is optional, so that data can still be deleted after its key is lost.
func addPrivateKeys(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	if ref := at.EncryptionSecretRef; ref != nil {
		mountFiles(pod, volumeBackupKeys, task.KeysRoot, []corev1.VolumeProjection{{
			Secret: &corev1.SecretProjection{LocalObjectReference: *ref, Items: keyItems(task.KeysFile), Optional: new(true)},
		}})
	}
}

// annotationServiceAccount on a Job names the ServiceAccount that its cluster had. Admission policies may change the Pod template.
const annotationServiceAccount = "etcd-operator.cozystack.io/service-account"

// useStoreAccount replaces the cluster's ServiceAccount with that of a store, if the store names one. No API token is mounted for either.
func useStoreAccount(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	pod.ServiceAccountName = cmp.Or(task.ServiceAccountOf(at), pod.ServiceAccountName)
}
