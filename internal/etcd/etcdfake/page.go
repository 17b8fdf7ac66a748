package etcdfake

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// HashPage implements etcd.Reader (etcd: storage/mvcc.(*storeTxnCommon).rangeKeys). Unlike etcd, it lets only root read a range.
func (c *client) HashPage(ctx context.Context, page paging.Page) (etcd.PageHash, error) {
	var hash etcd.PageHash
	err := c.call(ctx, "HashPage", false, c.asRoot(func(p *Process) error {
		switch {
		case page.Revision < p.state().compact:
			return etcd.ErrCompacted
		case page.Revision > p.data.log.revision():
			return etcd.ErrFutureRevision
		}
		hash = p.data.hashPage(page)
		return nil
	}))
	return hash, err
}

// hashPage finds the damage of a volume in the value of the first write. Once that is overwritten, only the history has it.
func (v *volume) hashPage(page paging.Page) etcd.PageHash {
	lastWrite := map[string]int{}
	for i, key := range v.log.keys()[:page.Revision-1] {
		if key >= page.From && (page.To == "" || key < page.To) {
			lastWrite[key] = i
		}
	}
	keys := slices.Sorted(maps.Keys(lastWrite))
	count := min(int64(len(keys)), page.Limit)
	hash := etcd.PageHash{Left: int64(len(keys)) - count}
	for _, key := range keys[:count] {
		data := fmt.Appendln(nil, key, lastWrite[key])
		if lastWrite[key] == 0 {
			data = fmt.Append(data, v.damage)
		}
		hash.Hash = crc32.Update(hash.Hash, crc32.IEEETable, data)
		hash.Add([]byte(key), len(data))
	}
	return hash
}

// IsDamaged reports whether the member has a value that Corrupt has changed, on its own volume or on one that it has copied.
func (p *Process) IsDamaged() bool { return p.Damage() != 0 }

// Damage identifies the call of Corrupt whose value the member has. It is 0 if there is none.
func (p *Process) Damage() uint64 {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.data.damage
}

// Corrupt changes a value in the member's database, like World.Corrupt.
func (p *Process) Corrupt() {
	p.world.change(func() {
		p.world.corruptions++
		p.data.damage = p.world.corruptions
	})
}
