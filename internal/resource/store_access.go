package resource

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	volumeStoreLogin = "store-login"
	volumeBackupKeys = "backup-keys"
)

// addStoreAccess adds the volume or the credentials for access to stored data, and the keys that decrypt it.
func addStoreAccess(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation, readOnly bool) {
	switch agent, ref := &pod.Containers[0], task.CredentialsOf(at); {
	case at.PVC != nil:
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: volumeStore, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: at.PVC.ClaimName},
		}})
		agent.VolumeMounts = append(agent.VolumeMounts, corev1.VolumeMount{Name: volumeStore, MountPath: task.VolumeRoot, ReadOnly: readOnly})
	case at.S3 != nil && ref != nil:
		agent.Env = append(agent.Env, secretKeyEnv(S3AccessKey, ref.Name, S3AccessKey, false),
			secretKeyEnv(S3SecretKey, ref.Name, S3SecretKey, false), secretKeyEnv(S3SessionToken, ref.Name, S3SessionToken, true))
		pod.ServiceAccountName = task.ServiceAccountOf(at)
		addStoreCAs(pod, at)
	default:
		addLastingStoreAccess(pod, at)
	}
	addPrivateKeys(pod, at)
}

// addLastingStoreAccess mounts the credentials of a bucket as files, which the kubelet keeps up to date.
func addLastingStoreAccess(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	pod.ServiceAccountName = task.ServiceAccountOf(at) // for S3, the cloud's webhook mounts its own token
	if ref := task.CredentialsOf(at); ref != nil {
		// Only these keys are mounted, because the same Secret may hold the private keys of age.
		keys := keyItems(S3AccessKey, S3SecretKey, S3SessionToken, task.AzureKey, task.AzureSASToken, task.GoogleKey, task.AzureEndpoint)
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
	if at.S3 != nil && at.S3.CASecretRef != nil {
		mountFiles(pod, volumeStoreCA, task.StoreCARoot, []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
			LocalObjectReference: *at.S3.CASecretRef, Items: []corev1.KeyToPath{{Key: CAKey(at.S3.CAKey), Path: trustFile}},
		}}})
	}
}

// addPrivateKeys mounts the keys of age. They are optional, so that data can be deleted after its key is gone.
func addPrivateKeys(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	if ref := at.EncryptionSecretRef; ref != nil {
		mountFiles(pod, volumeBackupKeys, task.KeysRoot, []corev1.VolumeProjection{{
			Secret: &corev1.SecretProjection{LocalObjectReference: *ref, Items: keyItems(task.KeysFile), Optional: new(true)},
		}})
	}
}
