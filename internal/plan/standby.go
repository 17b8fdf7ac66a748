package plan

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// Standby is a restore that has not ended: its only member follows an archive, and starts etcd after the promotion.
type Standby struct {
	Wanted   bool
	Promoted bool // the status still describes a standby
	HasData  bool
	DBSize   int64
	Lag      time.Duration
	Problem  string
}

const (
	reasonStandby = "Standby"
	// standbyPatience lets a standby stay ready while its Pod restarts, or while it merges.
	standbyPatience = time.Minute
)

// IsBehind reports whether a standby has not been able to follow for a while.
func (s Standby) IsBehind() bool { return s.Wanted && s.Lag >= standbyPatience }

// awaitPromotion keeps the member of a standby as the spec says. A restart disturbs nobody, and the volume keeps the copy.
func awaitPromotion(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(func(m Member) bool { return m.NeedsRestart != "" && !m.Urgent }); ok && !c.InMemory {
		return takeStep(UpdateMember{Name: m.Name}, reasonStandby, fmt.Sprintf("giving %s the current %s of the spec", m.Name, m.NeedsRestart))
	}
	problems := memberProblems(c.Members)
	switch s := c.Standby; {
	case c.count(Member.DataLost) > 0:
		return stall(reasonRestoreFailed, "the standby has lost its copy"+problems+"; delete this EtcdCluster, and create it again")
	case !s.HasData:
		return waitFor(reasonRestoring, "the standby has no data yet: "+s.Problem+problems, pass.RetryDelay)
	case s.IsBehind():
		return waitFor("StandbyBehind", "the standby is behind: "+cmp.Or(s.Problem, "it is catching up")+problems, pass.RepairDelay)
	}
	return Decision{Step: Nothing{}, Status: pass.Ready, Reason: reasonStandby, Recheck: pass.RepairDelay,
		Message: "following the archive; kubectl etcd promote makes the cluster serve" + c.frozenSettings()}, true
}
