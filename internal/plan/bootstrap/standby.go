package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// forceRequest is the annotation with which a manifest accepts the loss of writes.
const forceRequest = "etcd-operator.cozystack.io/promote: force"

const (
	// standbyGracePeriod lets a standby stay ready while its Pod restarts.
	standbyGracePeriod = time.Minute
)

// IsStandbyBehind reports whether a standby has lagged behind the archive for a while.
func IsStandbyBehind(s model.Standby) bool { return s.Wanted && s.Lag >= standbyGracePeriod }

// StandbyUnfitReason returns why the standby could not serve the primary's clients after a promotion, or would lose their writes. It is
// empty if neither is known.
func StandbyUnfitReason(s model.Standby) string {
	switch {
	case !s.Wanted:
		return ""
	case s.TLSPending:
		return "the certificates of spec.tls are not ready: see the TLSReady condition"
	case s.Obstacle != "":
		return s.Obstacle
	case s.PendingSettings != "":
		return "an in-memory standby must reload the archive to update its " + s.PendingSettings + ": restore access to the object store, " +
			"or revert the change"
	case s.Distrusts && s.ReachesStore:
		return "its Pod does not trust the certificates of the operator or new members: see the TLSReady condition"
	case s.Distrusts:
		return "its Pod does not trust the certificates of the operator or new members, and a new Pod must reload the archive: " +
			"restore access to the object store"
	case s.Paused:
		return "spec.replicas is 0, so the cluster would pause immediately: set it to the size of the running primary"
	}
	return lossRisk(s)
}

// lossRisk returns why the promotion that spec.standby asks for could lose writes, unless the user has accepted that.
func lossRisk(s model.Standby) string {
	const force = "add the annotation \"" + forceRequest + "\" to the EtcdCluster"
	switch {
	case !s.NeedsChecks, s.AcceptsLoss:
		return ""
	case s.NewerTimeline != "":
		return "the standby lacks the writes of the newer timeline " + s.NewerTimeline + ": restore that one instead; to discard it, " + force
	case s.Ended && s.Compared:
		return ""
	case s.Problem != "":
		return "the standby may lack writes of its primary: " + s.Problem + "; to fail over without them, " + force
	}
	return "the archive has no recent end record, so writes may be lost: pause the primary; if it is lost, " + force
}

// awaitPromotion keeps the standby member in sync with the spec, and promotes it on request once it is ready.
func awaitPromotion(c model.Cluster) (model.Decision, bool) {
	if d, ok := updateStandby(c); ok {
		return d, ok
	}
	problems := model.MemberProblems(c.Members)
	switch s := c.Standby; {
	case c.Count(model.Member.DataLost) > 0:
		return model.Stall(reasons.RestoreFailed, "the standby has lost its data"+problems+"; delete this EtcdCluster, and create it again")
	case s.PromotionRequested:
		return promoteStandby(c)
	case !s.HasData:
		return model.WaitFor(reasons.Restoring, "the standby has no data yet: "+s.Problem+problems, progress.RetryDelay)
	case IsStandbyBehind(s):
		return model.WaitFor(reasons.StandbyBehind, "the standby is behind: "+cmp.Or(s.Problem, "it is catching up")+problems,
			progress.RepairDelay)
	case StandbyUnfitReason(s) != "":
		return model.WaitFor(reasons.StandbyUnfit, "the standby is not ready for promotion: "+StandbyUnfitReason(s), progress.RepairDelay)
	case c.Count(isOutdatedPod) > 0:
		return model.WaitFor(reasons.Restoring, "waiting for the standby Pod to restart with the new configuration"+problems, progress.RetryDelay)
	}
	promote := c.Command("promote")
	return model.Decision{Step: model.Nothing{}, Status: progress.Ready, Reason: reasons.Standby, RequeueAfter: progress.RepairDelay,
		Message: "following the archive; to promote the standby, run: " + promote + laterSettings(c)}, true
}

func isOutdatedPod(m model.Member) bool { return m.PodOutdated }

// updateStandby applies all pending settings to a member that has not started etcd. The restart affects no clients, and the volume keeps
// the data.
func updateStandby(c model.Cluster) (model.Decision, bool) {
	s := c.Standby
	if !s.Unstarted || len(c.Members) != 1 {
		return model.NoDecision()
	}
	m := c.Members[0]
	if m.CannotRestart {
		return replaceStandbyInMemory(c, m)
	}
	if lacks := cmp.Or(m.RestartChanges, s.PendingSettings); lacks != "" {
		return model.TakeStep(model.RenewStandby{Name: m.Name}, reasons.Standby, fmt.Sprintf("updating %s to match the spec: %s", m.Name, lacks))
	}
	if s.PromotionRequested && s.OldPod && !m.PodOutdated {
		return model.TakeStep(model.RenewStandby{Name: m.Name}, reasons.Standby,
			"recreating Pod "+m.Name+", so that the promotion keeps the primary's passwords")
	}
	return model.NoDecision()
}

// replaceStandbyInMemory replaces an in-memory member to apply settings. That discards its data, so the archive must be reachable, unless
// the change itself concerns access to the archive.
func replaceStandbyInMemory(c model.Cluster, m model.Member) (model.Decision, bool) {
	s := c.Standby
	lacks := cmp.Or(m.ReplacementChanges, s.PendingSettings)
	mayReload := !s.HasData || s.ReachesStore || s.SourceChanged
	switch next := (model.NameInitialMembers{Count: 1}); {
	case !s.Wanted:
	case m.DataLost():
		return model.TakeStep(next, reasons.Restoring, m.Name+" has lost its in-memory data: choosing the name of its replacement")
	case lacks != "" && mayReload:
		return model.TakeStep(next, reasons.Restoring, fmt.Sprintf("replacing %s to update its %s", m.Name, lacks))
	case s.PromotionRequested && s.OldPod && s.ReachesStore:
		return model.TakeStep(next, reasons.Restoring, "replacing "+m.Name+", so that the promotion keeps the primary's passwords")
	}
	return model.NoDecision()
}

// dropReplacedStandby deletes a replaced member before the next one is created, so that a standby never has two.
func dropReplacedStandby(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return !slices.Contains(c.InitialMembers, m.Name) && !m.Recorded })
	if !ok || !c.Standby.Wanted {
		return model.NoDecision()
	}
	return model.TakeStep(model.DeleteMember{Name: m.Name}, reasons.Restoring, "deleting "+m.Name+", which has never run etcd")
}

// promoteStandby records the promotion. It first waits until all problems are solved that could not be fixed after etcd has started.
func promoteStandby(c model.Cluster) (model.Decision, bool) {
	s := c.Standby
	failsChecks := s.NeedsChecks && StandbyUnfitReason(s) != ""
	switch locksOut := s.Obstacle != "" && !s.AuthOff; {
	case s.TLSPending, s.PendingSettings != "", s.Distrusts, locksOut, failsChecks:
		return model.WaitFor(reasons.StandbyUnfit, "the promotion is blocked: "+StandbyUnfitReason(s), progress.RetryDelay)
	case s.Loading:
		return model.WaitFor(reasons.Restoring, "the promotion is waiting for the initial data: "+s.Problem, progress.RetryDelay)
	case c.Count(isOutdatedPod) > 0, !s.Compared && c.SinceLastStep < standbyGracePeriod:
		return model.WaitFor(reasons.Restoring, "the promotion is waiting for the standby Pod"+model.MemberProblems(c.Members),
			progress.RetryDelay)
	}
	return model.TakeStep(model.RecordPromotion{KeepsAccess: !s.AuthOff}, reasons.Restoring, "promoting the standby")
}

// laterSettings returns a message suffix about changed settings that need a new member, and so must wait until the cluster serves.
func laterSettings(c model.Cluster) string {
	if m, ok := c.FirstMember(model.NeedsReplacement); ok {
		return fmt.Sprintf("; the change of %s is applied once the cluster is serving", m.ReplacementChanges)
	}
	return ""
}
