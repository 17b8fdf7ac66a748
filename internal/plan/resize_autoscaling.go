package plan

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

type (
	// TakeRecommendation records in status the requests that members get instead of the requests in the spec.
	TakeRecommendation struct {
		Requests     Amounts
		ScalesLimits bool
		Method       ResizeMethod
	}
	// WithdrawRecommendation puts the previous requests back.
	WithdrawRecommendation struct{ Why string }
)

// Amounts are CPU in millicores and memory in bytes. 0 means none.
type Amounts [2]int64

// The indexes of Amounts.
const (
	CPU = iota
	Memory
)

// Autoscaler is what a VerticalPodAutoscaler recommends and allows for the etcd container.
type Autoscaler struct {
	Name         string
	Method       ResizeMethod // empty if it asks for no change
	Target       Amounts      // only the resources that it controls
	UpperBound   Amounts      // more than this is wasted; high while the autoscaler has little history
	Min, Max     Amounts
	ScalesLimits bool
	Requirements []ChangeRequirement // all must be met before a running Pod changes
	Age          time.Duration

	LeastAdmitted, MostAdmitted Amounts // the requests that LimitRanges allow
}

// ChangeRequirement is met if one of the resources changes in its direction.
type ChangeRequirement struct {
	Resources []int
	Higher    bool
}

// Autoscaling is the state of spec.verticalAutoscaling.
type Autoscaling struct {
	Autoscaler
	Requests   Amounts // the requests that members get now
	Taken      Amounts // those requests that come from recommendations
	Limits     Amounts // of the spec
	DataMemory int64   // size of the in-memory volume, if any

	SinceChange  time.Duration // since a recommendation was taken or withdrawn; the age of the autoscaler if none was
	NewPolicy    bool          // the autoscaler's spec has changed since the last recommendation was taken, or none was taken yet
	Untried      bool          // not all members have run with the last recommendation yet
	AfterFailure bool          // the rollout had already failed before the last recommendation was taken
	Failures     int           // consecutive withdrawn recommendations; 0 if the last one was kept
}

const (
	// minChangePercent and slowLowerInterval are the defaults of the autoscaler's own updater.
	minChangePercent  = 10
	slowLowerInterval = 12 * time.Hour
	lowerInterval     = time.Hour
	raiseInterval     = 10 * time.Minute
	// memoryRetry is how long a member that is out of memory waits after a withdrawal.
	memoryRetry = time.Minute
	// baseMemory is for etcd without data. The database counts twice, because a defragmentation and a received snapshot are second copies.
	baseMemory = 128 << 20
)

// AutomaticMethod limits the method that an autoscaler allows to what the cluster allows.
func AutomaticMethod(allowed ResizeMethod, members int, onDelete bool) ResizeMethod {
	switch {
	case onDelete:
		return WithNextPod
	case allowed == InPlaceOrRestart && members <= 2:
		return InPlaceOnly
	}
	return allowed
}

// withdrawRecommendation reverts a recommendation that cannot be applied. Otherwise it would also make every later spec change fail.
func withdrawRecommendation(c Cluster) (Decision, bool) {
	if c.Autoscaling == nil || !c.Autoscaling.Untried {
		return noDecision()
	}
	var why string
	if !c.Autoscaling.AfterFailure {
		why = c.Rollout.FailureMessage
	}
	if m, ok := c.firstMember(func(m Member) bool { return m.Resize.Phase == ResizeDeferred && m.Resize.Why != "" }); ok {
		why = fmt.Sprintf("%s would have to restart: %s", m.Name, m.Resize.Why)
	}
	if why == "" {
		return noDecision()
	}
	return takeStep(WithdrawRecommendation{why}, reasons.RecommendationWithdrawn,
		"autoscaler recommendation withdrawn; members keep their previous resources: "+why)
}

// takeRecommendation applies the autoscaler's recommendation while no other change is in progress. If a member is out of memory, it does
// not wait.
func takeRecommendation(c Cluster) (Decision, bool) {
	a := c.Autoscaling
	if a == nil || a.Method == "" || !isFreeToAutoscale(c) {
		return noDecision()
	}
	step := TakeRecommendation{a.Taken, a.ScalesLimits, a.Method}
	after := a.Requests
	for i := range after {
		if to := c.recommended(i); c.isChangeDue(i, to) {
			step.Requests[i] = to
			after[i] = to
		}
	}
	isUnchanged := after == a.Requests
	updatesPolicy := a.NewPolicy && a.Taken != Amounts{}
	if (isUnchanged && !updatesPolicy) || !c.allowsRequests(after) {
		return noDecision()
	}
	return takeStep(step, reasons.Autoscaling,
		fmt.Sprintf("applying the recommendation of VerticalPodAutoscaler %s: members request %dm CPU and %d MiB of memory",
			a.Name, after[CPU], after[Memory]>>20))
}

func isFreeToAutoscale(c Cluster) bool {
	if c.count(c.mightLackMemory) > 0 {
		return true
	}
	changing := c.count(func(m Member) bool { return !m.HasRequested || m.PodOutdated }) > 0
	held := c.count(func(m Member) bool { return m.Resize.Phase == ResizeDeferred }) > 0
	return c.IsWhole() && !c.Recovery.isActive() && !changing && c.Rollout.HasRecord && (!c.Rollout.IsUntested || held)
}

func (c Cluster) neededMemory() int64 { return baseMemory + 2*c.DBSize + c.Autoscaling.DataMemory }

// leastMemory is the request below which memory is not lowered. A lower limit can kill etcd, which small clusters cannot afford.
func (c Cluster) leastMemory() int64 {
	a := c.Autoscaling
	if c.Want <= 2 && a.ScalesLimits && a.Limits[Memory] > 0 {
		return a.Requests[Memory]
	}
	return min(a.Requests[Memory], wholeMiB(c.neededMemory()))
}

func wholeMiB(bytes int64) int64 { return (bytes + 1<<20 - 1) >> 20 << 20 }

// bounded applies the resource policy. The recommender does that too, but only some time after the policy has changed.
func (a *Autoscaling) bounded(i int, amount int64) int64 {
	return a.withinLimit(i, min(max(amount, a.Min[i]), cmp.Or(a.Max[i], math.MaxInt64)))
}

// admitted applies the LimitRanges. They outrank all other bounds, because Kubernetes would refuse the Pod.
func (a *Autoscaling) admitted(i int, amount int64) int64 {
	return min(max(amount, a.LeastAdmitted[i]), cmp.Or(a.MostAdmitted[i], math.MaxInt64))
}

func (a *Autoscaling) withinLimit(i int, amount int64) int64 {
	if a.ScalesLimits || a.Limits[i] == 0 {
		return amount
	}
	return min(amount, a.Limits[i])
}

// recommended returns the request that members should have for resource i.
func (c Cluster) recommended(i int) int64 {
	switch a := c.Autoscaling; {
	case a.Target[i] == 0:
		return a.Requests[i]
	case i == Memory:
		return a.admitted(i, max(a.bounded(i, wholeMiB(max(a.Target[i], c.neededMemory()))), c.leastMemory()))
	default:
		return a.admitted(i, a.bounded(i, a.Target[i]))
	}
}

// hasWaited reports whether the last change is long enough ago. Each failure doubles the wait, from 1 to 32 hours.
func (a *Autoscaling) hasWaited(interval time.Duration) bool {
	if a.Failures > 0 {
		interval = time.Hour << min(a.Failures-1, 5)
	}
	return a.NewPolicy || a.SinceChange >= interval
}

// isChangeDue keeps requests from flapping: it ignores small changes, raises soon, and lowers late.
func (c Cluster) isChangeDue(i int, to int64) bool {
	a := c.Autoscaling
	switch from := a.Requests[i]; {
	case c.count(c.mightLackMemory) > 0:
		return i == Memory && to > from && (a.Failures == 0 || a.SinceChange >= memoryRetry)
	case to == from, max(to-from, from-to)*100 < from*minChangePercent && a.bounded(i, from) == from:
		return false
	case to > from:
		return a.hasWaited(raiseInterval)
	default:
		return a.hasWaited(lowerInterval) && (from > a.bounded(i, a.UpperBound[i]) || a.SinceChange >= slowLowerInterval)
	}
}

// allowsRequests checks the autoscaler's requirements, and that a return to the limit of the spec leaves the database enough memory.
func (c Cluster) allowsRequests(after Amounts) bool {
	a := c.Autoscaling
	isUnmet := func(r ChangeRequirement) bool {
		return !slices.ContainsFunc(r.Resources, func(i int) bool { return after[i] != a.Requests[i] && r.Higher == (after[i] > a.Requests[i]) })
	}
	return a.withinLimit(Memory, after[Memory]) >= c.leastMemory() &&
		(a.Method == WithNextPod || after == a.Requests || !slices.ContainsFunc(a.Requirements, isUnmet))
}
