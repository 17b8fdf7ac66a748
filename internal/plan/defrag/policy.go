package defrag

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Policy is the state of an EtcdDefragPolicy in one reconcile.
type Policy struct {
	Now, Created time.Time
	LastRun      time.Time                       // scheduled time of the last EtcdDefrag; zero if there was none
	Next         func(after time.Time) time.Time // next scheduled time; nil if there is no schedule
	Window       time.Duration                   // how long after a scheduled time an EtcdDefrag may be created
	LastFailed   bool                            // the last EtcdDefrag has failed
	Suspended    bool
	Unfinished   string // the name of an EtcdDefrag that has not finished
	MayOverlap   bool   // with a schedule, the next EtcdDefrag may be created before that one has finished
}

const (
	// minInterval is the time between two EtcdDefrags of a policy without a schedule.
	minInterval = time.Hour
	// RetryAfterFailure replaces minInterval after a failure. The next EtcdDefrag may fail in the same way, and each attempt blocks a member.
	RetryAfterFailure = 24 * time.Hour
	// PolicyRequeue is how often a policy checks the database sizes.
	PolicyRequeue = 5 * time.Minute
)

// OpenWindow returns the scheduled time whose EtcdDefrag may be created now, or zero if there is none. Without a schedule, it returns the
// present time once the last EtcdDefrag is old enough.
func (p Policy) OpenWindow() time.Time {
	last := p.LastRun
	if last.After(p.Now.Add(progress.ClockSkew)) { // the clock was set back
		last = time.Time{}
	}
	if p.Next == nil {
		interval := minInterval
		if p.LastFailed {
			interval = RetryAfterFailure
		}
		if p.Now.Sub(last) < interval {
			return time.Time{}
		}
		return p.Now
	}
	from := p.Now.Add(-p.Window)
	for _, t := range []time.Time{last, p.Created} {
		if t.After(from) {
			from = t
		}
	}
	due, _, _ := progress.LastRun(p.Next, from, p.Now)
	return due
}

// WhyNotNow returns why no EtcdDefrag is created now, whatever the databases look like, or false if one may be created. due is the result
// of OpenWindow.
func (p Policy) WhyNotNow(due time.Time) (progress.Condition, bool) {
	switch {
	case p.Suspended:
		return progress.Ready.Because(reasons.Suspended, "spec.suspend is true"), true
	case p.Unfinished != "" && (p.Next == nil || !p.MayOverlap):
		return progress.Ready.Because(reasons.Defragmenting, "waiting until EtcdDefrag "+p.Unfinished+" has finished"), true
	case due.IsZero() && p.Next == nil:
		return progress.Ready.Because(reasons.OutsideWindow, "the last EtcdDefrag is too recent: without a schedule, the policy waits an hour "+
			"for the next one, or a day after a failure"), true
	case due.IsZero():
		return progress.Ready.Because(reasons.OutsideWindow, "waiting for the next scheduled time"), true
	}
	return progress.Condition{}, false
}

// UntilNextWindow returns how long to wait before OpenWindow may have another result, or 0 to wait for a change of the policy.
func (p Policy) UntilNextWindow() time.Duration {
	switch {
	case p.Suspended:
		return 0
	case p.Next == nil:
		return PolicyRequeue
	}
	next := p.Next(p.Now)
	if next.IsZero() {
		return progress.IdleDelay
	}
	return min(next.Sub(p.Now), PolicyRequeue)
}

// Lifetime returns how long a finished EtcdDefrag with this TTL is kept. A failed EtcdDefrag is its policy's only record of the failure,
// so it is kept longer: otherwise the policy would retry too soon.
func Lifetime(ttl time.Duration, failedForPolicy bool) time.Duration {
	if failedForPolicy {
		return max(ttl, RetryAfterFailure)
	}
	return ttl
}
