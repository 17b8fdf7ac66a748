package plan

import (
	"fmt"
	"strconv"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

const testQuota = 1000 << 20

func usingShare(percent int64) func(*model.Member) {
	return func(m *model.Member) {
		m.DBInUse, m.DBSize, m.Quota = testQuota/100*percent, testQuota/100*percent, testQuota
	}
}

func init() {
	for _, percent := range []int64{30, 50, 60, 70, 75, 80, 85} {
		words[fmt.Sprint("uses-", percent)] = usingShare(percent)
	}
	words["large-and-fragmented"] = func(m *model.Member) { m.DBSize, m.DBInUse, m.Quota = 8000<<20, 5000<<20, 8192<<20 }
	words["probe-too-short"] = func(m *model.Member) { m.ProbeTooShort = true }
	words["cleared"] = func(m *model.Member) { m.WithheldReason, m.WithheldFor = model.ForDefragmentation, 1e9 }
	words["cleared-1m"] = func(m *model.Member) { m.WithheldReason, m.WithheldFor = model.ForDefragmentation, 60e9 }
}

func parseHistory(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "marked-at": // the share of the quota that was in use
		percent, _ := strconv.ParseInt(a.Vals[0], 10, 64)
		c.History.UsedAtMark = testQuota / 100 * percent
	case "retention":
		c.History.HasRetention = true
	case "quota-can-grow":
		c.History.LargestQuota, c.VolumeGrowth.Limit = 2*testQuota, 4*testQuota
	case "quota-has-room":
		c.History.LargestQuota, c.VolumeGrowth.Limit, c.Space = 2*testQuota, 4*testQuota, model.Space{Quota: 2 * testQuota, Volume: 4 * testQuota}
	default:
		return parseFindings(c, a)
	}
	return true
}

func describeMark(c model.Cluster, d *datadriven.TestData) string {
	if !d.HasArg("observed") || !d.HasArg("revision") {
		return ""
	}
	return [...]string{space.KeepMark: "keeps", space.SetMark: "sets", space.DropMark: "drops"}[space.NextMark(c)] + " the mark\n"
}
