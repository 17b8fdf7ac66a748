package member

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func forbidden(why string) error {
	return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "a", errors.New(why))
}

// newServingMember returns a world whose member has a ready Pod that should be restarted.
func newServingMember(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) {
		p.Status.Phase = corev1.PodRunning
		p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	})
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Start++ })
	return w
}

// Before a restart, the operator checks the next Pod with a dry run, and checks the other members. It then evicts the Pod. If the eviction
// is refused, it checks the members again and deletes the Pod, so a refused eviction does not prevent the restart.
func TestAPodIsRestartedOnlyIfTheOthersCanDoWithoutItAndTheNextOneIsAccepted(t *testing.T) {
	const full = "exceeded quota: q, requested: pods=1,limits.memory=0, used: pods=3,limits.memory=0, limited: pods=3,limits.memory=0"
	for _, tc := range []struct {
		name      string
		dryRunErr error
		evictErr  error
		observed  *model.Cluster
		restarted bool
		failure   string
		message   string // part of the message of the condition Ready
	}{
		{name: "the others are healthy", restarted: true},
		{name: "the disruption budget never has room", evictErr: apierrors.NewTooManyRequests("no", 0), restarted: true},
		{name: "the operator has no right to evict", evictErr: forbidden("no right"), restarted: true},
		{name: "a policy forbids evictions", evictErr: apierrors.NewInvalid(schema.GroupKind{Kind: "Eviction"}, "a", nil), restarted: true},
		{name: "a webhook rejects evictions without a reason", evictErr: apierrors.NewBadRequest("denied the request"), restarted: true},
		{name: "the disruption budget is not computed in time", evictErr: context.DeadlineExceeded, restarted: true},
		{name: "another member is down", message: "QuorumWithoutIt", observed: &model.Cluster{ClusterID: 1, Members: []model.Member{
			{Name: "a", Role: model.Voter, Health: model.Serves, Ready: true},
			{Name: "b", Role: model.Voter, Health: model.Serves, Ready: true}, {Name: "c", Role: model.Voter},
		}}},
		{name: "a policy rejects the next Pod", dryRunErr: forbidden("no root"), failure: v1alpha2.FailurePodRefused, message: "no root"},
		{name: "a quota rejects the next Pod", dryRunErr: forbidden("exceeded quota: q, requested: pods=2, used: pods=3, limited: pods=3"),
			failure: v1alpha2.FailurePodRefused, message: "exceeded quota"},
		{name: "a quota requires limits", dryRunErr: forbidden("failed quota: q: must specify limits.cpu for: etcd"),
			failure: v1alpha2.FailurePodRefused, message: "spec.resources of the EtcdCluster"},
		{name: "a quota has room once the old Pod is gone", dryRunErr: forbidden(full), restarted: true},
		{name: "a webhook does not support dry runs", restarted: true,
			dryRunErr: apierrors.NewBadRequest(`admission webhook "x" does not support dry run`)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newServingMember(t)
			if tc.observed != nil {
				tc.observed.Members[0].Name = w.key.Name
			}
			w.dryRunErr, w.evictionErr, w.observed = tc.dryRunErr, tc.evictErr, tc.observed
			writes := w.settle()
			if want := map[bool]string{true: "evict a", false: "delete a"}[tc.evictErr == nil]; slices.Contains(writes, want) != tc.restarted {
				t.Errorf("wrote %v", writes)
			}
			m := w.member()
			if f := m.Status.Failure; (f == nil) != (tc.failure == "") || f != nil && f.Reason != tc.failure {
				t.Errorf("the failure is %+v", f)
			}
			ready := meta.FindStatusCondition(m.Status.Conditions, v1alpha2.ConditionReady)
			if !tc.restarted && (ready.Status != "True" || !strings.Contains(ready.Message, tc.message)) {
				t.Errorf("the member serves, but Ready is %s: %s", ready.Status, ready.Message)
			}
		})
	}
}

// TestASimultaneousDrainPreventsTheRestart stops another member after the operator has checked the cluster. The
// disruption budget reveals it.
func TestASimultaneousDrainPreventsTheRestart(t *testing.T) {
	for _, stop := range []func(*model.Member){
		func(m *model.Member) { m.Presence = model.PodStopping }, func(m *model.Member) { m.Presence = model.PodEvicted },
	} {
		testDrainAfterCheck(t, stop)
	}
}

func testDrainAfterCheck(t *testing.T, stop func(*model.Member)) {
	t.Helper()
	w := newServingMember(t)
	w.evictionErr = apierrors.NewTooManyRequests("no", 0)
	checks := 0
	w.r.ObserveCluster = func(ctx context.Context, key types.NamespacedName) (model.Cluster, error) {
		observed, err := w.observeCluster(ctx, key)
		if checks++; checks > 1 {
			stop(&observed.Members[1])
		}
		return observed, err
	}
	if writes := w.settle(); slices.Contains(writes, "delete a") || checks < 2 {
		t.Errorf("wrote %v after %d checks", writes, checks)
	}
}

func TestARejectedPodIsAFailure(t *testing.T) {
	w := newWorld(t, nil)
	w.createPodErr = forbidden("exceeded quota")
	w.settle()
	if f := w.member().Status.Failure; w.failure() != v1alpha2.FailurePodRefused || !strings.Contains(f.Message, "exceeded quota") {
		t.Errorf("the failure is %+v", f)
	}
	w.createPodErr = nil
	w.settle()
	if w.pod() == nil || w.failure() != "" {
		t.Errorf("the Pod is accepted now, but the failure is %q", w.failure())
	}
}

// TestAPodWhoseEtcdAnswersIsNotForceDeleted deletes only the Node object, while the machine keeps running.
func TestAPodWhoseEtcdAnswersIsNotForceDeleted(t *testing.T) {
	w := newScheduledMember(t, nil, nil)
	w.observed = &model.Cluster{ClusterID: 1, Members: []model.Member{{Name: w.key.Name, Role: model.Voter, Health: model.Responds}}}
	w.removeObject(w.node("n1"))
	w.settle()
	w.now = w.now.Add(2 * nodeQuarantine)
	if writes := w.settle(); slices.Contains(writes, "force a") {
		t.Errorf("wrote %v", writes)
	}
}
