package cluster

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The first member of a recovery may serve clients before the operator notices. If its disk is lost then, another member starts from the
// same data. That member must begin at a higher revision than those clients have seen.
func TestARecoveryThatStartsOverBeginsAtHigherRevisions(t *testing.T) {
	c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryStopping}
	})
	r := newTestReconciler(t, nil, []client.Object{c})
	var seen int64 // the highest revision that clients may have seen
	for ordinal := range int64(2) {
		c.Status.Recovery.Successor = &v1alpha2.RecoverySuccessor{Ordinal: ordinal, Since: metav1.NewTime(r.Now())}
		if err := r.live.Status().Update(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		for _, step := range []model.Step{model.CreateSuccessorPod{Source: "data-a"}, model.ChooseData{Source: "data-a"}, model.FormAgain{}} {
			s, _, err := r.Observer.ObserveLive(t.Context(), demo)
			if err != nil {
				t.Fatal(err)
			}
			s.Recovery().Sources = []*observe.RecoverySource{{
				Name: "data-a", Kind: model.OnVolume, Restore: resource.RestoreMemberData("data-a", "data"),
			}}
			if err := r.applyStep(t.Context(), s, model.Cluster{}, step); err != nil {
				t.Fatal(err)
			}
			c = s.Cluster
		}
		pod := &corev1.Pod{}
		if err := r.live.Get(t.Context(), client.ObjectKey{Namespace: c.Namespace, Name: intent.SuccessorName(c)}, pod); err != nil {
			t.Fatal(err)
		}
		given, _ := resource.SuccessorPlanOf(pod)
		first := given.Member.Restore.MinRevision
		if first <= seen {
			t.Errorf("attempt %d begins at revision %d, but clients may have seen %d", ordinal, first, seen)
		}
		seen = first + 1_000_000
	}
}

// A possible loss begins when a member was last seen with all writes. The status gets that time only when the member's health changes.
func TestTheStatusRecordsWhenAMemberLastHadAllWrites(t *testing.T) {
	g, start := &syncTimes{}, time.Unix(1_800_000_000, 0)
	s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
	members := []v1alpha2.MemberSummary{{Name: "a", Role: v1alpha2.MemberRoleVoter}, {Name: "learner", Healthy: true}}
	for minute, pass := range []struct {
		healthy, restarted bool
		want               time.Duration
	}{{true, false, 0}, {true, false, 0}, {false, false, time.Minute}, {false, false, time.Minute}, {false, true, time.Minute}} {
		if pass.restarted {
			g = &syncTimes{}
		}
		s.QueriedAt, members[0].Healthy = start.Add(time.Duration(minute)*time.Minute+time.Second), pass.healthy
		s.Cluster.Status.Members = members
		g.record(s)
		if got := members[0].CurrentAt.Sub(start); got != pass.want || members[1].CurrentAt != nil {
			t.Errorf("minute %d: got %v, and %v for the learner", minute, got, members[1].CurrentAt)
		}
	}
}
