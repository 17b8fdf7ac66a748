//go:build bench

package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// valueBytes is the size of a typical object of Kubernetes.
const valueBytes = 3900

// writeAged gives the cluster a file whose pages are scattered, as after months of use, and leaves a snapshot of it in the store.
func (s *snapshotBench) writeAged(megabytes int) {
	const mostInWAL = 20_000
	s.prepareStore()
	if keys := megabytes * 1_000_000 / valueBytes; keys > 0 {
		s.installPlain()
		s.uploadAged(keys)
		s.restoreAged()
		s.await("ready", s.ready)
		etcd := s.dial()
		defer etcd.Close()
		s.putKeys(etcd, rand.Perm(keys)[:min(keys/10, mostInWAL)], 4) // small transactions, because etcd keeps the last ones in memory
	}
	s.writeData(0)
	s.await("ready", s.ready)
}

// uploadAged writes the keys, and rewrites each 1.5 times on average, with compactions between. BENCH_FRESH=1 leaves out the rewrites.
// It uses an etcd of its own without fsync, because the cluster would need ten minutes for each GB.
func (s *snapshotBench) uploadAged(keys int) {
	const rounds, perWrite = 15, 100
	ctx, dir := s.t.Context(), s.t.TempDir()
	defer os.RemoveAll(dir)
	defer s.startLocally("--data-dir="+dir, "--unsafe-no-fsync", "--quota-backend-bytes=-1", "--snapshot-count=100",
		"--snapshot-catchup-entries=10", "--compaction-batch-limit=20000")()
	etcd, err := traffic.Dial(localAddress)
	s.must(err)
	defer etcd.Close()
	random := rand.New(rand.NewPCG(1, 2))
	s.putKeys(etcd, random.Perm(keys), perWrite)
	for round := 0; round < rounds && os.Getenv("BENCH_FRESH") == ""; round++ {
		s.putKeys(etcd, random.Perm(keys)[:keys/10], perWrite)
		newest, err := etcd.Get(ctx, "any")
		s.must(err)
		_, err = etcd.Compact(ctx, newest.Header.Revision, clientv3.WithCompactPhysical())
		s.must(err)
	}
	upload := exec.CommandContext(ctx, s.plain, append([]string{"upload", localAddress}, s.storeArgs()...)...)
	upload.Env = append(os.Environ(), s.credentials...)
	if out, err := upload.CombinedOutput(); err != nil {
		s.t.Fatalf("upload the snapshot: %v: %s", err, out)
	}
}

// restoreAged restores the snapshot of uploadAged in place, and waits until the first member serves.
func (s *snapshotBench) restoreAged() {
	before := s.refresh().Status.ClusterID
	s.request(v1alpha2.RecoverySpec{
		Token:  intent.RecoveryToken(intent.RestoreToken, s.cluster.UID, time.Now().Unix()),
		Source: new(s.bucket.Location("by-hand.db", false)),
	})
	s.awaitNewCluster(before)
}

func (p *benchCluster) putKeys(etcd *clientv3.Client, keys []int, perWrite int) {
	const writers = 16
	ctx, value := p.t.Context(), strings.Repeat("x", valueBytes)
	var all sync.WaitGroup
	for share := range slices.Chunk(keys, len(keys)/writers+1) {
		all.Go(func() {
			for batch := range slices.Chunk(share, perWrite) {
				var puts []clientv3.Op
				for _, key := range batch {
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("fill/%d", key), value))
				}
				for ctx.Err() == nil {
					if _, err := etcd.Txn(ctx).Then(puts...).Commit(); err == nil {
						break
					}
				}
			}
		})
	}
	all.Wait()
}

// megabytesRead returns how much this machine has read from its disks.
func (p *benchCluster) megabytesRead() int64 {
	text, err := os.ReadFile("/proc/vmstat")
	p.must(err)
	_, counter, _ := strings.Cut(string(text), "pgpgin ")
	var kibibytes int64
	_, err = fmt.Sscan(counter, &kibibytes)
	p.must(err)
	return kibibytes << 10 / 1e6
}
