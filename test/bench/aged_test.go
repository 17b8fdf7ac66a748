//go:build bench

package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// valueBytes is the size of a typical object of Kubernetes.
const valueBytes = 3900

// writeAged writes the data, and rewrites each key 1.5 times on average, with compactions between. As after months of use, the pages
// are then scattered over the file. BENCH_FRESH=1 leaves out the rewrites.
func (p *benchCluster) writeAged(megabytes int) {
	const rounds = 15
	etcd := p.dial()
	defer etcd.Close()
	random := rand.New(rand.NewPCG(1, 2))
	keys := megabytes * 1_000_000 / valueBytes
	p.putKeys(etcd, random.Perm(keys))
	for round := 0; round < rounds && keys > 0 && os.Getenv("BENCH_FRESH") == ""; round++ {
		p.putKeys(etcd, random.Perm(keys)[:keys/10])
		newest, err := etcd.Get(p.t.Context(), "any")
		p.must(err)
		_, err = etcd.Compact(p.t.Context(), newest.Header.Revision, clientv3.WithCompactPhysical())
		p.must(err)
	}
	p.writeData(0)
	p.await("ready", p.ready)
}

// putKeys uses small transactions, because etcd keeps the last ones in memory.
func (p *benchCluster) putKeys(etcd *clientv3.Client, keys []int) {
	const writers, perWrite = 32, 4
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
