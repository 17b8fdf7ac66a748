//go:build bench

package bench

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestRecovery destroys two of three volumes, and measures the time from the request in spec.recovery until the cluster accepts writes.
// BENCH_DATA_MB is the size of the data.
func TestRecovery(t *testing.T) {
	count, megabytes := intFromEnv(t, "BENCH_ROUNDS", 3), intFromEnv(t, "BENCH_DATA_MB", 0)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	serving := &harmCase{name: "until writes are accepted", goal: "60 s, and 300 s with 2 GB"}
	whole := &harmCase{name: "until all members are ready"}
	p := newBenchCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)
	for range count {
		p.loseQuorum()
		began := time.Now()
		p.consent()
		p.await(serving.name, func() bool {
			r := p.refresh().Status.Recovery
			return r != nil && r.ServingSince != nil && r.ServingSince.After(began.Add(-time.Second)) &&
				meta.IsStatusConditionTrue(p.cluster.Status.Conditions, v1alpha2.ConditionAvailable)
		})
		p.writeData(0)
		serving.record(time.Since(began))
		p.await(whole.name, p.ready)
		whole.record(time.Since(began))
	}
	fmt.Printf("\n%d rounds, %d MB of data; seconds since the recovery was requested\n\n", count, megabytes)
	printTable("RECOVERY", []*harmCase{serving, whole})
}

// loseQuorum wipes two of three volumes, and waits until the operator has read the third one.
func (p *benchCluster) loseQuorum() {
	p.t.Helper()
	for _, m := range p.refresh().Status.Members[:2] {
		p.must(damageVolume(bed.Wipe)(p, m.Name))
	}
	p.await("the loss of quorum", func() bool {
		loss := p.refresh().Status.QuorumLoss
		return loss != nil && loss.Permanent && loss.Data != nil
	})
}

// consent requests the recovery, as a user does: it copies the token from status.quorumLoss to spec.recovery.
func (p *benchCluster) consent() {
	p.t.Helper()
	asked := p.refresh().DeepCopy()
	asked.Spec.Recovery = &v1alpha2.RecoverySpec{Token: asked.Status.QuorumLoss.Token}
	p.must(p.Patch(p.t.Context(), asked, client.MergeFrom(p.cluster)))
}
