package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Spare describes the learner that is kept ready to replace a lost voter. It is not in Cluster.Members, so no other rule waits for it. As a
// spare it is never promoted, restarted or repaired. It is either enlisted, which makes it an ordinary joining member, or removed.
//
// For example, the node of c loses power:
//
//	voters   learner
//	a b c    spare s    c is unreachable. Because s is ready, c counts as lost after seconds, and is removed.
//	a b      spare s    s still responds, and is enlisted.
//	a b      s          The rule "join" checks s again, and promotes it. If s has just died, a and b are still a quorum.
//	a b s    spare t    The cluster is whole again, and gets a new spare.
type Spare struct {
	Wanted     bool
	Members    []Member      // the spare, and earlier ones that are leaving
	Avoids     []string      // nodes that the spare must not use
	UnreadyFor time.Duration // how long it has not been ready, although it has had a node

	GracePeriod  time.Duration // spec.memberReplacement.spareGracePeriodSeconds
	NeedsOwnZone bool          // no two members may run in one zone
	OnKarpenter  bool          // Karpenter has created the node of a member
	Quota        int64         // quota of a new spare, without its margin; may exceed that of running voters after volume growth
}

const (
	// spareRequeue is how often a cluster with a running spare is observed. No watch reports a node that has just lost power.
	spareRequeue = 3 * time.Second
	// spareResponseTimeout is how long the operator waits for a spare that has just stopped responding, while a voter is missing.
	spareResponseTimeout = 10 * time.Second
	// spareTimeout is how long a spare may be unready, in addition to the time that its database needs at learnerRate.
	spareTimeout = 5 * time.Minute
	// maxShareForSpare is how full the databases may be for a new spare, in percent of the quota. It is below maxQuotaShare, where a
	// spare is dropped, so that a spare is not created and dropped in a loop.
	maxShareForSpare = 80
	// spareSlack is by how many bytes the databases of two members may differ without a defragmentation, however small they are.
	spareSlack = 16 << 20
	// spareMinAge is how long a spare is kept despite a fragmented database. While the leader still has its whole Raft log, each new spare
	// replays it, and becomes as large as the voters were before their defragmentation.
	spareMinAge = time.Hour
)

const minVotersForSpare = 3

// Current returns the spare that is not leaving.
func (s Spare) Current() (Member, bool) {
	if i := slices.IndexFunc(s.Members, isStaying); i >= 0 {
		return s.Members[i], true
	}
	return Member{}, false
}

// IsReady reports whether the spare could vote at once.
func (s Spare) IsReady() bool {
	m, ok := s.Current()
	return ok && isLearner(m) && m.Healthy() && m.CaughtUp && m.Presence == PodPresent && m.Recorded
}

// WantsSpare reports whether the spec asks for a spare, and for enough members to have one.
func (c Cluster) WantsSpare() bool { return c.Spare.Wanted && c.Want >= minVotersForSpare }

// onlySpares returns c with the spares as its members, for the rules that concern one member alone.
func (c Cluster) onlySpares() Cluster {
	c.Members = c.Spare.Members
	return c
}

// withSpares returns c with the spares among its members, for the rules that concern every copy of the data.
func (c Cluster) withSpares() Cluster {
	c.Members = slices.Concat(c.Members, c.Spare.Members)
	return c
}

func (c Cluster) isSpare(name string) bool {
	_, is := c.onlySpares().findMember(name)
	return is
}

// alsoForSpares applies a per-member rule to the members first, and then to the spares.
func alsoForSpares(decide func(Cluster) (Decision, bool)) func(Cluster) (Decision, bool) {
	return func(c Cluster) (Decision, bool) {
		if d, ok := decide(c); ok {
			return d, ok
		}
		return decide(c.onlySpares())
	}
}

// dropSpare removes a spare that blocks other work or is unusable.
func dropSpare(c Cluster) (Decision, bool) {
	for _, m := range c.Spare.Members {
		switch {
		case !MayRemove(c, m).Allowed():
			// Such a voter might bring the quorum back.
			needsRoom := c.count(func(o Member) bool { return isVoter(o) && mightNeedCapacityOfSpare(o) }) > 0
			if (c.Want == 0 || needsRoom) && isNotPaused(m) && !c.Recovery.isUnpausable(m) {
				return takeStep(PauseMember{m.Name}, reasons.Pausing, "pausing the spare "+m.Name)
			}
		case isListedAsLeaving(m):
			return askEtcd(Remove{m.Ref()}, reasons.DroppingSpare, fmt.Sprintf("removing the spare %s from etcd", m.Name))
		case isStaying(m):
			if why := cmp.Or(spareInTheWay(c, m), spareFailure(c, m), spareMismatch(c, m)); why != "" {
				return takeStep(MarkLeaving{m.Name, reasons.SpareDropped, false}, reasons.DroppingSpare,
					fmt.Sprintf("removing the spare %s: %s", m.Name, why))
			}
		}
	}
	return noDecision()
}

// spareInTheWay returns why the spare m is not desired or blocks other work, or an empty string.
func spareInTheWay(c Cluster, m Member) string {
	switch {
	case !c.WantsSpare():
		return "the spare is disabled, or replicas is below 3"
	case m.ShouldPause:
		return "it was paused"
	case m.Responded() && isFull(m) && !hasFreeSpace(c, m):
		return "its database is nearly full, and NOSPACE would block all writes"
	case c.count(isJoiner) > 0:
		return "another member is joining, and etcd accepts only one learner"
	case len(c.Alarms) > 0:
		return "etcd has raised an alarm, and a learner can be neither defragmented nor compared"
	case c.Recovery.isActive():
		return "a recovery is replacing all members"
	case c.Versions.Downgrade.Target != "":
		return "a downgrade is starting"
	case mightTakeNodeOfVoter(c, m):
		return "it is unscheduled, and could take the node of a restarting voter"
	}
	return c.describeFirst("may need the spare's node capacity or quota", shouldPreemptSpare)
}

// spareFailure returns why the spare m counts as failed, or an empty string. Even a lost spare is kept for replacementPace, because the
// leader must send its whole database to each new one.
func spareFailure(c Cluster, m Member) string {
	switch unready := c.Spare.UnreadyFor; {
	case m.Admitted && m.Role == Unlisted:
		return "etcd no longer lists it"
	case m.ReplacementRequested, m.Lost && (m.Healthy() || unready >= replacementPace):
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
func spareMismatch(c Cluster, m Member) string {
	nodes := countByDomain(c, nodeOf)
	mayUse := func(node string) bool { return !slices.Contains(DomainsToAvoidForSpare(c).Nodes, node) }
	switch {
	case !c.IsWhole():
	case lacksSettings(m), m.Disk.TooSmall:
		return "its configuration is outdated"
	case m.Responded() && m.UpFor >= spareMinAge && (isFull(m) || m.DBSize > c.DBSize+c.DBSize/4+spareSlack):
		return "its database is nearly full or larger than those of the voters, and a learner cannot be defragmented"
	case nodes[m.Topology.Node] > 0:
		return "it shares its node with a voter"
	case hasNeverRun(m) && slices.ContainsFunc(c.Spare.Avoids, mayUse):
		return "it is unscheduled, and its affinity excludes a node that is now free"
	}
	return ""
}

func lacksSettings(m Member) bool {
	return m.RestartChanges+m.ReplacementChanges != "" || m.PodOutdated || m.ConfiguredPeerURL != m.WantedPeerURL
}

// hasNeverRun reports whether a new member still waits for its first node.
func hasNeverRun(m Member) bool { return !m.Recorded && m.Topology.Node == "" && !m.Lost }

// IsSpareUnhealthy reports whether the status records since when the spare m is unhealthy.
func IsSpareUnhealthy(c Cluster, m Member) bool {
	return c.HasMemberList && !c.Spare.IsReady() && !hasNeverRun(m)
}

// enlistSpare makes the spare an ordinary joining member if a member is missing. If the spare is unusable or in the wrong node or zone, the
// rule "grow" creates a member, and the spare is removed.
func enlistSpare(c Cluster) (Decision, bool) {
	m, ok := c.Spare.Current()
	isMissing := c.count(isStaying)-c.count(isReplacementPending) < c.Want
	isOfUse := ok && m.Recorded && !m.Data.IsWrong() && isWellPlaced(c, m)
	if !isMissing || !isOfUse || triesNewSettings(c) || !MayAdd(c, Member{}).Allowed() {
		return noDecision()
	}
	switch {
	case m.Healthy() && !m.Stopping():
		return takeStep(EnlistSpare{m.Name}, reasons.EnlistingSpare,
			fmt.Sprintf("the cluster needs a voter: preparing the spare %s for promotion", m.Name))
	case c.Spare.UnreadyFor < spareResponseTimeout:
		return waitFor(reasons.EnlistingSpare, fmt.Sprintf("the cluster needs a voter: waiting up to %s for the spare %s to respond",
			spareResponseTimeout, m.Name), progress.RetryDelay)
	}
	return noDecision()
}

// keepSpare creates a spare, and takes the steps that let it start. It never waits for it.
func keepSpare(c Cluster) (Decision, bool) {
	m, exists := c.Spare.Current()
	switch {
	case !c.WantsSpare() || !c.IsWhole():
	case spareObstacle(c) == "": // an existing spare also counts as an obstacle
		return takeStep(CreateSpare{}, reasons.AddingSpare, "creating a spare")
	case !exists, m.Recorded:
	case m.Role == Unlisted && MayAdd(c, m).Allowed():
		return askEtcd(AddLearner{m.Name}, reasons.AddingSpare, fmt.Sprintf("adding the spare %s to etcd as a learner", m.Name))
	case m.Role == Learner:
		d, _ := bringUpMember(c.onlySpares(), m) // never a promotion: m is not recorded
		return d, d.Step != Step(Nothing{})
	}
	return noDecision()
}

// spareObstacle returns why no spare is created now, or an empty string.
func spareObstacle(c Cluster) string {
	switch {
	case !c.IsWhole(), c.Spare.OnKarpenter && isAnyBetweenPods(c):
		return "a member is unhealthy, joining or leaving"
	case len(c.Alarms) > 0:
		return "etcd has raised an alarm"
	case c.Versions.Downgrade.Target != "":
		return "a downgrade is in progress"
	case slices.ContainsFunc(c.Spare.Members, func(m Member) bool { return !isStuckTerminating(m) }):
		return "the previous spare is still leaving"
	}
	return cmp.Or(
		c.describeFirst("has to be updated first", c.getsSettingsSoon),
		c.describeFirst(fmt.Sprintf("uses more than %d %% of the quota", maxShareForSpare), func(m Member) bool {
			return m.DBSize > c.Spare.Quota/100*maxShareForSpare
		}),
		MayAdd(c, Member{}).Why)
}

// getsSettingsSoon reports whether m is part of an active rollout, which would soon make a new spare outdated. A rollout that waits for a
// slot, a snapshot or a user does not count: that may take days.
func (c Cluster) getsSettingsSoon(m Member) bool {
	isDue := m.OverridesOnDelete || m.ConfiguredPeerURL != m.WantedPeerURL || c.count(isSettling) > 0
	return isRestartImminent(m) || m.Resize.Phase > ResizeWanted || (isDue && (lacksSettings(m) || awaitsResize(m)))
}

// SpareReady reports whether a spare could take the place of a lost voter at once. It has no reason if the cluster should have none.
func SpareReady(c Cluster) Condition {
	switch m, exists := c.Spare.Current(); {
	case !c.Spare.Wanted || c.Want == 0, c.Standby.Wanted:
		return Condition{}
	case !c.WantsSpare():
		return Condition{false, reasons.SpareMissing,
			"a spare needs three or more replicas: a smaller cluster has no quorum to remove a lost voter"}
	case c.firstRefusal(true) != "":
		return Condition{false, reasons.SpareMissing, c.firstRefusal(true)}
	case !exists:
		return Condition{false, reasons.SpareMissing, "there is no spare: " + cmp.Or(spareObstacle(c), "other operations have priority")}
	case c.Spare.IsReady():
		return Condition{true, reasons.SpareCaughtUp, fmt.Sprintf("%s on %s is up to date", m.Name, m.Topology.Node)}
	case m.LacksCapacity && hasNeverRun(m):
		return Condition{false, reasons.SpareNotReady, m.Name + " needs capacity " + c.Spare.requiredDomain() + " without a voter: " + m.Problem}
	case m.Responded():
		return Condition{false, reasons.SpareNotReady, m.Name + " has not caught up with the leader"}
	default:
		return Condition{false, reasons.SpareNotReady, m.Name + ": " + cmp.Or(m.Problem, "it does not respond")}
	}
}
