package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Check is the result of one preflight check: a condition that has to hold before the minor version of etcd changes.
type Check struct {
	Name    string
	OK      bool
	Later   bool   // it fails now, but is expected to pass later without manual action
	Message string // the result, for messages
}

// DataAgree is the name of the check that the data of all members was compared recently. Another controller compares them.
const DataAgree = "DataAgree"

// MembersHealthy is the name of the preflight check that all members are healthy voters. The comparison before a change of the minor
// version has to include every member, so it comes after this check has passed.
const MembersHealthy = "MembersHealthy"

const startupCheckName = "Rehearsal"

// Reasons why the check DataAgree fails for now. In both cases, the data is compared again.
const (
	// NotCompared: there was no comparison, or only an old one.
	NotCompared = "NotCompared"
	// ComparedUnclear: the last comparison had no clear result.
	ComparedUnclear = "ComparedUnclear"
)

// SnapshotHold is how long the other settings in the spec wait for the snapshot before an upgrade, so that members restart only once.
const SnapshotHold = time.Minute

// MaxQuotaUsage is how full a database may be, in percent of its quota. It should not become full while the members run different versions.
const MaxQuotaUsage = 80

// Preflight returns the results of all checks, in the order in which "kubectl etcd" lists them.
func Preflight(c model.Cluster) []Check {
	v := c.Versions
	return []Check{
		checkMembers(c),
		checkOf("NoAlarm", len(c.Alarms) == 0, "etcd has raised no alarm", fmt.Sprintf("etcd has raised %d alarms", len(c.Alarms))),
		checkVersions(c),
		checkOf("CertificatesValid", v.ShortLived == "", "no certificate expires soon", v.ShortLived),
		{
			Name: DataAgree, OK: v.Compared.Holds, Message: v.Compared.Message,
			Later: v.Compared.Reason == NotCompared || v.Compared.Reason == ComparedUnclear,
		},
		checkOf("DatabaseBelowQuota", v.FullestDB < MaxQuotaUsage, fmt.Sprintf("at most %d %% of the quota is used", v.FullestDB),
			fmt.Sprintf("%d %% of the quota is used, but it must be below %d %%: compact and defragment, or raise options.quotaBackendBytes",
				v.FullestDB, MaxQuotaUsage)),
		checkStartup(c.StartupCheck, v.Wanted),
		checkSnapshot(v.UpgradeSnapshot),
	}
}

func checkOf(name string, ok bool, good, bad string) Check {
	if ok {
		return Check{Name: name, OK: true, Message: good}
	}
	return Check{Name: name, Message: bad}
}

func checkMembers(c model.Cluster) Check {
	healthy := c.Count(func(m model.Member) bool {
		return m.Role == model.Voter && m.Healthy() && m.Ready && !m.Leaving() && !m.ShouldPause
	})
	hasItsSize := c.CountPresent() == c.Want && c.Voters() == c.Want && c.CountLearners() == 0
	ok := c.IsFormed() && c.HasMemberList && hasItsSize && healthy == c.Want
	check := checkOf(MembersHealthy, ok, fmt.Sprintf("%d of %d members are healthy and ready voters", healthy, c.Want),
		fmt.Sprintf("%d of %d members are healthy and ready voters; all must be, and no member may be joining or leaving", healthy, c.Want))
	if check.OK {
		check = checkNodes(c, check)
	}
	check.Later = !check.OK && c.Count(func(m model.Member) bool { return m.LossReason != "" }) == 0 // no failure is known
	return check
}

// checkNodes makes check fail if a member might find no node after its restart. Otherwise it returns check unchanged.
func checkNodes(c model.Cluster, check Check) Check {
	if m, cordoned := c.FirstMember(func(m model.Member) bool { return lifecycle.MightFindNoNode(c, m) }); cordoned {
		check.OK = false
		check.Message = m.Name + " cannot restart: its new Pod might be unschedulable, which would cause an outage" + lifecycle.CordonNote(c)
	}
	return check
}

// checkVersions checks that the previous change of the version is finished.
func checkVersions(c model.Cluster) Check {
	low, _, _ := c.Versions.GivenRange()
	why := unfinishedChange(c.Versions)
	if wanted, ok := etcdversion.Parse(c.Versions.Wanted); ok && patchBefore(c.Versions, wanted) != "" {
		why = fmt.Sprintf("members are updated to etcd %s first: older patch releases cannot be upgraded to %s",
			patchBefore(c.Versions, wanted), wanted.MinorString())
	}
	check := checkOf("OneVersion", why == "",
		fmt.Sprintf("all members run etcd %s, and the cluster version is %s", low, low.MinorString()), why)
	check.Later = why != "" && c.Versions.Enabled != model.Yes
	return check
}

// unfinishedChange returns what is left of the previous change of the version, or an empty string.
func unfinishedChange(v model.Versions) string {
	if v.Enabled == model.Yes && v.Downgrade.Target == "" { // checked first, because such a downgrade also changes the cluster version
		return "a downgrade was enabled in etcd outside the operator: cancel it with etcdctl downgrade cancel"
	}
	low, high, known := v.GivenRange()
	for _, m := range v.Members {
		if m.Runs != m.Given {
			return fmt.Sprintf("%s should run etcd %s, but does not report that version yet", m.Name, m.Given)
		}
	}
	switch {
	case !known || low != high:
		return fmt.Sprintf("members have different versions, from etcd %s to %s", low, high)
	case !etcdversion.IsOfMinor(v.Cluster, low):
		return fmt.Sprintf("the members do not report the cluster version %s yet", low.MinorString())
	case memberNotOnStorage(v, low) != "":
		return fmt.Sprintf("%s does not report the storage version %s yet", memberNotOnStorage(v, low), low.MinorString())
	}
	return ""
}

// checkStartup requires that etcd has started once with the desired version and options, in a separate Pod. This check comes before the
// snapshot, because a change that etcd refuses needs no snapshot.
func checkStartup(r model.StartupCheck, wanted string) Check {
	const name = startupCheckName
	what := fmt.Sprintf("etcd %s with the new configuration", wanted)
	switch {
	case r.Obstacle.Holds:
		return Check{Name: name, Message: r.Obstacle.Message}
	case r.Required && r.Result != model.StartupPassed && r.Message != "":
		return Check{Name: name, Message: r.Message}
	case r.Version != "" && r.Version != wanted: // members keep their version meanwhile
		return Check{Name: name, OK: true, Message: what + " gets its startup check when all other checks pass"}
	case !r.Required:
		return Check{Name: name, OK: true, Message: "no startup check is needed: no setting changes that etcd could reject"}
	case r.Result == model.StartupPassed:
		return Check{Name: name, OK: true, Message: lifecycle.PassedMessage(what, r.Message)}
	}
	return Check{Name: name, Message: what + " gets a startup check first", Later: true}
}

func checkSnapshot(s model.UpgradeSnapshot) Check {
	const name = "Snapshot"
	switch {
	case !s.Wanted:
		return Check{Name: name, OK: true, Message: "skipped: no EtcdSnapshotSchedule or EtcdSnapshot of the cluster has a destination"}
	case s.Taken != "":
		return Check{Name: name, OK: true, Message: s.Taken + " is complete"}
	case s.Taking != "":
		return Check{Name: name, Message: s.Taking + " is being taken" + snapshotProgress(s), Later: true}
	case s.Failed != "":
		return Check{Name: name, Message: s.Failed}
	}
	return Check{Name: name, Message: "a snapshot is taken first", Later: true}
}

// snapshotProgress returns what the snapshot does or waits for, to be appended to a message.
func snapshotProgress(s model.UpgradeSnapshot) string {
	if s.Progress == "" {
		return ""
	}
	return ": " + s.Progress
}

func allOK(checks []Check) bool { return FailingChecks(checks) == "" }

// NeedsManualAction reports whether a check fails that a user has to fix. Members then get the other settings in the spec without the new
// version. A failed startup check does not count: etcd refused the version together with the options, so members must get neither.
func NeedsManualAction(checks []Check) bool {
	return slices.ContainsFunc(checks, func(c Check) bool { return !c.OK && !c.Later && c.Name != startupCheckName })
}

// takesLong reports whether a check that should pass by itself is taking too long. Members then get the other settings in the spec without
// the new version, because the check may need these settings to pass.
func takesLong(c model.Cluster) bool {
	snapshot := c.Versions.UpgradeSnapshot
	return (snapshot.Taken == "" && snapshot.TakingFor >= SnapshotHold) || c.Versions.Compared.Reason == ComparedUnclear ||
		c.Count(func(m model.Member) bool { return !m.Leaving() && lifecycle.IsUnreadyTooLong(c, m) }) > 0
}

// RunPreflight prepares a change of the minor version: it reports failing checks, takes the snapshot, and begins a downgrade. It
// comes late among the rules, after everything that has to be finished first.
func RunPreflight(c model.Cluster) (model.Decision, bool) {
	r := ChooseRolloutTarget(c)
	v := c.Versions
	if !r.Pending || r.Kind == etcdversion.SameMinor || r.First != "" || v.Downgrade.Target != "" {
		return model.NoDecision()
	}
	checks := Preflight(c)
	last := len(checks) - 1
	conditions := checks[:last-1]
	startup := checks[last-1]
	snapshot := checks[last]
	if FailingChecks(conditions) != "" {
		return model.WaitFor(reasons.PreflightFailed, fmt.Sprintf("cannot change etcd to %s yet: %s", v.Wanted, FailingChecks(checks[:last])),
			progress.RetryDelay)
	}
	switch {
	case !startup.OK: // other rules take care of the startup check
		return model.NoDecision()
	case !snapshot.OK:
		return takeUpgradeSnapshot(v)
	}
	if wanted, _ := etcdversion.Parse(v.Wanted); r.Kind == etcdversion.Downgrade && !etcdversion.IsOfMinor(v.LastCommon, wanted) {
		return model.TakeStep(model.RecordDowngrade{Downgrade: model.Downgrade{Target: wanted.MinorString(), Phase: model.Enabling}},
			reasons.EnablingDowngrade,
			fmt.Sprintf("starting the downgrade to etcd %s", v.Wanted))
	}
	return model.NoDecision()
}

// takeUpgradeSnapshot takes the snapshot before the change, or waits for it.
func takeUpgradeSnapshot(v model.Versions) (model.Decision, bool) {
	switch s := v.UpgradeSnapshot; {
	case s.Taking != "":
		return model.WaitFor(reasons.AwaitingSnapshot,
			fmt.Sprintf("waiting for the snapshot %s before etcd changes to %s%s", s.Taking, v.Wanted, snapshotProgress(s)), progress.RetryDelay)
	case s.Failed != "":
		return model.WaitFor(reasons.SnapshotFailed, fmt.Sprintf("cannot change etcd to %s without a snapshot: %s", v.Wanted, s.Failed),
			progress.RepairDelay)
	}
	return model.TakeStep(model.TakeSnapshotNow{}, reasons.TakingSnapshot,
		fmt.Sprintf("taking a snapshot before etcd changes to %s", v.Wanted))
}

// FailingChecks returns the names and messages of the checks that fail, or an empty string.
func FailingChecks(checks []Check) string {
	var failing []string
	for _, check := range checks {
		if !check.OK {
			failing = append(failing, check.Name+": "+check.Message)
		}
	}
	return strings.Join(failing, "; ")
}

// Checks returns the checks that have to pass until members get the minor version that the spec asks for.
func Checks(c model.Cluster) []Check {
	if c.Versions.Withheld.Version != "" || !ChooseRolloutTarget(c).Pending {
		return nil
	}
	return Preflight(c)
}

// Ready reports whether members may get the minor version that the spec asks for. It has no reason if they have it.
func Ready(c model.Cluster) model.Condition {
	target := ChooseRolloutTarget(c)
	v := c.Versions
	failing := FailingChecks(Checks(c))
	switch {
	case v.Withheld.Version != "":
		return model.Condition{Reason: reasons.DowngradeNotAllowed, Message: explainWithheld(c)}
	case target.Refusal != "":
		return model.Condition{Reason: reasons.VersionRefused, Message: target.Refusal}
	case v.Downgrade.Target != "":
		return model.Condition{
			Holds: true, Reason: reasons.Downgrading, Message: fmt.Sprintf("the downgrade to etcd %s is in progress", v.Downgrade.Target),
		}
	case failing != "":
		return model.Condition{Reason: reasons.PreflightFailed, Message: failing}
	case target.Pending:
		return model.Condition{Holds: true, Reason: reasons.Ready, Message: "all checks pass"}
	case target.Kind != etcdversion.SameMinor:
		return model.Condition{Holds: true, Reason: reasons.Changing, Message: fmt.Sprintf("members are changing to etcd %s", v.Wanted)}
	}
	return model.Condition{}
}
