package simulation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// history is a simulated cluster in which random events happen. No event alone may lose an acknowledged write: a member loses its data only
// while a majority of the voters has the data without it.
type history struct {
	*world
	log        []string // the events so far
	inMemory   bool
	user       *user    // nil without TLS
	hiddenURLs []string // members that the operator cannot reach

	oldOperator struct{ clusters, members reconcile.Reconciler }
}

// seedRange returns how many histories to run, and the seed of the first one. With SIMULATION_FULL there are many.
func seedRange(t *testing.T, few, many int) (count, first int) {
	t.Helper()
	if count, first = few, 1; full {
		count = many
	}
	for name, n := range map[string]*int{"HISTORIES": &count, "SIMULATION_SEED": &first} {
		if text := os.Getenv(name); text != "" {
			var err error
			if *n, err = strconv.Atoi(text); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
	return count, first
}

func (h *history) logf(format string, args ...any) {
	h.log = append(h.log, h.clock.Now().Format("01-02 15:04:05 ")+fmt.Sprintf(format, args...))
}

// endFaults ends all faults around the cluster. The spec stays as users left it, except that a paused cluster resumes.
func (h *history) endFaults() {
	h.logf("the faults around the cluster end")
	h.faults.armed, h.validate, h.oldOperator.clusters = false, nil, nil
	h.healNetwork(nil)
	for _, url := range h.hiddenURLs {
		h.etcd.Hide(url, false)
	}
	h.uncordonAll()
	h.kubelet.room = 0
	h.storage.claimQuota = 0
	if h.user != nil {
		h.user.createSecrets()
	}
	if *h.cluster().Spec.Replicas == 0 {
		h.scale(3)
	}
	h.annotate(nil)
}

func (h *history) awaitRecovery() {
	h.t.Helper()
	const hours, turns = 6, 1500
	for range hours {
		for range turns {
			if h.isRecovered() {
				h.verify()
				return
			}
			h.turn()
		}
		h.clock.Step(time.Hour) // the number of replacements is limited by the hour
	}
	h.t.Fatalf("not recovered after %d hours: %s: %s\n%s", hours, h.reason(), h.message(), h.describe())
}

// isRecovered reports whether the spec is fulfilled. It is also enough if all members are ready with their earlier settings, and the status
// reports the failed rollout.
func (h *history) isRecovered() bool {
	c := h.cluster()
	ready := c.Status.ReadyMembers
	return h.countServing() > 0 && (h.ready() || h.reason() == "RolloutFailed" && h.readyCondition().ObservedGeneration == c.Generation &&
		ready == *c.Spec.Replicas && len(c.Status.Members) == int(ready))
}

// runOldOperator runs the operator that was replaced. It does not know of its successor, and its cache has not been updated since.
func (h *history) runOldOperator() {
	if h.oldOperator.clusters == nil || h.rng.IntN(3) > 0 {
		return
	}
	_, _ = h.oldOperator.clusters.Reconcile(h.t.Context(), reconcile.Request{NamespacedName: demo})
	for _, m := range h.members() {
		_, _ = h.oldOperator.members.Reconcile(h.t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&m)})
	}
	if h.faults.crashed {
		h.faults.crashed, h.oldOperator.clusters = false, nil
	}
}

// startSecondOperator starts two operators: h.oldOperator, whose cache is never updated again, and the one that takes over from it.
func (h *history) startSecondOperator() {
	cache := objectCache{}
	maps.Copy(cache, h.cache)
	now := h.cache
	h.cache = cache
	h.startOperator()
	h.oldOperator.clusters, h.oldOperator.members = h.clusterReconciler, h.memberReconciler
	h.cache = now
	h.startOperator()
}

// servingVoters returns all voters by name, and whether each of them serves. It returns nil if there is no quorum.
func (h *history) servingVoters() map[string]bool {
	list, known := h.memberList()
	if !known {
		return nil
	}
	all := map[string]bool{}
	for _, e := range list.Members {
		if !e.Learner {
			all[e.Name] = !h.failsClients(e.Name)
		}
	}
	return all
}

// keepsData reports whether a member has an EtcdMember and a PVC that is not being deleted.
func (h *history) keepsData(m string) bool {
	exists := slices.ContainsFunc(h.members(), func(o v1alpha2.EtcdMember) bool { return o.Name == m })
	claim := h.findPVC(m)
	return exists && (h.inMemory || claim != nil && claim.DeletionTimestamp == nil)
}

// isBeingDeleted reports whether the EtcdMember of m was deleted after its conversion. The operator then removes the finalizer of version
// 0.5 at once, so the Pod may stop at any time.
func (h *history) isBeingDeleted(m string) bool {
	return slices.ContainsFunc(h.members(), func(o v1alpha2.EtcdMember) bool {
		return o.Name == m && identity.HasPendingLegacyFinalizer(&o) && !identity.IsInherited(&o) && !intent.AwaitsRemoval(&o)
	})
}

// canLoseData reports whether member m can lose its data without harm: the cluster has a quorum, and either m has no vote, or a majority
// of the voters has the data without m.
func (h *history) canLoseData(m string) bool {
	voters := h.servingVoters()
	if _, votes := voters[m]; voters == nil || !votes {
		return voters != nil
	}
	others := 0
	for name, serves := range voters {
		if name != m && serves && h.keepsData(name) && !h.isBeingDeleted(name) {
			others++
		}
	}
	return others >= len(voters)/2+1
}

func (h *history) findPVC(m string) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{}
	if h.store.Get(h.t.Context(), types.NamespacedName{Namespace: namespace, Name: h.claimNameOf(m)}, claim) != nil {
		return nil
	}
	return claim
}

func (h *history) findPod(m string) *corev1.Pod {
	pod := &corev1.Pod{}
	if h.store.Get(h.t.Context(), types.NamespacedName{Namespace: namespace, Name: m}, pod) != nil {
		return nil
	}
	return pod
}

func (h *history) annotate(with map[string]string) {
	for {
		c := h.cluster()
		c.Annotations = with
		if h.store.Update(h.t.Context(), c) == nil {
			return
		}
	}
}

func oneOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

func (h *history) jump(d time.Duration) {
	if h.clock.Step(d); h.tls != nil {
		h.tls.acceptExpiry()
	}
}

func (h *history) logIfFailed() {
	if h.t.Failed() {
		h.t.Log(strings.Join(h.log, "\n"))
	}
}
