package simulation

import (
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// createSigning creates a cluster with signed tokens, at which the operator logs in with a password.
func createSigning(t *testing.T, members int32, medium v1alpha2.StorageMedium) (*world, *user) {
	t.Helper()
	w := newWorld(t, 1)
	w.simulateTLS()
	w.create(members, medium)
	u := newUser(w)
	u.createSecrets()
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		auto := &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone}
		s.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: auto}}
		s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef(intent.RootUser)}
		s.Auth.SignedTokens = &v1alpha2.SignedTokens{}
	})
	return w, u
}

// tokenKeyIn returns the key in the Secret of this name, or an empty string.
func (w *world) tokenKeyIn(name string) string {
	key, _ := resource.ParseTokenKey(w.secret(name))
	return key
}

// runningKeys returns the keys that the processes have read, by their Pods.
func (w *world) runningKeys() map[types.UID]string {
	keys := map[types.UID]string{}
	for _, pod := range w.livePods() {
		if p := w.etcd.Process(parseArgs(&pod)["advertise-client-urls"]); p != nil {
			keys[pod.UID] = p.TokenKey()
		}
	}
	return keys
}

// awaitOneKey waits until all members run with the key of the spec, and only its Secrets exist. It returns that key.
func (w *world) awaitOneKey() (key string) {
	w.t.Helper()
	w.waitFor("all members have the key of the spec", func() bool {
		if !w.ready() || !w.cluster().Status.AuthEnabled || w.cluster().Status.Template == nil {
			return false
		}
		name := intent.TokenKeyName(w.cluster())
		var all corev1.SecretList
		w.must(w.store.List(w.t.Context(), &all))
		key = w.tokenKeyIn(name)
		return (key == "") == (name == "") && w.tokenKeyIn(name+"-copy") == key &&
			slices.Equal(slices.Compact(slices.Collect(maps.Values(w.runningKeys()))), []string{key}) &&
			!slices.ContainsFunc(all.Items, func(s corev1.Secret) bool { return resource.IsTokenKeySecret(&s) && w.tokenKeyIn(s.Name) != key })
	})
	return key
}

// Members in memory are replaced for each change. The first learner then rejects the tokens of all voters.
func TestTokenKeyChangesOnARunningCluster(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{"", v1alpha2.StorageMediumMemory} {
		w, _ := createSigning(t, 3, medium)
		seen := []string{w.awaitOneKey()}
		for _, tokens := range []*v1alpha2.SignedTokens{{KeyVersion: 1}, nil, {}} {
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.SignedTokens = tokens })
			key := w.awaitOneKey()
			if slices.Contains(seen, key) {
				t.Fatalf("with %+v, members have an earlier key", tokens)
			}
			seen = append(seen, key)
		}
		w.verify()
	}
}

func TestTokenKeyOutlastsDamageToOneSecretAndAPause(t *testing.T) {
	w, u := createSigning(t, 3, "")
	key, name, before := w.awaitOneKey(), intent.TokenKeyName(w.cluster()), w.runningKeys()
	for _, secret := range []string{name, name + "-copy"} {
		u.deleteSecret(secret)
		w.awaitOneKey()
		edited := w.secret(secret)
		edited.Labels, edited.Data["key"] = nil, []byte("edited")
		w.must(w.store.Update(t.Context(), edited))
		w.awaitOneKey()
	}
	if !maps.Equal(before, w.runningKeys()) {
		t.Error("members were restarted")
	}
	w.scale(0)
	w.waitFor("the cluster is paused", func() bool { return w.countPods() == 0 })
	u.deleteSecret(name)
	w.runTurns(50)
	if w.scale(3); w.awaitOneKey() != key {
		t.Error("members have another key")
	}
}

func TestLostTokenKeyIsReplacedInAllMembers(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{"", v1alpha2.StorageMediumMemory} {
		w, u := createSigning(t, 3, medium)
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
		w.awaitOneKey()
		u.deleteSecret(intent.TokenKeyName(w.cluster()))
		u.deleteSecret(intent.TokenKeyName(w.cluster()) + "-copy")
		w.awaitOneKey()
		w.verify()
	}
}

func TestLostTokenKeyStopsNoSingleMember(t *testing.T) {
	w, u := createSigning(t, 1, "")
	w.awaitOneKey()
	name, before := intent.TokenKeyName(w.cluster()), w.runningKeys()
	u.deleteSecret(name)
	u.deleteSecret(name + "-copy")
	w.waitFor("there is a new key", func() bool { return w.tokenKeyIn(name) != "" })
	if w.runTurns(100); !maps.Equal(before, w.runningKeys()) {
		t.Error("the member was restarted")
	}
	w.scale(3)
	w.awaitOneKey()
	w.verify()
}

func TestRollbackReturnsToTheFormerTokenKey(t *testing.T) {
	w, _ := createSigning(t, 3, "")
	key := w.awaitOneKey()
	w.kubelet.crashingVersion = "3.6.17"
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Version, s.Auth.SignedTokens.KeyVersion = "3.6.17", 1 })
	w.waitFor("the rollout has failed", func() bool { return intent.FailedRollout(w.cluster()) != nil })
	w.waitFor("all members have the former key", func() bool {
		return w.countAtVersion("3.6.17") == 0 && slices.Equal(slices.Collect(maps.Values(w.runningKeys())), []string{key, key, key})
	})
}

func TestRestoredClusterHasANewTokenKeyFromItsFirstStart(t *testing.T) {
	w, _ := createSigning(t, 3, "")
	key, before := w.awaitOneKey(), w.runningKeys()
	restoreInPlace(w)
	w.waitFor("the cluster is restored", func() bool {
		for pod, has := range w.runningKeys() {
			if before[pod] == "" && has == key {
				t.Fatal("a new member accepts the tokens from before the restore")
			}
		}
		return isRecovered(w)
	})
	w.awaitOneKey()
}
