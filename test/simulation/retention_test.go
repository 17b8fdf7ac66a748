package simulation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func newRetentionWorld(t *testing.T, seed int) *admin {
	a := &admin{mixed: newMixed(t, seed, networkDisks)}
	a.watchdog.disabled = true // it knows only one cluster
	a.create(3, "")
	a.waitFor("the cluster is ready", a.ready)
	a.runFor(time.Minute)
	return a
}

// recreateAtOnce deletes the EtcdCluster, and creates it again while its Pods still run. It returns what the new one says as it waits.
func (a *admin) recreateAtOnce() (message string) {
	a.t.Helper()
	old := a.cluster()
	old.Spec.Replicas = new(int32(3))
	a.must(a.store.Delete(a.t.Context(), old))
	named := metav1.ObjectMeta{Namespace: old.Namespace, Name: old.Name}
	a.must(a.store.Create(a.t.Context(), &v1alpha2.EtcdCluster{ObjectMeta: named, Spec: old.Spec}))
	a.waitFor("the cluster waits for a choice", func() bool {
		st := a.cluster().Status
		if len(st.InitialMembers) > 0 {
			a.t.Fatal("the cluster starts without a choice")
		}
		if ready := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Reason == reasons.VolumesRetained {
			message = ready.Message
		}
		return message != ""
	})
	return message
}

var offeredRestore = regexp.MustCompile(`restore demo --from (\S+) --apply`)

func firstOffer(message string) string { return offeredRestore.FindStringSubmatch(message)[1] }

func (a *admin) restoreFrom(from string) {
	a.t.Helper()
	_, err := a.runPlugin("restore demo --apply --from " + from)
	a.must(err)
}

func (w *world) claimNames() (names []string) {
	for _, claim := range w.claims() {
		names = append(names, claim.Name)
	}
	return names
}

func (w *world) hasRetainedVolume(m v1alpha2.EtcdMember) bool {
	claim := w.claimNamed(identity.PVCNameOf(&m))
	return claim != nil && storage.OutlivesCluster(claim)
}

func TestFirstOfferHasAllWritesWheneverAClusterIsDeleted(t *testing.T) {
	for name, begin := range map[string]func(*admin){
		"scale-up":    func(a *admin) { a.scale(5) },
		"scale-down":  func(a *admin) { a.scale(1) },
		"pause":       func(a *admin) { a.scale(0) },
		"replacement": func(a *admin) { loseVolume(a.world) },
		"restore":     func(a *admin) { a.restoreFrom(firstOffer(a.recreateAtOnce())) },
	} {
		for seed := range 4 {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				t.Parallel()
				a := newRetentionWorld(t, seed)
				begin(a)
				acked := len(a.writer.acked)
				for range a.rng.IntN(200) {
					a.turn()
				}
				isOpen := slices.ContainsFunc(a.members(), a.hasRetainedVolume)
				message := a.recreateAtOnce()
				if !isOpen { // the simulated client does not wait for the client Service
					a.writer.acked = a.writer.acked[:acked]
				}
				a.restoreFrom(firstOffer(message))
				a.waitFor("the cluster is ready", a.ready)
				a.verify()
			})
		}
	}
}

// A restore has left out one volume, and has inherited the others.
func TestInheritedVolumesDoNotMakeAClusterLookOlder(t *testing.T) {
	t.Parallel()
	a := newRetentionWorld(t, 1)
	first := a.claimNames()
	a.recreateAtOnce()
	a.restoreFrom("volume/" + strings.Join(first[1:], ","))
	a.waitFor("the cluster is ready", a.ready)
	a.runFor(time.Minute)
	if message := a.recreateAtOnce(); strings.Contains(firstOffer(message), first[0]) {
		t.Errorf("the volume that was left out comes first: %s", message)
	}
}

func TestVolumesOfAClusterThatWasNotCopiedNeverExpire(t *testing.T) {
	t.Parallel()
	a := newRetentionWorld(t, 1)
	a.change(func(s *clusterSpec) { s.Storage.ReplacedVolumeTTLSeconds = new(int64(0)) })
	a.recreateAtOnce()
	a.startEmpty()
	a.waitFor("an empty cluster is ready", a.ready)
	both := a.claimNames()
	a.recreateAtOnce()
	c := a.cluster() // the plugin refuses this choice, but a manifest can make it
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Volumes: &both}}
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationStartWith, model.InitialDataChoice(string(c.UID), true))
	a.must(a.store.Update(t.Context(), c))
	a.waitFor("the cluster is ready", a.ready)
	a.runFor(time.Minute)
	if left := slices.DeleteFunc(both, func(name string) bool { return a.claimNamed(name) == nil }); len(left) != 3 {
		t.Errorf("want the three PVCs of one cluster, got %v", left)
	}
}

func TestRestoreReusesVolumesWithinAQuota(t *testing.T) {
	for _, quota := range []int{3, 4} {
		for seed := range 2 {
			t.Run(fmt.Sprint(quota, " PVCs ", seed), func(t *testing.T) {
				t.Parallel()
				a := newRetentionWorld(t, seed)
				a.storage.claimQuota = quota
				a.restoreFrom(firstOffer(a.recreateAtOnce()))
				if quota == 3 {
					a.deleteAdvisedVolume()
				}
				a.waitFor("the cluster is ready", a.ready)
				a.verify()
			})
		}
	}
}

func (a *admin) deleteAdvisedVolume() {
	a.t.Helper()
	var advice, name string
	a.waitFor("the status names a volume", func() (found bool) {
		advice, name, found = strings.Cut(a.conditionOf(v1alpha2.ConditionReady).Message, " delete pvc ")
		return found
	})
	a.restoreFrom(firstOffer(advice))
	a.must(a.store.Delete(a.t.Context(), a.claimNamed(name)))
}
