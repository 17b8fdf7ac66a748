package resource

import (
	"crypto/sha256"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

const (
	componentTokenKey = "token-key"
	volumeTokenKey    = "token-key"
	signingKeyDir     = "/etc/etcd/token-key"
	signingKeyFile    = "key"
	signingKeySum     = "sha256" // reveals an edit of the key

)

// defaultTokenLifetime is longer than etcd's five minutes, because a JWT expires even while it is in use.
const defaultTokenLifetime = 24 * time.Hour

// TokenFlag returns the flag with which etcd signs tokens with the key in a file. etcd checks the signature of every request, and an
// HMAC costs least. A public key would be of no use: every member has to sign, also to revoke expired leases.
func TokenFlag(tokens v1alpha2.SignedTokens, keyFile string) string {
	lifetime := defaultTokenLifetime
	if tokens.Lifetime != nil {
		lifetime = tokens.Lifetime.Duration
	}
	return fmt.Sprintf("--auth-token=jwt,sign-method=HS256,priv-key=%s,ttl=%s", keyFile, lifetime)
}

func tokenFlags(tokens *v1alpha2.MemberSignedTokens) []string {
	if tokens == nil {
		return nil
	}
	return []string{TokenFlag(tokens.SignedTokens, signingKeyDir+"/"+signingKeyFile)}
}

// mountTokenKey gives the etcd container of a new Pod its key.
func mountTokenKey(tokens *v1alpha2.MemberSignedTokens, pod *corev1.Pod) {
	if tokens == nil {
		return
	}
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{
		Name:   volumeTokenKey,
		Secret: &corev1.SecretVolumeSource{SecretName: tokens.KeySecretName, Items: keyItems(signingKeyFile), DefaultMode: new(int32(0o440))},
	})
	etcd := &pod.Spec.Containers[0]
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: volumeTokenKey, MountPath: signingKeyDir, ReadOnly: true})
}

func tokenMounts(m *v1alpha2.EtcdMember) []Object {
	if m.Spec.SignedTokens == nil {
		return nil
	}
	return []Object{&corev1.Secret{Namespace: m.Namespace, Name: m.Spec.SignedTokens.KeySecretName}}
}

// TokenKeyOf returns the name of the Secret with the key that a Pod mounts. It is empty if there is none, or no Pod.
func TokenKeyOf(pod *corev1.Pod) string {
	if pod == nil {
		return ""
	}
	for _, v := range pod.Spec.Volumes {
		if v.Name == volumeTokenKey && v.Secret != nil {
			return v.Secret.SecretName
		}
	}
	return ""
}

// HasLostTokenKey reports whether a Pod started with a key that no longer exists. The mark is the Pod's UID, so that a copy of the
// annotation in spec.additionalMetadata restarts nothing.
func HasLostTokenKey(pod *corev1.Pod) bool {
	if pod == nil {
		return false
	}
	mark, marked := pod.Annotations[v1alpha2.AnnotationTokenKeyLost]
	return marked && mark == string(pod.UID)
}

// MarkLostTokenKey makes HasLostTokenKey true.
func MarkLostTokenKey(pod *corev1.Pod) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTokenKeyLost, string(pod.UID))
}

// TokenKeySecret returns a Secret with a key. It is not immutable, because a kubelet would go on mounting a lost key from its cache.
func TokenKeySecret(c *v1alpha2.EtcdCluster, name, key string) *corev1.Secret {
	s := &corev1.Secret{
		ObjectMeta: identity.ObjectMeta(c.Namespace, name, identity.Labels(c.Name, c.UID, componentTokenKey), c.Spec.AdditionalMetadata),
		Type:       corev1.SecretTypeOpaque,
		Data:       map[string][]byte{signingKeyFile: []byte(key), signingKeySum: []byte(identity.Digest(key, 2*sha256.Size))},
	}
	s.OwnerReferences = identity.ClusterOwner(c)
	return s
}

// IsTokenKeySecret reports whether s has the labels of a TokenKeySecret.
func IsTokenKeySecret(s *corev1.Secret) bool {
	return s.Labels[identity.LabelComponent] == componentTokenKey
}

// ParseTokenKey returns the key in a Secret, and its checksum. Both are empty if s is nil or was edited.
func ParseTokenKey(s *corev1.Secret) (key, sum string) {
	if s == nil {
		return "", ""
	}
	key = string(s.Data[signingKeyFile])
	sum = string(s.Data[signingKeySum])
	if key == "" || sum != identity.Digest(key, 2*sha256.Size) {
		return "", ""
	}
	return key, sum
}
