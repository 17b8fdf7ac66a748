package plan

import (
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// parseMoves parses the arguments of a scenario file that concern moves, and returns false for other arguments. A move replaces a member
// to get it off a cordoned or crowded node. A place is written as node/zone.
func parseMoves(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "free":
		for _, v := range a.Vals {
			c.FreeNodes = append(c.FreeNodes, parsePlace(v))
		}
	case "volumes-at": // the places of the reusable volumes, in their order
		c.Recovery.Reuse.Topologies = map[string]model.Topology{}
		for i, v := range a.Vals {
			c.Recovery.Reuse.Topologies[c.Recovery.Reuse.Volumes[i]] = parsePlace(v)
		}
	case "move-on-drain":
		c.MoveOnDrain = true
	case "busy-elsewhere":
		c.NoSlot = map[model.Slot]string{model.MoveSlot: "others come first"}
	case "given-up", "spread", "spread-given-up":
		r := model.RecentReplacement{Member: "a", Reason: "NodeCordoned"}
		if a.Key != "given-up" {
			r.Reason = "NodeCrowded"
		}
		if a.Key != "spread" {
			r.GiveUpReason = "b found no node"
		}
		r.Ago, _ = time.ParseDuration(a.Vals[0])
		c.RecentReplacements = append(c.RecentReplacements, r)
	default:
		return false
	}
	return true
}

func parsePlace(text string) model.Topology {
	node, zone, _ := strings.Cut(text, "/")
	return model.Topology{Node: node, Zone: zone}
}
