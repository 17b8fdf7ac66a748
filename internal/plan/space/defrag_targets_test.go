package space

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Free space is size minus inUse. The rules standard, share and quota select a member with more than 200 MiB free. From 32 MiB of free
// space on, share also selects one with more than 45 % free, and quota one whose database is larger than 80 % of its quota.
func TestDefragRuleSelectsMembersWithFreeSpace(t *testing.T) {
	const mib = 1 << 20
	standard := DefragRule{FreeSpace: 200 * mib, MinReclaim: 32 * mib}
	with := func(change func(*DefragRule)) DefragRule { r := standard; change(&r); return r }
	share := with(func(r *DefragRule) { r.FreeShare = 45 })
	quota := with(func(r *DefragRule) { r.QuotaUsage = 80 })
	for claim, tc := range map[string]struct {
		rule        DefragRule
		size, inUse int64 // MiB, with a quota of 2048
		want        bool
	}{
		"much free space":                         {standard, 1000, 799, true},
		"little free space":                       {standard, 1000, 800, false},
		"All selects a member without free space": {DefragRule{All: true}, 10, 10, true},
		"a member that did not answer":            {standard, 0, 0, false},
		"a large free share":                      {share, 100, 50, true},
		"a small free share":                      {share, 100, 60, false},
		"a large share, but less than 32 MiB":     {share, 40, 10, false},
		"a nearly full database":                  {quota, 1700, 1600, true},
		"nearly full, with little free space":     {quota, 1700, 1690, false},
		"100 MiB free, but far from the quota":    {quota, 300, 200, false},
	} {
		if got := tc.rule.Selects(model.Member{DBSize: tc.size * mib, Quota: 2048 * mib}, tc.inUse*mib); got != tc.want {
			t.Errorf("%s: got %v", claim, got)
		}
	}
}
