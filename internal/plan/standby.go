package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Standby is a restore that has not ended: its only member follows an archive, and starts etcd after the promotion.
type Standby struct {
	Wanted    bool // it is not promoted yet
	Promoted  bool
	Paused    bool // it would stop right after its promotion
	Asked     bool // a person has asked for the promotion
	Unstarted bool // its member has no data of etcd, so it can take any setting

	HasData      bool
	Loading      bool // its Pod answers, and has no data yet
	ReachesStore bool
	DBSize       int64
	Lag          time.Duration
	Problem      string

	Lacks     string // the settings that only an unstarted member can take
	Unsecured bool   // the certificates of spec.tls are not ready
	OldPod    bool   // its Pod is of an older operator, and would replace the password of root
	Distrusts bool   // its Pod holds the copy in memory, and its CAs would reject the operator or new members

	Compared bool   // its Pod has compared it with the primary
	Obstacle string // see PromotionCheck
	AuthOff  bool   // the primary's clients need no login
}

const (
	// standbyPatience lets a standby stay ready while its Pod restarts.
	standbyPatience = time.Minute
)

// IsBehind reports whether a standby has not been able to follow for a while.
func (s Standby) IsBehind() bool { return s.Wanted && s.Lag >= standbyPatience }

// Unfit returns why a promotion would not serve the clients of the primary, or an empty string.
func (s Standby) Unfit() string {
	switch {
	case !s.Wanted:
		return ""
	case s.Unsecured:
		return "the certificates of spec.tls are not ready: see the condition TLSReady"
	case s.Obstacle != "":
		return s.Obstacle
	case s.Lacks != "":
		return "a standby in memory needs the archive to take the current " + s.Lacks + " of the spec: repair the store, or undo the edit"
	case s.Distrusts && s.ReachesStore:
		return "its Pod would reject the operator or new members: see the condition TLSReady"
	case s.Distrusts:
		return "its Pod would reject the operator or new members, and a new Pod has to load the archive again: repair the store"
	case s.Paused:
		return "spec.replicas is 0, so it would pause at once: set it as on the running primary"
	}
	return ""
}

// awaitPromotion keeps the member of a standby as the spec says, and promotes it when it is asked to and could serve.
func awaitPromotion(c Cluster) (Decision, bool) {
	if d, ok := renewStandby(c); ok {
		return d, ok
	}
	problems := memberProblems(c.Members)
	switch s := c.Standby; {
	case c.count(Member.DataLost) > 0:
		return stall(reasons.RestoreFailed, "the standby has lost its copy"+problems+"; delete this EtcdCluster, and create it again")
	case s.Asked:
		return promoteStandby(c)
	case !s.HasData:
		return waitFor(reasons.Restoring, "the standby has no data yet: "+s.Problem+problems, progress.RetryDelay)
	case s.IsBehind():
		return waitFor(reasons.StandbyBehind, "the standby is behind: "+cmp.Or(s.Problem, "it is catching up")+problems, progress.RepairDelay)
	case s.Unfit() != "":
		return waitFor(reasons.StandbyUnfit, "a promotion would not serve: "+s.Unfit(), progress.RepairDelay)
	case c.count(isOutdatedPod) > 0:
		return waitFor(reasons.Restoring, "waiting for the standby's Pod with the current settings"+problems, progress.RetryDelay)
	}
	promote := fmt.Sprintf("kubectl etcd -n %s promote %s", c.Origin.Namespace, c.Origin.Name)
	return Decision{Step: Nothing{}, Status: progress.Ready, Reason: reasons.Standby, RequeueAfter: progress.RepairDelay,
		Message: "following the archive; to make the cluster serve: " + promote + laterSettings(c)}, true
}

func isOutdatedPod(m Member) bool { return m.PodOutdated }

// renewStandby gives an unstarted member every setting. A restart disturbs nobody, and the volume keeps the copy.
func renewStandby(c Cluster) (Decision, bool) {
	s := c.Standby
	if !s.Unstarted || len(c.Members) != 1 {
		return noDecision()
	}
	m := c.Members[0]
	if m.CannotRestart {
		return replaceStandbyInMemory(c, m)
	}
	if lacks := cmp.Or(m.NeedsRestart, s.Lacks); lacks != "" {
		return takeStep(RenewStandby{m.Name}, reasons.Standby, fmt.Sprintf("giving %s the current %s of the spec", m.Name, lacks))
	}
	if s.Asked && s.OldPod && !m.PodOutdated {
		return takeStep(RenewStandby{m.Name}, reasons.Standby, "giving "+m.Name+" a new Pod, which keeps the passwords of the primary")
	}
	return noDecision()
}

// replaceStandbyInMemory gives up a copy only while the archive is at hand to load it again, or if the edit is about reaching it.
func replaceStandbyInMemory(c Cluster, m Member) (Decision, bool) {
	s := c.Standby
	lacks := cmp.Or(m.NeedsReplacement, s.Lacks)
	mayReload := !s.HasData || s.ReachesStore || strings.Contains(s.Lacks, "bootstrap")
	switch next := (NameInitialMembers{1}); {
	case !s.Wanted:
	case m.DataLost():
		return takeStep(next, reasons.Restoring, m.Name+" has lost its copy in memory: choosing the name of the next member")
	case lacks != "" && mayReload:
		return takeStep(next, reasons.Restoring, fmt.Sprintf("replacing %s, for the current %s of the spec", m.Name, lacks))
	case s.Asked && s.OldPod && s.ReachesStore:
		return takeStep(next, reasons.Restoring, "replacing "+m.Name+" by a member that keeps the passwords of the primary")
	}
	return noDecision()
}

// dropReplacedStandby comes before the next member is created, so that a standby never has two.
func dropReplacedStandby(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return !slices.Contains(c.InitialMembers, m.Name) && !m.Recorded })
	if !ok || !c.Standby.Wanted {
		return noDecision()
	}
	return takeStep(DeleteMember{m.Name}, reasons.Restoring, "deleting "+m.Name+", which has never run etcd")
}

// promoteStandby waits for all that cannot be repaired once etcd has started.
func promoteStandby(c Cluster) (Decision, bool) {
	s := c.Standby
	switch locksOut := s.Obstacle != "" && !s.AuthOff; {
	case s.Unsecured, s.Lacks != "", s.Distrusts, locksOut:
		return waitFor(reasons.StandbyUnfit, "the promotion waits: "+s.Unfit(), progress.RetryDelay)
	case s.Loading:
		return waitFor(reasons.Restoring, "the promotion waits for the first data: "+s.Problem, progress.RetryDelay)
	case c.count(isOutdatedPod) > 0, !s.Compared && c.SinceLastStep < standbyPatience:
		return waitFor(reasons.Restoring, "the promotion waits for the standby's Pod"+memberProblems(c.Members), progress.RetryDelay)
	}
	return takeStep(RecordPromotion{KeepsAccess: !s.AuthOff}, reasons.Restoring, "promoting the standby")
}

// laterSettings returns a note on the settings that only a new volume can have.
func laterSettings(c Cluster) string {
	if m, ok := c.firstMember(needsReplacement); ok {
		return fmt.Sprintf("; it gets the current %s once it serves", m.NeedsReplacement)
	}
	return ""
}
