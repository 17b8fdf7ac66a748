package lifecycle

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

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
func AutomaticMethod(allowed model.ResizeMethod, members int, onDelete bool) model.ResizeMethod {
	switch {
	case onDelete:
		return model.WithNextPod
	case allowed == model.InPlaceOrRestart && members <= 2:
		return model.InPlaceOnly
	}
	return allowed
}

// WithdrawRecommendation reverts a recommendation that cannot be applied. Otherwise it would also make every later spec change fail.
func WithdrawRecommendation(c model.Cluster) (model.Decision, bool) {
	if c.Autoscaling == nil || !c.Autoscaling.Untried {
		return model.NoDecision()
	}
	var why string
	if !c.Autoscaling.AfterFailure {
		why = c.Rollout.FailureMessage
	}
	if m, ok := c.FirstMember(func(m model.Member) bool { return m.Resize.Phase == model.ResizeDeferred && m.Resize.Why != "" }); ok {
		why = fmt.Sprintf("%s would have to restart: %s", m.Name, m.Resize.Why)
	}
	if why == "" {
		return model.NoDecision()
	}
	return model.TakeStep(model.WithdrawRecommendation{Why: why}, reasons.RecommendationWithdrawn,
		"autoscaler recommendation withdrawn; members keep their previous resources: "+why)
}

// TakeRecommendation applies the autoscaler's recommendation while no other change is in progress. If a member is out of memory, it does
// not wait.
func TakeRecommendation(c model.Cluster) (model.Decision, bool) {
	a := c.Autoscaling
	if a == nil || a.Method == "" || !isFreeToAutoscale(c) {
		return model.NoDecision()
	}
	step := model.TakeRecommendation{Requests: a.Taken, ScalesLimits: a.ScalesLimits, Method: a.Method}
	after := a.Requests
	for i := range after {
		if to := recommendedRequest(c, i); isChangeDue(c, i, to) {
			step.Requests[i] = to
			after[i] = to
		}
	}
	isUnchanged := after == a.Requests
	updatesPolicy := a.NewPolicy && a.Taken != model.Amounts{}
	if (isUnchanged && !updatesPolicy) || !allowsRequests(c, after) {
		return model.NoDecision()
	}
	return model.TakeStep(step, reasons.Autoscaling,
		fmt.Sprintf("applying the recommendation of VerticalPodAutoscaler %s: members request %dm CPU and %d MiB of memory",
			a.Name, after[model.CPU], after[model.Memory]>>20))
}

func isFreeToAutoscale(c model.Cluster) bool {
	if c.Count(c.MightLackMemory) > 0 {
		return true
	}
	changing := c.Count(func(m model.Member) bool { return !m.HasRequested || m.PodOutdated }) > 0
	held := c.Count(func(m model.Member) bool { return m.Resize.Phase == model.ResizeDeferred }) > 0
	return c.IsWhole() && !c.Recovery.IsActive() && !changing && c.Rollout.HasRecord && (!c.Rollout.IsUntested || held)
}

func neededMemory(c model.Cluster) int64 { return baseMemory + 2*c.DBSize + c.Autoscaling.DataMemory }

// leastMemory is the request below which memory is not lowered. A lower limit can kill etcd, which small clusters cannot afford.
func leastMemory(c model.Cluster) int64 {
	a := c.Autoscaling
	if c.Want <= 2 && a.ScalesLimits && a.Limits[model.Memory] > 0 {
		return a.Requests[model.Memory]
	}
	return min(a.Requests[model.Memory], wholeMiB(neededMemory(c)))
}

func wholeMiB(bytes int64) int64 { return (bytes + 1<<20 - 1) >> 20 << 20 }

// withinPolicy applies the resource policy. The recommender does that too, but only some time after the policy has changed.
func withinPolicy(a *model.Autoscaling, i int, amount int64) int64 {
	return withinLimit(a, i, min(max(amount, a.Min[i]), cmp.Or(a.Max[i], math.MaxInt64)))
}

// withinLimitRanges applies the LimitRanges. They outrank all other bounds, because Kubernetes would refuse the Pod.
func withinLimitRanges(a *model.Autoscaling, i int, amount int64) int64 {
	return min(max(amount, a.LeastAdmitted[i]), cmp.Or(a.MostAdmitted[i], math.MaxInt64))
}

func withinLimit(a *model.Autoscaling, i int, amount int64) int64 {
	if a.ScalesLimits || a.Limits[i] == 0 {
		return amount
	}
	return min(amount, a.Limits[i])
}

// recommendedRequest returns the request that members should have for resource i.
func recommendedRequest(c model.Cluster, i int) int64 {
	switch a := c.Autoscaling; {
	case a.Target[i] == 0:
		return a.Requests[i]
	case i == model.Memory:
		return withinLimitRanges(a, i, max(withinPolicy(a, i, wholeMiB(max(a.Target[i], neededMemory(c)))), leastMemory(c)))
	default:
		return withinLimitRanges(a, i, withinPolicy(a, i, a.Target[i]))
	}
}

// hasWaitedSinceChange reports whether the last change is long enough ago. Each failure doubles the wait, from 1 to 32 hours.
func hasWaitedSinceChange(a *model.Autoscaling, interval time.Duration) bool {
	if a.Failures > 0 {
		interval = time.Hour << min(a.Failures-1, 5)
	}
	return a.NewPolicy || a.SinceChange >= interval
}

// isChangeDue keeps requests from flapping: it ignores small changes, raises soon, and lowers late.
func isChangeDue(c model.Cluster, i int, to int64) bool {
	a := c.Autoscaling
	switch from := a.Requests[i]; {
	case c.Count(c.MightLackMemory) > 0:
		return i == model.Memory && to > from && (a.Failures == 0 || a.SinceChange >= memoryRetry)
	case to == from, max(to-from, from-to)*100 < from*minChangePercent && withinPolicy(a, i, from) == from:
		return false
	case to > from:
		return hasWaitedSinceChange(a, raiseInterval)
	default:
		return hasWaitedSinceChange(a, lowerInterval) && (from > withinPolicy(a, i, a.UpperBound[i]) || a.SinceChange >= slowLowerInterval)
	}
}

// allowsRequests checks the autoscaler's requirements, and that a return to the limit of the spec leaves the database enough memory.
func allowsRequests(c model.Cluster, after model.Amounts) bool {
	a := c.Autoscaling
	isUnmet := func(r model.ChangeRequirement) bool {
		return !slices.ContainsFunc(r.Resources, func(i int) bool { return after[i] != a.Requests[i] && r.Higher == (after[i] > a.Requests[i]) })
	}
	return withinLimit(a, model.Memory, after[model.Memory]) >= leastMemory(c) &&
		(a.Method == model.WithNextPod || after == a.Requests || !slices.ContainsFunc(a.Requirements, isUnmet))
}
