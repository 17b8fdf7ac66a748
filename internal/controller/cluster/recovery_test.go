package cluster

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// The first member of a recovery may serve clients before the operator notices. If its disk is lost then, another member starts from the
// same data. That member must begin at a higher revision than those clients have seen.
func TestARecoveryThatStartsOverBeginsAtHigherRevisions(t *testing.T) {
	c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryStopping}
	})
	r := newTestReconciler(t, nil, []client.Object{c})
	s := &observe.State{Cluster: c, RecoverySources: []*observe.RecoverySource{{
		DataSource: plan.DataSource{Name: "data-a", Revision: 700}, Restore: &v1alpha2.MemberRestore{},
	}}}
	var last int64 // the highest revision that clients have seen, counted from the revision of the data, as RevisionBump is
	for _, step := range []plan.Step{
		// The first attempt chooses its data, the phase Replacing starts the recovery over, and the second attempt chooses the same data.
		plan.ChooseData{Source: "data-a"}, plan.RecordRecovery{Phase: plan.RecoveryReplacing}, plan.ChooseData{Source: "data-a"},
	} {
		if err := r.live.Get(t.Context(), demo, s.Cluster); err != nil {
			t.Fatal(err)
		}
		if err := r.applyStep(t.Context(), s, step); err != nil {
			t.Fatal(err)
		}
		if bump := s.Cluster.Status.Recovery.Restore.RevisionBump; bump <= last {
			t.Errorf("%s: RevisionBump is %d, want more than %d, which clients may have seen", plan.StepName(step), bump, last)
		} else {
			last = bump + 1_000_000 // clients have written
		}
	}
}
