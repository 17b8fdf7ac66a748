package observe

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const fieldResources = "resources"

// setResize removes "resources" from the changes d if a running voter can be resized in place. It adds them if that resize has failed.
func (ro *RolloutObserver) setResize(t templates, m *Member, p *model.Member, d *intent.Changes, now time.Time) {
	_, p.ResizeInProgress = memberpod.ResizeOf(m.Object, m.Pod)
	lacking := slices.Concat(d.Restart, d.Replace)
	begun := p.ResizeInProgress && len(lacking) == 0
	if (!begun && !slices.Equal(lacking, []string{fieldResources})) || !keepsPod(m, p) {
		return
	}
	wanted := intent.ResourcesOf(t.target)
	if (p.Down && !begun) || !intent.DiffersOnlyInSize(m.Object.Spec.Resources, wanted) {
		return
	}
	p.Resize = lifecycle.ChooseResize(ro.resizeFacts(m, wanted, begun, now))
	d.Restart, d.Replace = rolloutFor(m.Object, p.Resize, begun)
}

// ignoreUnappliedResize keeps a failure of m from being blamed on resources that its Pod never got. They may be what fixes it.
func ignoreUnappliedResize(m *Member, p *model.Member) {
	if p.ResizeInProgress && !p.PodOutdated && !memberpod.AsksForSize(m.Object, m.Pod) {
		p.HasNewTemplate = false
		p.HasNewExceptStorage = false
	}
}

func keepsPod(m *Member, p *model.Member) bool {
	return p.RecordedVoter && !p.Leaving() && !p.Stopping() && !p.PodOutdated && memberpod.EtcdStatus(m.Pod) != nil
}

// rolloutFor returns the change that needs a restart or a replacement, if a resize cannot be done in place.
func rolloutFor(o *v1alpha2.EtcdMember, r model.Resize, begun bool) (restart, replace []string) {
	field := fieldResources
	if begun && r.Why != "" {
		field += " (not in place: " + r.Why + ")"
	}
	switch {
	case r.Phase != model.ResizeByRollout:
		return nil, nil
	case intent.CannotRestart(o):
		return nil, []string{field}
	}
	return []string{field}, nil
}

func (ro *RolloutObserver) resizeFacts(m *Member, wanted corev1.ResourceRequirements, begun bool, now time.Time) lifecycle.ResizeFacts {
	f := lifecycle.ResizeFacts{Method: model.InPlaceOrRestart, Begun: begun, Refusal: memberpod.ResizeObstacle(m.Object, m.Pod, wanted)}
	if onDelete := ro.cluster.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete; intent.IsAutoscaled(ro.cluster) {
		f.Method = lifecycle.AutomaticMethod(model.ResizeMethod(ro.cluster.Status.Autoscaling.Method), desiredReplicas(ro.cluster), onDelete)
	} else if onDelete {
		f.Refusal = "updateStrategy is OnDelete"
	}
	if !kube.IsReady(m.Pod) && (!m.Probe.Healthy || f.Method == model.InPlaceOrRestart) { // etcd may serve beside a failing sidecar
		f.UnreadyFor = timeSince(unreadySince(m.Pod, now), now)
	}
	if !begun {
		return f
	}
	if r, _ := memberpod.ResizeOf(m.Object, m.Pod); !r.Asked.IsZero() && r.Asked.Sub(now) < progress.ClockSkew {
		refusal, delay := kubeletResizeStatus(m.Pod)
		f.Asked = true
		f.AskedAgo = timeSince(r.Asked, now)
		f.Refusal = cmp.Or(f.Refusal, r.Refusal, refusal)
		f.Delay = delay
	}
	f.Applied = memberpod.IsResized(m.Object, m.Pod)
	if f.Applied { // a new Pod would be the same
		f.Refusal = ""
		f.UnreadyFor = 0
	}
	return f
}

// kubeletResizeStatus returns why the kubelet refuses or defers the resize of a Pod. A condition without a generation may be about an
// earlier request, so it counts only as a delay.
func kubeletResizeStatus(pod *corev1.Pod) (refusal, delay string) {
	for _, c := range pod.Status.Conditions {
		switch text := OneLine(c.Reason + ": " + c.Message); {
		case c.Type != corev1.PodResizePending && c.Type != corev1.PodResizeInProgress, c.Reason == "":
		case c.Reason == corev1.PodReasonInfeasible && c.ObservedGeneration >= pod.Generation:
			refusal = text
		default:
			delay = text
		}
	}
	return refusal, delay
}
