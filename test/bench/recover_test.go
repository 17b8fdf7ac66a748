//go:build bench

package bench

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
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
	create, byHand := &harmCase{name: "create the cluster"}, &harmCase{name: "by hand, without Kubernetes"}
	atOnce := &harmCase{name: "requested at once", goal: "20 s; with 2 GB, twice the time by hand"}
	preparation := &harmCase{name: "the preparation"}
	prepared := &harmCase{name: "requested after it", goal: "twice the creation; with 2 GB, 20 s"}
	whole := &harmCase{name: "from the first write until all are ready"}
	began := time.Now()
	p := newEmptyCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)
	create.record(time.Since(began))
	(&snapshotBench{benchCluster: p}).writeAged(megabytes)
	line := watchTimeline(t, b, p.cluster.Namespace)
	measure := func(h *harmCase, run func()) {
		began, read := time.Now(), p.megabytesRead()
		run()
		h.record(time.Since(began))
		fmt.Printf("%s: %d MB read\n", h.name, p.megabytesRead()-read)
		line.show(began)
	}
	awaitWhole := func() { p.await(whole.name, p.ready) }
	for range count {
		awaitWhole()
		survivor := p.refresh().Status.Members[2].Name
		p.loseQuorum()
		measure(preparation, p.awaitPrepared)
		read := p.megabytesRead()
		byHand.record(p.recoverByHand(survivor))
		fmt.Printf("%s: %d MB read\n", byHand.name, p.megabytesRead()-read)
		measure(prepared, p.recover)
		measure(whole, awaitWhole)
		p.loseQuorum()
		measure(atOnce, p.recover)
	}
	fmt.Printf("\n%d rounds, %d MB of data; seconds\n\n", count, megabytes)
	printTable("RECOVERY", []*harmCase{create, byHand, atOnce, preparation, prepared, whole})
}

func (p *benchCluster) awaitPrepared() {
	p.await("the preparation", func() bool {
		preparation := intent.PreparationOf(&p.refresh().Status)
		if preparation.State == v1alpha2.PreparationFailed {
			p.t.Fatal(preparation.Message)
		}
		return preparation.State == v1alpha2.PreparationComplete
	})
}

// recover requests a recovery, and returns after the first write.
func (p *benchCluster) recover() {
	before := p.refresh().Status
	p.request(v1alpha2.RecoverySpec{Token: before.QuorumLoss.Token})
	p.awaitNewCluster(before.ClusterID)
	p.writeData(0)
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
	s.takeSnapshot(s.bucket.Location("", false))
	for range count {
		w, began, before := s.startWriterWith(s.followEndpoints), time.Now(), s.refresh().Status.ClusterID
		s.request(v1alpha2.RecoverySpec{
			Token:       intent.RecoveryToken(intent.RestoreToken, s.cluster.UID, began.Unix()),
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
