package plan

import (
	"strconv"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func parseFindings(c *model.Cluster, a datadriven.CmdArg) bool {
	h := &c.History
	numbers := map[string]*int64{"compacted": &h.CompactRevision, "aged": &h.AgedRevision, "keys": &h.Keys, "batch": &h.BatchLimit}
	switch {
	case numbers[a.Key] != nil:
		*numbers[a.Key], _ = strconv.ParseInt(a.Vals[0], 10, 64)
	case a.Key == "lacks-hash":
		h.MemberWithoutHash = a.Vals[0]
	case a.Key == "rehashes":
		h.MemberWithoutHash, h.RehashingMember = a.Vals[0], a.Vals[0]
	case a.Key == "keeps-all":
		h.KeepsAll = true
	case a.Key == "sends-snapshot":
		h.SendsSnapshot = true
	default:
		return false
	}
	return true
}
