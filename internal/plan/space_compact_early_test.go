package plan

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/cockroachdb/datadriven"
)

const testQuota = 1000 << 20

func usingShare(percent int64) func(*Member) {
	return func(m *Member) {
		m.DBInUse, m.DBSize, m.Quota = testQuota/100*percent, testQuota/100*percent, testQuota
	}
}

func init() {
	for _, percent := range []int64{30, 50, 60, 70, 75, 80, 85} {
		words[fmt.Sprint("uses-", percent)] = usingShare(percent)
	}
	words["large-and-fragmented"] = func(m *Member) { m.DBSize, m.DBInUse, m.Quota = 8000<<20, 5000<<20, 8192<<20 }
	words["probe-too-short"] = func(m *Member) { m.ProbeTooShort = true }
	words["cleared"] = func(m *Member) { m.Withheld, m.WithheldFor = forDefragmentation, 1e9 }
	words["cleared-1m"] = func(m *Member) { m.Withheld, m.WithheldFor = forDefragmentation, 60e9 }
}

func (c *Cluster) parseHistory(a datadriven.CmdArg) bool {
	switch a.Key {
	case "marked-at": // the share of the quota that was in use
		percent, _ := strconv.ParseInt(a.Vals[0], 10, 64)
		c.History.UsedAtMark = testQuota / 100 * percent
	case "retention":
		c.History.HasRetention = true
	case "quota-can-grow":
		c.History.LargestQuota, c.VolumeGrowth.Limit = 2*testQuota, 4*testQuota
	case "quota-has-room":
		c.History.LargestQuota, c.VolumeGrowth.Limit, c.Space = 2*testQuota, 4*testQuota, Space{Quota: 2 * testQuota, Volume: 4 * testQuota}
	default:
		return false
	}
	return true
}

func describeMark(c Cluster, d *datadriven.TestData) string {
	if !d.HasArg("observed") || !d.HasArg("revision") {
		return ""
	}
	return [...]string{KeepMark: "keeps", SetMark: "sets", DropMark: "drops"}[NextMark(c)] + " the mark\n"
}

// The database grows by a thousandth of its quota in each pass, and all of that is history.
func TestHistoryNeverFillsADatabaseWithRoom(t *testing.T) {
	const step = testQuota / 1000
	for present := int64(0); present <= 85; present += 5 {
		c := Cluster{Listed: true, ObservedID: 1, Members: make([]Member, 1)}
		var oldest, compactions int64
		for h := &c.History; h.Revision < 5000; h.Revision++ {
			used := testQuota/100*present + (h.Revision-oldest)*step
			c.Members[0].DBInUse, c.Members[0].Quota = used, testQuota
			if used > testQuota/100*max(maxShareForSpare, present+12) {
				t.Fatalf("with %d %% of present data, %d MiB are in use", present, used>>20)
			}
			if _, compacts := compactEarly(c); compacts {
				oldest, h.Dropped = h.Planned, true
				compactions++
			} else if NextMark(c) == SetMark {
				h.Planned, h.UsedAtMark, h.Dropped = h.Revision, used, false
			}
		}
		if compactions > 250 {
			t.Errorf("with %d %% of present data: %d compactions", present, compactions)
		}
	}
}
