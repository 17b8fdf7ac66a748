package bootstrap

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Source is the EtcdSnapshot that a cluster starts from.
type Source struct {
	Name               string
	Found              bool
	Failed             bool
	Leaving            bool   // it has a deletionTimestamp
	Complete           bool   // it is complete, and its status describes its content
	Message            string // message of its condition Ready
	EtcdVersion        string // version of etcd that it was taken from; empty if unknown
	SizeBytes          int64  // size of its database; 0 if unknown
	VerificationFailed bool   // its verification found that the stored data differs from the data that was saved
	Finding            string // result of the verification
	OutOfReach         string // why the store cannot give it back; empty if it can, as far as is known
}

// Usable decides whether a cluster with this version of etcd, and this quota in bytes, can start from the snapshot. Unknown properties are
// no obstacle: they are checked later, when the snapshot is read for the restore.
func (s Source) Usable(etcdVersion string, quota int64) model.Restore {
	obstacle := func(reason, format string, args ...any) model.Restore {
		return model.Restore{Wanted: true, Reason: reason, Obstacle: fmt.Sprintf(format, args...)}
	}
	details := s.Message
	if details != "" {
		details = ": " + details
	}
	switch {
	case !s.Found:
		return obstacle(reasons.Restoring, "waiting for EtcdSnapshot %s (spec.bootstrap.restore.snapshotRef), which does not exist", s.Name)
	case s.Failed:
		return obstacle(reasons.RestoreFailed, "EtcdSnapshot %s has failed and contains no data%s", s.Name, details)
	case s.Leaving:
		return obstacle(reasons.Restoring, "EtcdSnapshot %s is being deleted: waiting for a new one with that name", s.Name)
	case !s.Complete:
		return obstacle(reasons.Restoring, "waiting until EtcdSnapshot %s is complete%s", s.Name, details)
	case model.IsNewerMinor(s.EtcdVersion, etcdVersion):
		return obstacle(reasons.SnapshotTooNew,
			"EtcdSnapshot %s was taken from etcd %s, and etcd %s cannot read it: set spec.version to %s or newer",
			s.Name, s.EtcdVersion, etcdVersion, s.EtcdVersion)
	case !model.FitsQuota(s.SizeBytes, quota):
		return obstacle(reasons.QuotaBelowDatabase, "EtcdSnapshot %s contains a database of %d MiB, but members would have a quota of %d MiB: "+
			"set options.quotaBackendBytes to at least %d, and storage.size to more than that",
			s.Name, s.SizeBytes>>20, quota>>20, model.LeastQuotaFor(s.SizeBytes))
	case s.VerificationFailed:
		return obstacle(reasons.RestoreFailed, "EtcdSnapshot %s failed verification: %s; to use it anyway, delete this EtcdCluster, "+
			"and create it again with the location of the snapshot in spec.bootstrap.restore.source", s.Name, s.Finding)
	}
	return model.Restore{Wanted: true}
}

// RecoveryObstacle returns why an existing cluster cannot be recovered from the snapshot, or an empty string. A recovery does not wait for
// a snapshot, and never advises deleting the cluster.
func (s Source) RecoveryObstacle(etcdVersion string, quota int64) string {
	switch {
	case !s.Found:
		return "EtcdSnapshot " + s.Name + " does not exist"
	case s.Leaving:
		return "EtcdSnapshot " + s.Name + " is being deleted"
	case !s.Complete && !s.Failed:
		return "EtcdSnapshot " + s.Name + " is not complete yet"
	case s.OutOfReach != "":
		return s.OutOfReach
	case s.VerificationFailed:
		return fmt.Sprintf("EtcdSnapshot %s failed verification: %s; to use it anyway, specify its location instead of its name", s.Name,
			s.Finding)
	}
	return s.Usable(etcdVersion, quota).Obstacle
}

// CheckRestoreSource blocks a new cluster until its snapshot is usable. It comes before any object is created, so that an unusable
// snapshot leaves nothing behind.
func CheckRestoreSource(c model.Cluster) (model.Decision, bool) {
	paused := c.Want == 0 && len(c.InitialMembers) == 0
	switch {
	case c.IsFormed(), !c.Restore.Wanted, c.Restore.Obstacle == "", len(c.Members) > 0, paused:
		return model.NoDecision()
	case c.Restore.Reason == reasons.Restoring:
		return model.WaitFor(reasons.Restoring, c.Restore.Obstacle, progress.RepairDelay)
	}
	return model.Stall(c.Restore.Reason, c.Restore.Obstacle)
}

// awaitRestore waits for the member that starts from the snapshot. The operator never restarts the restore, because only the volume shows
// how far it got.
func awaitRestore(c model.Cluster) (model.Decision, bool) {
	if c.Standby.Wanted {
		return awaitPromotion(c)
	}
	if d, ok := updateStandby(c); ok {
		return d, ok
	}
	message := fmt.Sprintf("waiting until %s has started from %s%s%s", model.MemberNames(c.Members), cmp.Or(c.Restore.Name, "the snapshot"),
		model.MemberProblems(c.Members)+lifecycle.RetainedQuotaAdvice(c), immutableSettingsNote(c))
	is := func(reason string) bool {
		return c.Count(func(m model.Member) bool { return m.LossReason == reason }) > 0
	}
	switch {
	case c.IsAccessDenied() && c.Count(model.Member.DistrustsOperator) == 0:
		return model.WaitFor(reasons.AuthRequiredNotConfigured, snapshotAuthMessage(c.Origin), progress.RepairDelay)
	case is(reasons.SnapshotTooNew):
		return model.Stall(reasons.SnapshotTooNew, message)
	case c.Recovery.HasStopped():
		return model.WaitFor(reasons.Recovering, message, model.EtcdDelay)
	case c.Count(func(m model.Member) bool { return m.DataLost() }) > 0:
		return model.Stall(reasons.RestoreFailed, message+"; the snapshot is unchanged: delete this EtcdCluster, and create it again")
	case is(reasons.RestoreFailed):
		return model.WaitFor(reasons.RestoreFailed, message, progress.RepairDelay)
	case c.IsOverdue():
		return model.WaitFor(reasons.BootstrapFailed, message, progress.RetryDelay)
	}
	return model.WaitFor(reasons.Restoring, message, model.EtcdDelay)
}

func snapshotAuthMessage(o model.PreviousClusterSigns) string {
	return fmt.Sprintf("the snapshot has authentication enabled, and etcd rejects the operator: require client certificates in "+
		"spec.tls.client, or set both spec.tls.client and spec.auth.rootCredentialsSecretRef, "+
		"with the password that root had when the snapshot was taken; "+
		`if spec.tls.client is unset, run: kubectl -n %s patch etcdcluster %s --type=merge -p '{"spec":{"tls":{"client":{"auto":{}}}}}'`,
		o.Namespace, o.Name)
}

// ExtraRestoreTime returns how much longer than usual a restore may take: 15 minutes for each GiB by which the quota is above the default.
// If the database does not fit into memory, etcdutl and etcd together read it from disk eight times, page by page. Its size is unknown, so
// the quota serves as an upper bound.
func ExtraRestoreTime(extraQuota int64) time.Duration {
	const bytesPerMinute = 1 << 30 / 15
	const most = 23 * 60 // a request is valid for a day at most
	return time.Duration(min(max(extraQuota/bytesPerMinute, 0), most)) * time.Minute
}
