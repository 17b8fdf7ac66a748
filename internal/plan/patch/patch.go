// Package patch decides when a cluster with updateStrategy.patches gets a newer patch of etcd, and when it gives that patch up.
// It only chooses the version. The usual rollout applies it.
package patch

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// startWindow is how long after its time a run may choose a patch.
	startWindow = time.Hour
	// queueTimeout is how long a chosen patch may take to reach the first member. A large fleet queues for hours.
	queueTimeout = 6 * time.Hour
	// deferral is how long a rollback keeps other clusters from a patch.
	deferral = 24 * time.Hour
	// trialTimeout is how long one cluster may be the only one that tries a patch.
	trialTimeout = 15 * time.Minute
	// overdueTimeout is how long an overdue run waits for the trials of other clusters.
	overdueTimeout = 30 * time.Minute
)

// Record is status.patches. The API describes its fields.
type Record struct {
	Version, SpecVersion string
	NextRun              time.Time
	Target               string
	StartedAt            time.Time
	Failed               string
	RolledBackAt         time.Time
	DeferredUntil        time.Time
	Overdue              bool
	Message              string
}

// Cluster is the input of Next.
type Cluster struct {
	Record
	Now time.Time

	Enabled  bool
	RunAfter func(time.Time) time.Time // the schedule; nil if there is no valid one
	Invalid  string                    // why the schedule is invalid

	Spec    string // spec.version as stored; may be empty
	Desired string // the version that members should get
	Current string // the version of the last known good template
	Newest  string // the newest patch of Current; Current if the user skips that patch

	Obstacle string // why the cluster cannot begin a rollout; empty if it is healthy and idle
	HasBegun bool   // a member has Target

	Failure       string // why the rollout or its startup check has failed
	MemberFailed  bool   // a member was stopped for that failure, and only its version had changed
	IsRollingBack bool   // the recorded failure keeps the desired configuration from the members

	Fleet Fleet
}

// Fleet is the experience of other clusters with Newest, or with Target if there is one.
type Fleet struct {
	Proven       bool      // a cluster runs it
	TriedAt      time.Time // start of the latest unfinished rollout
	RolledBackAt time.Time // latest rollback
}

// Decision is the next record. If Reason is set, its Message is also an Event.
type Decision struct {
	Record
	Reason string
}

// NeedsFleet reports whether Next may read Fleet. It is false for an idle cluster.
func (c *Cluster) NeedsFleet() bool {
	if c.Target != "" {
		return !c.HasBegun
	}
	return c.isDue() && c.Newest != c.Current
}

// isDue reports whether the recorded run has come, and is still in the schedule.
func (c *Cluster) isDue() bool {
	hasCome := !c.NextRun.IsZero() && !c.Now.Before(c.NextRun)
	return hasCome && c.RunAfter != nil && c.RunAfter(c.NextRun.Add(-time.Second)).Equal(c.NextRun)
}

// Next returns the next record of a cluster.
func Next(c Cluster) Decision {
	c.followVersions()
	switch {
	case c.Target != "":
		return c.followRollout()
	case !c.Enabled && c.Version != "" && c.Version == c.Current:
		return Decision{Version: c.Version, SpecVersion: c.SpecVersion}
	case !c.Enabled:
		return Decision{}
	case c.RunAfter == nil:
		c.NextRun = time.Time{}
		return c.reportf(reasons.PatchSkipped, "no patches are applied: %s", c.Invalid)
	case c.isDue():
		return c.run()
	case c.NextRun.IsZero():
		c.Message = ""
	}
	c.NextRun = c.RunAfter(c.Now)
	return Decision{Record: c.Record}
}

// followVersions updates the record after changes of the version that no run has made.
func (c *Cluster) followVersions() {
	if !c.Enabled {
		return
	}
	c.SpecVersion = c.Spec
	current, known := etcdversion.Parse(c.Current)
	if etcdversion.IsNewerPatch(c.Current, c.Spec) || etcdversion.IsOfMinor(c.Version, current) {
		c.Version = c.Current
	}
	if known && c.Failed != "" && !etcdversion.IsNewerPatch(c.Failed, c.Current) {
		c.Failed = ""
		c.RolledBackAt = time.Time{}
		c.Message = ""
	}
}

// run starts, delays or skips a run that is due.
func (c *Cluster) run() Decision {
	due := c.NextRun
	late := c.Now.Sub(due)
	c.NextRun = c.RunAfter(c.Now)
	switch {
	case c.Newest == c.Current:
		c.forgetDelays()
		if c.Failed == "" {
			c.Message = ""
		}
		return Decision{Record: c.Record}
	case c.wasRolledBack(c.Newest):
		return Decision{Record: c.Record}
	case c.isDeferred():
		return c.deferPatch(c.Newest)
	}
	obstacle := c.Obstacle
	if obstacle == "" && c.awaitsTrial(late) {
		obstacle = "another cluster tries this patch first"
	}
	switch {
	case late >= startWindow:
		c.Overdue = c.Overdue || c.Obstacle == ""
		return c.reportf(reasons.PatchSkipped, "etcd %s waits for the next run: the run of %s did not start within an hour%s",
			c.Newest, due.UTC().Format(time.RFC3339), because(obstacle))
	case obstacle != "":
		c.NextRun = due
		return c.reportf("", "etcd %s is due, but %s", c.Newest, obstacle)
	}
	c.Target = c.Newest
	c.StartedAt = c.Now
	return c.reportf(reasons.PatchStarted, "updating etcd from %s to %s", c.Current, c.Target)
}

func because(obstacle string) string {
	if obstacle == "" {
		return ""
	}
	return ", because " + obstacle
}

// awaitsTrial reports whether another cluster is the first to try the patch. A tenant's endless trials cost the others only one run.
func (c *Cluster) awaitsTrial(late time.Duration) bool {
	if c.Fleet.Proven || (c.Overdue && late >= overdueTimeout) {
		return false
	}
	return c.Now.Sub(c.Fleet.TriedAt).Abs() < trialTimeout
}

// isDeferred reports whether a rollback in another cluster keeps the patch from this one. Further rollbacks do not extend the time,
// not even those of newer patches: a tenant could cause them at will.
func (c *Cluster) isDeferred() bool {
	isRecent := c.Now.Sub(c.Fleet.RolledBackAt).Abs() < deferral
	return isRecent && (c.DeferredUntil.IsZero() || c.Now.Before(c.DeferredUntil))
}

func (c *Cluster) deferPatch(version string) Decision {
	if c.DeferredUntil.IsZero() {
		c.DeferredUntil = c.Fleet.RolledBackAt.Add(deferral)
	}
	return c.reportf(reasons.PatchSkipped, "etcd %s was rolled back in another cluster, so it is deferred to the first run after %s",
		version, c.DeferredUntil.UTC().Format(time.RFC3339))
}

// followRollout drops the target when it is reached or has failed, or when it should no longer begin.
func (c *Cluster) followRollout() Decision {
	switch {
	case c.Current == c.Target:
		c.Version = c.dropTarget()
		c.forgetDelays()
		return c.reportf(reasons.Patched, "all members were updated to etcd %s", c.Version)
	case c.wasRolledBack(c.Target):
		if !c.HasBegun || !c.IsRollingBack {
			c.dropTarget()
		}
	case c.Failure != "" && c.Desired == c.Target:
		return c.fail()
	case c.HasBegun: // a rollout that has begun is finished
	case !c.Enabled, c.Desired != c.Target, etcdversion.IsOlder(c.Newest, c.Target):
		return c.reportf("", "the update to etcd %s was cancelled: the EtcdCluster or the list of images has changed", c.dropTarget())
	case c.isDeferred():
		return c.deferPatch(c.dropTarget())
	case c.Now.Sub(c.StartedAt) >= queueTimeout:
		return c.reportf(reasons.PatchSkipped, "etcd %s waits for the next run: its rollout did not begin within six hours", c.dropTarget())
	}
	return Decision{Record: c.Record}
}

// fail records a failure. After that of a member, the target stays until the planner has rolled back.
func (c *Cluster) fail() Decision {
	switch {
	case c.MemberFailed:
		c.Failed = c.Target
		c.RolledBackAt = c.Now
		c.forgetDelays()
		return c.reportf(reasons.PatchFailed, "etcd %s was rolled back, and is not retried: %s", c.Failed, c.Failure)
	case c.HasBegun && !c.IsRollingBack: // the startup check is that of a later change
		return Decision{Record: c.Record}
	}
	c.Failed = c.dropTarget()
	c.RolledBackAt = time.Time{}
	return c.reportf(reasons.PatchFailed, "etcd %s could not be started, and is retried at the next run: %s", c.Failed, c.Failure)
}

func (r *Record) wasRolledBack(version string) bool {
	return r.Failed == version && !r.RolledBackAt.IsZero()
}

func (r *Record) dropTarget() (dropped string) {
	dropped = r.Target
	r.Target = ""
	r.StartedAt = time.Time{}
	return dropped
}

func (r *Record) forgetDelays() {
	r.DeferredUntil = time.Time{}
	r.Overdue = false
}

// reportf sets the message. A repeated one is no Event.
func (r *Record) reportf(reason, format string, args ...any) Decision {
	d := Decision{Record: *r}
	d.Message = fmt.Sprintf(format, args...)
	if d.Message != r.Message {
		d.Reason = reason
	}
	return d
}
