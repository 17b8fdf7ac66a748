package tokenkey

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/signing"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
)

// copySuffix names the backup copy of a mounted Secret. Either Secret is restored from the other if it is deleted or edited.
const copySuffix = "-copy"

// keyState is what is known about the keys of a cluster. Its Pods and Secrets may be shared with the cache: copy them before modifying.
type keyState struct {
	cluster *v1alpha2.EtcdCluster
	needed  []string // names of the Secrets that Pods mount, now or later
	pods    map[string]*corev1.Pod
	secrets map[string]*corev1.Secret
}

func readState(ctx context.Context, from client.Reader, key types.NamespacedName) (*keyState, error) {
	c := &v1alpha2.EtcdCluster{}
	if err := from.Get(ctx, key, c); err != nil {
		return nil, fmt.Errorf("get EtcdCluster: %w", err)
	}
	s := &keyState{cluster: c, pods: map[string]*corev1.Pod{}, secrets: map[string]*corev1.Secret{}}
	if !c.DeletionTimestamp.IsZero() {
		return s, nil
	}
	members, pods, secrets := &v1alpha2.EtcdMemberList{}, &corev1.PodList{}, &corev1.SecretList{}
	ours := client.MatchingLabels{v1alpha2.LabelClusterUID: string(c.UID)}
	for _, list := range []client.ObjectList{members, pods, secrets} {
		if err := from.List(ctx, list, client.InNamespace(c.Namespace), ours, client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("read %T: %w", list, err)
		}
	}
	for i := range pods.Items {
		s.pods[pods.Items[i].Name] = &pods.Items[i]
	}
	for i := range secrets.Items {
		if secret := &secrets.Items[i]; resource.IsTokenKeySecret(secret) && identity.ControlledBy(secret, c.UID) {
			s.secrets[secret.Name] = secret
		}
	}
	s.needed = neededKeys(c, members.Items, pods.Items)
	return s, s.readUnlabelled(ctx, from)
}

// neededKeys returns the keys of the spec, of a rollback, of a recovery, and of all members and Pods.
func neededKeys(c *v1alpha2.EtcdCluster, members []v1alpha2.EtcdMember, pods []corev1.Pod) []string {
	names := map[string]bool{intent.TokenKeyName(c): true, intent.TokenKeyName(intent.RolloutTarget(c, false)): true}
	if intent.SuccessorName(c) != "" {
		// A recovery's first member starts with the desired or the previous configuration. Only package observe knows which, so keep both keys.
		desired := c.DeepCopy()
		desired.Status.Rollout = nil
		members = append(slices.Clip(members), *resource.SuccessorMember(desired, nil),
			*resource.SuccessorMember(intent.RolloutTarget(c, false), nil))
	}
	for i := range members {
		if tokens := members[i].Spec.SignedTokens; tokens != nil {
			names[tokens.KeySecretName] = true
		}
	}
	for i := range pods {
		names[resource.TokenKeyOf(&pods[i])] = true
	}
	// An edited EtcdMember, or a foreign Pod, must not make the operator overwrite any Secret that it names.
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool { return !intent.IsTokenKeyName(c, name) })
}

// readUnlabelled finds the needed Secrets that have lost their labels or their owner.
func (s *keyState) readUnlabelled(ctx context.Context, from client.Reader) error {
	for _, mounted := range s.needed {
		for _, name := range []string{mounted, mounted + copySuffix} {
			if s.secrets[name] != nil {
				continue
			}
			secret := &corev1.Secret{}
			exists, err := prerequisite.Exists(ctx, from, secret, s.cluster.Namespace, name)
			if err != nil {
				return err
			}
			if exists {
				s.secrets[name] = secret
			}
		}
	}
	return nil
}

func (s *keyState) steps() []signing.Step {
	keys := make([]signing.Key, len(s.needed))
	for i, name := range s.needed {
		keys[i] = signing.Key{Mounted: s.planSecret(name), Copy: s.planSecret(name + copySuffix)}
		keys[i].Unmarked = slices.DeleteFunc(slices.Sorted(maps.Keys(s.pods)), func(pod string) bool {
			return resource.TokenKeyOf(s.pods[pod]) != name || resource.HasLostTokenKey(s.pods[pod])
		})
	}
	return signing.Next(keys, slices.DeleteFunc(slices.Sorted(maps.Keys(s.secrets)), func(name string) bool {
		return slices.Contains(s.needed, strings.TrimSuffix(name, copySuffix)) || s.secrets[name].DeletionTimestamp != nil
	}))
}

func (s *keyState) planSecret(name string) signing.Secret {
	have := s.secrets[name]
	key, sum := resource.ParseTokenKey(have)
	labelled := have != nil && resource.IsCurrent(resource.TokenKeySecret(s.cluster, name, key), have)
	return signing.Secret{Name: name, Sum: sum, Labelled: labelled}
}
