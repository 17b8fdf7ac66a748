package safety

import (
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// This file has the invariants that follow from comparing the voters' data. membership.go lists them.

// DataCompared names the invariant that a planned replacement waits for. A wait for it starts a comparison.
const DataCompared = "DataCompared"

// IsReplacedByChoice reports whether a user has requested the replacement of a healthy voter.
func IsReplacedByChoice(m model.Member) bool {
	worksWell := model.IsHealthyVoter(m) && !m.Lost && m.Stuck == "" && m.Slow == ""
	return worksWell && m.ReplacementRequested && model.IsStaying(m) && !m.ReplacementRecorded
}

// PendingComparison says why a planned replacement has to wait for a comparison of the data, or returns "".
func PendingComparison(c model.Cluster) string {
	if c.Consistency.Pending && c.IsWhole() && c.Voters() > 1 && !c.IsDisputed() {
		return "the members' data is compared first, because the new member copies the leader's data"
	}
	return ""
}

func comparedFirst(c model.Cluster, m model.Member) string {
	if !IsReplacedByChoice(m) {
		return ""
	}
	return PendingComparison(c)
}

func divergedFirst(c model.Cluster, m model.Member) string {
	if !IsReplacedByChoice(m) {
		return ""
	}
	return c.DescribeFirst("has diverged from the majority, and has to be replaced first", model.HasDiverged)
}

// dataUndisputed protects a voter that may have the only correct data. A plain replace=true on a healthy voter does not override that,
// because the annotation may predate the comparison.
func dataUndisputed(c model.Cluster, m model.Member) string {
	hasFailed := m.Lost || (m.ReplacementRequested && !m.Healthy())
	isRepair := (m.Lost && m.DataLost()) || (hasFailed && !isLastOfGroup(c, m))
	if !c.IsDisputed() || !model.IsVoter(m) || m.Leaving() || isRepair || slices.Contains(c.Consistency.GivenUp, m.Name) {
		return ""
	}
	return "it may have the only correct data: " + DisputeMessage(c)
}

// isLastOfGroup reports whether m is in a group, and no other member with the same data serves and stays.
func isLastOfGroup(c model.Cluster, m model.Member) bool {
	return slices.ContainsFunc(c.Consistency.Groups, func(group []string) bool {
		keepsData := func(o model.Member) bool {
			return o.Name != m.Name && slices.Contains(group, o.Name) && model.IsUseful(o) && model.IsStaying(o)
		}
		return slices.Contains(group, m.Name) && c.Count(keepsData) == 0
	})
}

// DisputeMessage names the groups of members with different data, and says how a user decides.
func DisputeMessage(c model.Cluster) string {
	var groups []string
	for _, names := range c.Consistency.Groups {
		groups = append(groups, strings.Join(names, ", "))
	}
	return "these groups of members hold different data, and none is an independent majority: (" + strings.Join(groups, "), (") + "); " +
		"find the right data, then annotate all EtcdMembers with wrong data with etcd-operator.cozystack.io/replace=diverged"
}
