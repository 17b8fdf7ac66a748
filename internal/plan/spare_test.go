package plan

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

const testGracePeriod = 15 * time.Second

// parseSpare parses the arguments of a scenario that concern the spare, and returns false for other arguments.
func parseSpare(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "spare":
		c.Spare = model.Spare{Wanted: true, GracePeriod: testGracePeriod, Quota: 2 << 30}
		c.Spare.UnreadyFor, _ = time.ParseDuration(strings.Join(a.Vals, ""))
	case "spare-quota":
		mib, _ := strconv.ParseInt(a.Vals[0], 10, 64)
		c.Spare.Quota = mib << 20
	case "spare-avoids":
		c.Spare.Avoids = a.Vals
	case "own-zones":
		c.Spare.NeedsOwnZone = true
	case "show-spare":
	default:
		return false
	}
	return true
}

// vanish lets the node of m lose power one grace period ago.
func vanish(m *model.Member) {
	m.Unreachability = model.Unreachability{UnhealthyFor: testGracePeriod, UnheardFor: testGracePeriod, HasServed: true}
	m.UpFor = max(m.UpFor, testGracePeriod)
	m.LossReason = "Unreachable"
}

// spareWords are the words for a voter beside a spare.
var spareWords = map[string]func(*model.Member){
	"vanished": func(m *model.Member) {
		vanish(m)
		m.ReplacementCondition = "will be replaced if this lasts 5m0s"
	},
	"just-silent": func(m *model.Member) { m.UnhealthyFor = time.Second },
	"heard-for-1h": func(m *model.Member) {
		m.Unreachability = model.Unreachability{UnhealthyFor: time.Hour, HasServed: true}
	},
	"opening-database": func(m *model.Member) { m.HasServed = false },
	"drained": func(m *model.Member) {
		m.Unreachability = model.Unreachability{UnhealthyFor: time.Hour, UnheardFor: time.Hour}
		m.LossReason = "NodeLost"
	},
	"node-deleted": func(m *model.Member) { m.NodeOffFor = testGracePeriod },
	"portable":     func(m *model.Member) { m.Portable = true },
	"unhindered":   func(m *model.Member) { m.HinderedBySpare = model.No },
	"hindered-10s": func(m *model.Member) {
		m.HinderedBySpare = model.Yes
		m.UnreadyFor = 10 * time.Second
	},
	"over-quota": func(m *model.Member) {
		*m = safety.WithFindings(*m, model.Findings{Record: model.Finding{Reason: "PodRefused", SeenFor: time.Second, LacksRoom: true}})
	},
}

// describeSpare returns what else the planner says about the spare, if the scenario has the argument show-spare.
func describeSpare(c model.Cluster, got model.Decision, d *datadriven.TestData) (text string) {
	if !d.HasArg("show-spare") {
		return ""
	}
	if v := lifecycle.SpareReady(c); v.Reason != "" {
		text = v.Reason + ": " + v.Message + "\n"
	}
	if got.Step == model.Step(model.CreateSpare{}) {
		text += fmt.Sprintf("avoids %+v\n", lifecycle.DomainsToAvoidForSpare(c))
	}
	if lifecycle.IsSpareDueSoon(c) {
		text += "the next pass has to be on time\n"
	}
	return text
}
