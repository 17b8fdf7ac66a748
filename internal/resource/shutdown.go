package resource

import (
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// The shutdown delay is how long etcd keeps serving after its Pod has left the client Service.
const (
	// DefaultShutdownDelay is built into the launcher, and is also the minimum.
	DefaultShutdownDelay = 3 * time.Second
	// MaxShutdownDelay is half of the time that the planner allows for a restart request, or for the brief absence of a voter.
	MaxShutdownDelay = 15 * time.Second
)

// delayShutdown extends the shutdown delay of a member's Pod. The grace period grows with it, so etcd keeps its time to stop.
func delayShutdown(pod *corev1.Pod, delay time.Duration) {
	extra := delay - DefaultShutdownDelay
	if extra <= 0 {
		return
	}
	etcd := &pod.Spec.Containers[0]
	etcd.Args = slices.Insert(etcd.Args, 0, "--extra-shutdown-delay="+extra.String())
	*pod.Spec.TerminationGracePeriodSeconds += int64(math.Ceil(extra.Seconds()))
}
