//go:build bench

package bench

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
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
	serving := &harmCase{name: "until writes are accepted", goal: "15 s; with 2 GB, twice the time by hand"}
	byHand := &harmCase{name: "by hand, without Kubernetes"}
	whole := &harmCase{name: "until all members are ready"}
	p := newEmptyCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)
	p.writeAged(megabytes)
	line := watchTimeline(t, b, p.cluster.Namespace)
	for range count {
		survivor := p.refresh().Status.Members[2].Name
		p.loseQuorum()
		readBefore := p.megabytesRead()
		byHand.record(p.recoverByHand(survivor))
		readBetween := p.megabytesRead()
		began := time.Now()
		p.request(v1alpha2.RecoverySpec{Token: p.refresh().Status.QuorumLoss.Token})
		p.await(serving.name, func() bool {
			r := p.refresh().Status.Recovery
			return r != nil && r.ServingSince != nil && r.ServingSince.After(began.Add(-time.Second)) &&
				meta.IsStatusConditionTrue(p.cluster.Status.Conditions, v1alpha2.ConditionAvailable)
		})
		p.writeData(0)
		serving.record(time.Since(began))
		fmt.Printf("MB read: %d by hand, %d by the recovery\n", readBetween-readBefore, p.megabytesRead()-readBetween)
		p.await(whole.name, p.ready)
		whole.record(time.Since(began))
		line.show(began)
	}
	fmt.Printf("\n%d rounds, %d MB of data; seconds since the recovery was requested\n\n", count, megabytes)
	printTable("RECOVERY", []*harmCase{byHand, serving, whole})
}

// TestRestoreInPlace takes a cluster back to a snapshot in S3 while a client writes. BENCH_DATA_MB is the size of the data.
func TestRestoreInPlace(t *testing.T) {
	count, megabytes := intFromEnv(t, "BENCH_ROUNDS", 3), intFromEnv(t, "BENCH_DATA_MB", 0)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	gap, whole := &harmCase{name: "longest time without a write", goal: "10 s with 1 GB"}, &harmCase{name: "until all members are ready"}
	s := &snapshotBench{benchCluster: newEmptyCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)}
	s.writeAged(megabytes)
	s.prepareStore()
	s.takeSnapshot(s.bucket.Location("", false))
	for range count {
		w, began, before := s.startWriterWith(s.followEndpoints), time.Now(), s.refresh().Status.ClusterID
		s.request(v1alpha2.RecoverySpec{
			Token:       resource.RecoveryToken(resource.RestoreToken, s.cluster.UID, began.Unix()),
			SnapshotRef: &corev1.LocalObjectReference{Name: s.last.Name},
		})
		s.await(whole.name, func() bool { return s.ready() && s.cluster.Status.ClusterID != before })
		whole.record(time.Since(began))
		s.await("writes", w.moreAcks(100))
		longest, err := w.stop()
		s.must(err)
		gap.record(longest)
	}
	fmt.Printf("\n%d rounds, %d MB of data; seconds\n\n", count, megabytes)
	printTable("RESTORE IN PLACE", []*harmCase{gap, whole})
}

// loseQuorum wipes two of three volumes, and waits until the operator offers a recovery.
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

func (p *benchCluster) request(r v1alpha2.RecoverySpec) {
	p.t.Helper()
	asked := p.refresh().DeepCopy()
	asked.Spec.Recovery = &r
	p.must(p.Patch(p.t.Context(), asked, client.MergeFrom(p.cluster)))
}
