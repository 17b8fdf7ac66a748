// Package defrag decides when a policy creates an EtcdDefrag, and which member an EtcdDefrag defragments next. Package plan selects the
// members, and decides when it is safe to block each one.
package defrag

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Run is the state of an unfinished EtcdDefrag in one reconcile.
type Run struct {
	Ref
	Now        time.Time
	Deadline   time.Time // no member begins after it; zero if there is none
	Rule       space.DefragRule
	Unfinished []Ref       // all unfinished EtcdDefrags of the cluster
	MemberRuns []MemberRun // as recorded; empty until the EtcdDefrag has started

	ClusterName string
	Cluster     *model.Cluster // observed only if MayStart; nil if it does not exist

	// These are read once the EtcdDefrag has started.
	Members       map[string]Progress // the members that are not leaving, by name
	UnreadyReason string              // reason of the cluster's condition Ready, unless that is true
	ReadyMessage  string              // message of that condition if it is true; it may mention a deferred restart
	Activities    model.Activities
}

// Ref identifies an EtcdDefrag. Those of one cluster run in the order of their creation.
type Ref struct {
	Name    string
	Created time.Time
}

// Outcome is the result for one member.
type Outcome string

// The outcomes, with the same values as in package v1alpha2.
const (
	Pending Outcome = "Pending"
	Skipped Outcome = "Skipped"
	Done    Outcome = "Defragmented"
	Failed  Outcome = "Failed"
)

// MemberRun is the entry of one member in the status of an EtcdDefrag.
type MemberRun struct {
	Member  string
	Leader  bool // it was the leader when the EtcdDefrag started
	Outcome Outcome
	Result
}

// Result has the details of a member's defragmentation.
type Result struct {
	Reason, Message       string    // why the database is unchanged
	SizeBefore, SizeAfter int64     // bytes; 0 if unknown
	Finished              time.Time // zero while it is pending
}

// Reclaimed returns how many bytes the defragmentation has freed.
func (r Result) Reclaimed() int64 {
	if r.SizeAfter == 0 {
		return 0
	}
	return max(r.SizeBefore-r.SizeAfter, 0)
}

// Progress is what an EtcdMember records about its part in this EtcdDefrag.
type Progress struct {
	Begun bool
	Result
}

// Decision is the new status of an EtcdDefrag. It is complete with progress.Ready, and has failed with progress.Stalled.
type Decision struct {
	progress.Condition
	MemberRuns []MemberRun
	Request    string // the member to defragment now; empty if there is none
}

// RunRequeue is the time between two reconciles of an EtcdDefrag if no watch reports a change.
const RunRequeue = 10 * time.Second

const noMemberSelected = "nothing to defragment: spec.rule selects no member"

// NothingToReclaim returns the condition of an EtcdDefrag or a policy whose rule selects no member of c.
func NothingToReclaim(c model.Cluster) progress.Condition {
	return progress.Ready.Because(reasons.NothingToReclaim, noMemberSelected+"; "+space.LargestDatabase(c).DefragAdvice())
}

// HasStarted reports whether the members are selected.
func (r Run) HasStarted() bool { return len(r.MemberRuns) > 0 }

// MayStart reports whether the start depends only on the cluster.
func (r Run) MayStart() bool { return !r.HasStarted() && !r.isTooLate() && r.earlierRun() == "" }

func (r Run) isTooLate() bool { return !r.Deadline.IsZero() && r.Now.After(r.Deadline) }

func (r Run) earlierRun() string {
	for _, o := range r.Unfinished {
		if cmp.Or(o.Created.Compare(r.Created), cmp.Compare(o.Name, r.Name)) < 0 {
			return o.Name
		}
	}
	return ""
}

// Next returns the next status of an EtcdDefrag. It waits for earlier ones, selects the members once, and defragments them in order.
func Next(r Run) Decision {
	d := Decision{MemberRuns: r.MemberRuns}
	switch {
	case !r.HasStarted() && r.isTooLate():
		d.Condition = progress.Stalled.Because(reasons.DeadlineExceeded,
			"the defragmentation could not begin within spec.startingDeadlineSeconds")
	case r.earlierRun() != "":
		d.Condition = progress.Waiting.Because(reasons.AwaitingDefrag, "waiting for EtcdDefrag "+r.earlierRun()+" to finish")
	case r.HasStarted():
		return r.advance()
	case r.Cluster == nil:
		d.Condition = progress.Waiting.Because(reasons.ClusterMissing, "there is no EtcdCluster "+r.ClusterName)
	default:
		return r.selectMembers()
	}
	return d
}

// selectMembers lists the members, and decides by the sizes of their databases which of them are defragmented.
func (r Run) selectMembers() Decision {
	targets, condition := space.SelectDefragTargets(*r.Cluster, r.Rule)
	if condition.Reason != "" {
		return Decision{Condition: condition}
	}
	var runs []MemberRun
	for _, m := range targets {
		t := MemberRun{m.Name, m.Leader(), Pending, Result{Message: m.Message, SizeBefore: m.DBSize}}
		switch {
		case m.Skip != "":
			t.Outcome = Skipped
			t.Reason = m.Skip
			t.Finished = r.Now
		case m.Fail != "":
			t.Outcome = Failed
			t.Reason = m.Fail
			t.Finished = r.Now
		}
		runs = append(runs, t)
	}
	condition = summarize(runs)
	if condition.Reason == reasons.NothingToReclaim {
		condition = NothingToReclaim(*r.Cluster)
	}
	return Decision{Condition: condition, MemberRuns: runs}
}

// advance records the outcomes of the finished members, and requests the first member that is still pending.
func (r Run) advance() Decision {
	d := Decision{MemberRuns: slices.Clone(r.MemberRuns)}
	for i, t := range d.MemberRuns {
		d.MemberRuns[i] = r.updated(t)
		if d.MemberRuns[i].Outcome == Pending {
			d.Request = t.Member
			break
		}
	}
	d.Condition = summarize(d.MemberRuns)
	switch {
	case d.Request == "" || r.Members[d.Request].Begun:
	case r.UnreadyReason != "" && r.UnreadyReason != reasons.Defragmenting:
		d.Message += "; the next member waits until the EtcdCluster is ready; its condition Ready has the reason " + r.UnreadyReason
	case r.Activities.SnapshotRunning == model.Yes:
		d.Message += "; the next member waits for EtcdSnapshot " + r.Activities.Snapshot + " to finish"
	case r.ReadyMessage != "":
		d.Message += "; the EtcdCluster reports: " + r.ReadyMessage
	}
	return d
}

func (r Run) updated(t MemberRun) MemberRun {
	switch m, stays := r.Members[t.Member]; {
	case t.Outcome != Pending:
	case !stays:
		t.Outcome = Skipped
		t.Reason = reasons.MemberGone
		t.Finished = r.Now
	case !m.Finished.IsZero() && m.Reason != "":
		t.Outcome = Failed
		t.Result = m.Result
	case !m.Finished.IsZero():
		t.Outcome = Done
		t.Result = m.Result
	case !m.Begun && r.isTooLate():
		t.Outcome = Failed
		t.Reason = reasons.DeadlineExceeded
		t.Finished = r.Now
		t.Message = "the defragmentation of this member could not begin within spec.startingDeadlineSeconds"
	}
	return t
}

func summarize(runs []MemberRun) progress.Condition {
	count := map[Outcome]int{}
	reclaimed := int64(0)
	failure := ""
	for _, t := range runs {
		count[t.Outcome]++
		reclaimed += t.Reclaimed()
		if t.Outcome == Failed {
			failure = t.Member + ": " + t.Message
		}
	}
	summary := fmt.Sprintf("%d of %d members defragmented, which freed %d MiB", count[Done], len(runs), reclaimed>>20)
	switch {
	case count[Pending] > 0:
		return progress.Progressing.Because(reasons.Defragmenting, summary+" so far")
	case failure != "":
		return progress.Stalled.Because(reasons.DefragFailed, summary+"; "+failure)
	case count[Done] > 0:
		return progress.Ready.Because(reasons.Defragmented, summary)
	case slices.ContainsFunc(runs, func(t MemberRun) bool { return t.Reason == reasons.MemberGone }):
		return progress.Ready.Because(reasons.MemberGone, "nothing was defragmented: the members that spec.rule selected have left the cluster")
	}
	return progress.Ready.Because(reasons.NothingToReclaim, noMemberSelected)
}
