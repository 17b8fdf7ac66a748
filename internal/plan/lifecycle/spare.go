package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// SpareRequeue is how often a cluster with a running spare is observed. No watch reports a node that has just lost power.
	SpareRequeue = 3 * time.Second
	// spareResponseTimeout is how long the operator waits for a spare that has just stopped responding, while a voter is missing.
	spareResponseTimeout = 10 * time.Second
	// spareTimeout is how long a spare may be unready, in addition to the time that its database needs at learnerRate.
	spareTimeout = 5 * time.Minute
	// MaxShareForSpare is how full the databases may be for a new spare, in percent of the quota. It is below maxQuotaShare, where a
	// spare is dropped, so that a spare is not created and dropped in a loop.
	MaxShareForSpare = 80
	// spareSlack is by how many bytes the databases of two members may differ without a defragmentation, however small they are.
	spareSlack = 16 << 20
	// spareMinAge is how long a spare is kept despite a fragmented database. While the leader still has its whole Raft log, each new spare
	// replays it, and becomes as large as the voters were before their defragmentation.
	spareMinAge = time.Hour
)

// AlsoForSpares applies a per-member rule to the members first, and then to the spares.
func AlsoForSpares(decide func(model.Cluster) (model.Decision, bool)) func(model.Cluster) (model.Decision, bool) {
	return func(c model.Cluster) (model.Decision, bool) {
		if d, ok := decide(c); ok {
			return d, ok
		}
		return decide(c.OnlySpares())
	}
}

// DropSpare removes a spare that blocks other work or is unusable.
func DropSpare(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.Spare.Members {
		switch {
		case !safety.MayRemove(c, m).Allowed():
			// Such a voter might bring the quorum back.
			needsRoom := c.Count(func(o model.Member) bool { return model.IsVoter(o) && mightNeedCapacityOfSpare(o) }) > 0
			if (c.Want == 0 || needsRoom) && model.IsNotPaused(m) && !c.Recovery.IsUnpausable(m) {
				return model.TakeStep(model.PauseMember{Name: m.Name}, reasons.Pausing, "pausing the spare "+m.Name)
			}
		case model.IsListedAsLeaving(m):
			return model.AskEtcd(model.Remove{Member: m.Ref()}, reasons.DroppingSpare, fmt.Sprintf("removing the spare %s from etcd", m.Name))
		case model.IsStaying(m):
			if why := cmp.Or(spareInTheWay(c, m), spareFailure(c, m), spareMismatch(c, m)); why != "" {
				return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.SpareDropped, Keep: false}, reasons.DroppingSpare,
					fmt.Sprintf("removing the spare %s: %s", m.Name, why))
			}
		}
	}
	return model.NoDecision()
}

// spareInTheWay returns why the spare m is not desired or blocks other work, or an empty string.
func spareInTheWay(c model.Cluster, m model.Member) string {
	switch {
	case !c.WantsSpare():
		return "the spare is disabled, or replicas is below 3"
	case m.ShouldPause:
		return "it was paused"
	case m.Responded() && model.IsFull(m) && !model.DefragmentationWouldHelp(c, m):
		return "its database is nearly full, and NOSPACE would block all writes"
	case c.Count(model.IsNewMember) > 0:
		return "another member is joining, and etcd accepts only one learner"
	case len(c.Alarms) > 0:
		return "etcd has raised an alarm, and a learner can be neither defragmented nor compared"
	case c.Recovery.IsActive():
		return "a recovery is replacing all members"
	case c.Versions.Downgrade.Target != "":
		return "a downgrade is starting"
	case mightTakeNodeOfVoter(c, m):
		return "it is unscheduled, and could take the node of a restarting voter"
	}
	return c.DescribeFirst("may need the spare's node capacity or quota", shouldPreemptSpare)
}

// spareFailure returns why the spare m counts as failed, or an empty string. Even a lost spare is kept for ReplacementPace, because the
// leader must send its whole database to each new one.
func spareFailure(c model.Cluster, m model.Member) string {
	switch unready := c.Spare.UnreadyFor; {
	case m.Admitted && m.Role == model.Unlisted:
		return "etcd no longer lists it"
	case m.ReplacementRequested, m.Lost && (m.Healthy() || unready >= safety.ReplacementPace):
		return replacementReason(c, m)
	case unready >= spareTimeout+time.Duration(c.DBSize/learnerRate)*time.Second && !isStillProvisioning(m):
		return "it has not been ready for " + unready.Round(time.Minute).String()
	}
	return ""
}

// spareMismatch returns why a new spare would be better than m, or an empty string. While a voter is in trouble, any spare is better than
// none.
//
// The spare counts as outdated once the first voter runs with new settings, and is removed before the next voter restarts. So it is never
// the last member with a lower quota, which would raise NOSPACE, or with an older version, which would hold back the cluster version.
func spareMismatch(c model.Cluster, m model.Member) string {
	nodes := countByDomain(c, nodeOf)
	mayUse := func(node string) bool { return !slices.Contains(DomainsToAvoidForSpare(c).Nodes, node) }
	switch {
	case !c.IsWhole():
	case lacksSettings(m), m.Disk.TooSmall:
		return "its configuration is outdated"
	case m.Responded() && m.UpFor >= spareMinAge && (model.IsFull(m) || m.DBSize > c.DBSize+c.DBSize/4+spareSlack):
		return "its database is nearly full or larger than those of the voters, and a learner cannot be defragmented"
	case nodes[m.Topology.Node] > 0:
		return "it shares its node with a voter"
	case hasNeverRun(m) && slices.ContainsFunc(c.Spare.Avoids, mayUse):
		return "it is unscheduled, and its affinity excludes a node that is now free"
	}
	return ""
}

func lacksSettings(m model.Member) bool {
	return m.RestartChanges+m.ReplacementChanges != "" || m.PodOutdated || m.ConfiguredPeerURL != m.WantedPeerURL
}

// hasNeverRun reports whether a new member still waits for its first node.
func hasNeverRun(m model.Member) bool { return !m.Recorded && m.Topology.Node == "" && !m.Lost }

// IsSpareUnhealthy reports whether the status records since when the spare m is unhealthy.
func IsSpareUnhealthy(c model.Cluster, m model.Member) bool {
	return c.HasMemberList && !c.Spare.IsReady() && !hasNeverRun(m)
}

// EnlistSpare makes the spare an ordinary joining member if a member is missing. If the spare is unusable or in the wrong node or zone, the
// rule "grow" creates a member, and the spare is removed.
func EnlistSpare(c model.Cluster) (model.Decision, bool) {
	m, ok := c.Spare.Current()
	isMissing := c.Count(model.IsStaying)-c.Count(model.IsReplacementPending) < c.Want
	isOfUse := ok && m.Recorded && !m.Data.IsWrong() && isWellPlaced(c, m)
	if !isMissing || !isOfUse || triesNewSettings(c) || !safety.MayAdd(c, model.Member{}).Allowed() {
		return model.NoDecision()
	}
	switch {
	case m.Healthy() && !m.Stopping():
		return model.TakeStep(model.EnlistSpare{Name: m.Name}, reasons.EnlistingSpare,
			fmt.Sprintf("the cluster needs a voter: preparing the spare %s for promotion", m.Name))
	case c.Spare.UnreadyFor < spareResponseTimeout:
		return model.WaitFor(reasons.EnlistingSpare, fmt.Sprintf("the cluster needs a voter: waiting up to %s for the spare %s to respond",
			spareResponseTimeout, m.Name), progress.RetryDelay)
	}
	return model.NoDecision()
}

// KeepSpare creates a spare, and takes the steps that let it start. It never waits for it.
func KeepSpare(c model.Cluster) (model.Decision, bool) {
	m, exists := c.Spare.Current()
	switch {
	case !c.WantsSpare() || !c.IsWhole():
	case spareObstacle(c) == "": // an existing spare also counts as an obstacle
		return model.TakeStep(model.CreateSpare{}, reasons.AddingSpare, "creating a spare")
	case !exists, m.Recorded:
	case m.Role == model.Unlisted && safety.MayAdd(c, m).Allowed():
		return model.AskEtcd(model.AddLearner{Name: m.Name}, reasons.AddingSpare, fmt.Sprintf("adding the spare %s to etcd as a learner", m.Name))
	case m.Role == model.Learner:
		d, _ := bringUpMember(c.OnlySpares(), m) // never a promotion: m is not recorded
		return d, d.Step != model.Step(model.Nothing{})
	}
	return model.NoDecision()
}

// spareObstacle returns why no spare is created now, or an empty string.
func spareObstacle(c model.Cluster) string {
	switch {
	case !c.IsWhole(), c.Spare.OnKarpenter && isAnyBetweenPods(c):
		return "a member is unhealthy, joining or leaving"
	case len(c.Alarms) > 0:
		return "etcd has raised an alarm"
	case c.Versions.Downgrade.Target != "":
		return "a downgrade is in progress"
	case slices.ContainsFunc(c.Spare.Members, func(m model.Member) bool { return !model.IsStuckTerminating(m) }):
		return "the previous spare is still leaving"
	}
	return cmp.Or(
		c.DescribeFirst("has to be updated first", func(m model.Member) bool { return getsSettingsSoon(c, m) }),
		c.DescribeFirst(fmt.Sprintf("uses more than %d %% of the quota", MaxShareForSpare), func(m model.Member) bool {
			return m.DBSize > c.Spare.Quota/100*MaxShareForSpare
		}),
		safety.MayAdd(c, model.Member{}).Why)
}

// getsSettingsSoon reports whether m is part of an active rollout, which would soon make a new spare outdated. A rollout that waits for a
// slot, a snapshot or a user does not count: that may take days.
func getsSettingsSoon(c model.Cluster, m model.Member) bool {
	isDue := m.OverridesOnDelete || m.ConfiguredPeerURL != m.WantedPeerURL || c.Count(IsSettling) > 0
	return model.IsRestartImminent(m) || m.Resize.Phase > model.ResizeWanted || (isDue && (lacksSettings(m) || awaitsResize(m)))
}

// SpareReady reports whether a spare could take the place of a lost voter at once. It has no reason if the cluster should have none.
func SpareReady(c model.Cluster) model.Condition {
	switch m, exists := c.Spare.Current(); {
	case !c.Spare.Wanted || c.Want == 0, c.Standby.Wanted:
		return model.Condition{}
	case !c.WantsSpare():
		return model.Condition{Holds: false, Reason: reasons.SpareMissing,
			Message: "a spare needs three or more replicas: a smaller cluster has no quorum to remove a lost voter"}
	case c.FirstRefusal(true) != "":
		return model.Condition{Holds: false, Reason: reasons.SpareMissing, Message: c.FirstRefusal(true)}
	case !exists:
		return model.Condition{
			Holds: false, Reason: reasons.SpareMissing, Message: "there is no spare: " + cmp.Or(spareObstacle(c), "other operations have priority"),
		}
	case c.Spare.IsReady():
		return model.Condition{
			Holds: true, Reason: reasons.SpareCaughtUp, Message: fmt.Sprintf("%s on %s is up to date", m.Name, m.Topology.Node),
		}
	case m.LacksCapacity && hasNeverRun(m):
		return model.Condition{Holds: false, Reason: reasons.SpareNotReady,
			Message: m.Name + " needs capacity " + requiredDomain(c.Spare) + " without a voter: " + m.Problem}
	case m.Responded():
		return model.Condition{Holds: false, Reason: reasons.SpareNotReady, Message: m.Name + " has not caught up with the leader"}
	default:
		return model.Condition{Holds: false, Reason: reasons.SpareNotReady, Message: m.Name + ": " + cmp.Or(m.Problem, "it does not respond")}
	}
}
