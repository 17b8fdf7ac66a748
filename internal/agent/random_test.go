package agent

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// TestTheHashOfASnapshotEqualsThatOfEtcd saves snapshots between random writes, deletions, transactions and compactions.
// By default there are a few rounds that are always the same; with CONTRACT_FULL=1 there are many, and they differ each time.
func TestTheHashOfASnapshotEqualsThatOfEtcd(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	const steps = 10
	rounds, seed := 10, uint64(1)
	if etcdtest.Full() {
		rounds, seed = 100, uint64(time.Now().UnixNano())
	}
	t.Logf("%d rounds, seed %d", rounds, seed)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			w, m := newTestAgent(t), startEtcd(t, version)
			h := &history{member: m, random: rand.New(rand.NewPCG(seed, 0))}
			for round := range rounds {
				for range steps {
					h.changeRandomly(t)
				}
				if w.savedAs(t, m, fmt.Sprintf("round-%d", round)); t.Failed() {
					t.Fatalf("seed %d, in round %d, after %s", seed, round, strings.Join(h.changes, ", "))
				}
			}
		})
	}
}

// history applies random changes to a member.
type history struct {
	*member
	random   *rand.Rand
	revision int64
	changes  []string // changes so far
}

// changeRandomly makes one random change.
func (h *history) changeRandomly(t *testing.T) {
	t.Helper()
	const keys = 12
	a, b := fmt.Sprintf("%02d", h.random.IntN(keys)), fmt.Sprintf("%02d", h.random.IntN(keys))
	var ops []clientv3.Op
	switch n := h.random.IntN(20); {
	case n < 10:
		ops = append(ops, clientv3.OpPut(a, "x"))
	case n < 13:
		ops = append(ops, clientv3.OpDelete(a))
	case n < 14:
		ops = append(ops, clientv3.OpDelete(min(a, b), clientv3.WithRange(max(a, b)+"x")))
	case n < 15:
		ops = append(ops, clientv3.OpDelete("", clientv3.WithPrefix()))
	case n < 18 && a != b:
		ops = append(ops, clientv3.OpPut(a, "y"), clientv3.OpDelete(b), clientv3.OpPut("both", "z"))
	default:
		h.compact(t)
		return
	}
	h.changes = append(h.changes, fmt.Sprintf("%d operations from %s to %s", len(ops), a, b))
	answer, err := h.client.Txn(t.Context()).Then(ops...).Commit()
	if err != nil {
		t.Fatal(err)
	}
	h.revision = answer.Header.Revision
}

// compact does not compact the latest revision: for a compacted revision etcd returns a hash that it has remembered from before.
func (h *history) compact(t *testing.T) {
	t.Helper()
	at := h.revision - 1 - int64(h.random.IntN(4))
	h.changes = append(h.changes, fmt.Sprintf("a compaction at %d of %d", at, h.revision))
	if _, err := h.client.Compact(t.Context(), at, clientv3.WithCompactPhysical()); err != nil {
		h.changes = append(h.changes, err.Error()) // there was nothing to compact
	}
}
