package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A new cluster can start from the PVCs that a deleted cluster with the same name has retained ("kubectl etcd restore --from volumes").
// Inspection Pods read the chosen PVCs, as in a recovery, and the first member copies the newest one. After a deletion with
// --cascade=orphan, the previous members may still be running on those PVCs, and have to stop first.

// PreviousMember is an EtcdMember that a deleted cluster with the same name has orphaned. It may still serve.
type PreviousMember struct {
	Name, Volume string
	Voter        bool
}

// readRetainedVolumes blocks a new cluster until the newest of the chosen volumes is known. Orphaned members are stopped only after their
// volumes have proven readable. Each volume is then inspected again, because its member has accepted writes meanwhile.
func readRetainedVolumes(c Cluster) (Decision, bool) {
	if !c.Restore.FromVolumes || c.Want == 0 {
		return noDecision()
	}
	if _, isUndecided := awaitInitialDataChoice(c); isUndecided {
		return noDecision()
	}
	if why := c.retainedVolumesObstacle(); why != "" {
		return stall(reasons.VolumesRetained, fmt.Sprintf("%s; to choose other volumes, run: kubectl etcd -n %s restore %s "+
			"--from volume/PVC,PVC --apply", why, c.Origin.Namespace, c.Origin.Name))
	}
	sources := c.Recovery.Sources
	for _, s := range sources {
		if s.State == NotRead {
			return takeStep(ReadData{s.Name}, reasons.Restoring, "reading "+s.Name+" (read-only)")
		}
	}
	for _, s := range sources {
		if s.State == Reading {
			return waitFor(reasons.Restoring, "reading "+s.Name+s.Why, progress.RetryDelay)
		}
	}
	if d, ok := stopPreviousMembers(c); ok {
		return d, ok
	}
	for _, s := range sources {
		if s.InUse {
			return waitFor(reasons.Restoring, "waiting until the Pod that uses "+s.Name+" is gone", progress.RetryDelay)
		}
	}
	return noDecision()
}

// stopPreviousMembers stops the orphaned members. That starts an outage, so the new cluster first needs its CAs and a passed startup check.
func stopPreviousMembers(c Cluster) (Decision, bool) {
	previous := c.Restore.PreviousMembers
	if len(previous)+len(c.Restore.OwnerlessPods) == 0 {
		return noDecision()
	}
	for _, precondition := range []func(Cluster) (Decision, bool){awaitTrustedCAs, runStartupCheck, reportStartupCheck} {
		if d, ok := precondition(c); ok {
			return d, ok
		}
	}
	if len(c.Restore.OwnerlessPods) > 0 {
		return stall(reasons.VolumesRetained, fmt.Sprintf("Pods of the previous cluster have no owner; to stop them and continue, run: "+
			"kubectl -n %s delete pod %s", c.Origin.Namespace, strings.Join(c.Restore.OwnerlessPods, " ")))
	}
	return takeStep(StopPreviousMember{previous[0].Name}, reasons.Restoring,
		"stopping "+previous[0].Name+" of the previous cluster; its PVC is retained")
}

// retainedVolumesObstacle returns why a user has to choose again, or "". No volume is skipped: it may have the last writes.
func (c Cluster) retainedVolumesObstacle() string {
	for _, m := range c.Restore.PreviousMembers {
		isChosen := slices.ContainsFunc(c.Recovery.Sources, func(s DataSource) bool { return s.Name == m.Volume })
		if m.Voter && !isChosen {
			return fmt.Sprintf("%s of the previous cluster may still accept writes: add its volume %s, or delete that EtcdMember", m.Name, m.Volume)
		}
	}
	for _, s := range c.Recovery.Sources {
		switch {
		case s.State == Unreadable:
			return s.Name + " cannot be used: " + s.Why
		case s.State == Reading && s.ReadingFor >= readingTimeout:
			return "still reading " + s.Name + s.Why
		}
	}
	return ""
}
