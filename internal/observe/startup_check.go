package observe

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// needsStartupCheck reports whether the spec asks for a version or options that etcd may refuse and that no member has
// yet. The startup check starts etcd once with them, in a separate Pod and without data; the API calls it a rehearsal. If a
// member already has them, that member shows whether they work. Orphaned members cannot be started again, so the members that replace them
// always need the check.
func (ro *RolloutObserver) needsStartupCheck() bool {
	if ro.hasOrphanedMembers {
		return true
	}
	asked := ro.Requested()
	isGiven := func(m *Member) bool {
		return m.Object.Spec.Version == asked.Spec.Version &&
			intent.CheckedExtras(intent.TemplateOf(m.Object)) == intent.CheckedExtras(intent.Template(asked)) &&
			equality.Semantic.DeepEqual(m.Object.Spec.Options, intent.OptionsOf(asked))
	}
	return ro.cluster.Status.Template != nil && !slices.ContainsFunc(ro.members, isGiven) &&
		intent.NeedsStartupCheck(intent.RolloutTarget(ro.cluster, false), asked)
}

// passedStartupCheck reports whether the desired template has passed the startup check, or needs none.
func (ro *RolloutObserver) passedStartupCheck() bool {
	record := ro.startupCheckRecord()
	return !ro.needsStartupCheck() || (record != nil && record.Result == v1alpha2.RehearsalPassed)
}

// startupCheckRecord returns the recorded result for the template of the spec, or nil.
func (ro *RolloutObserver) startupCheckRecord() *v1alpha2.RehearsalStatus {
	r := ro.cluster.Status.Rollout
	if r == nil || r.Rehearsal == nil || !ro.isCurrentCheck(r.Rehearsal.Template, r.Rehearsal.Image) {
		return nil
	}
	return r.Rehearsal
}

func (ro *RolloutObserver) isCurrentCheck(hash, listedImage string) bool {
	return hash == intent.StartupCheckHash(ro.Requested()) && listedImage == ro.ListedImage()
}

func (ro *RolloutObserver) buildStartupCheck(now time.Time) model.StartupCheck {
	r := model.StartupCheck{
		Required: desiredReplicas(ro.cluster) > 0 && (ro.needsStartupCheck() || ro.hasUncheckedImage()) && ro.isTemplateAllowed(),
		Version:  ro.Requested().Spec.Version,
		Pod:      ro.startupCheckPod(now),
		Obstacle: ro.templateObstacle(),
		Ignored:  ro.ignored,
	}
	r.OnlyForImage = r.Required && !ro.needsStartupCheck()
	if record := ro.startupCheckRecord(); record != nil {
		r.Result = startupResults[record.Result]
		r.Message = record.Message
		r.Ago = timeSince(record.Time.Time, now)
	}
	return r
}

var startupResults = map[v1alpha2.RehearsalResult]model.StartupResult{
	v1alpha2.RehearsalPassed:    model.StartupPassed,
	v1alpha2.RehearsalFailed:    model.StartupRefused,
	v1alpha2.RehearsalPrevented: model.StartupPrevented,
}

// StartupCheckResult returns the value that stands for a result in the status.
func StartupCheckResult(t model.StartupResult) v1alpha2.RehearsalResult {
	for recorded, result := range startupResults {
		if result == t {
			return recorded
		}
	}
	return ""
}

// templateObstacle returns why no member may get the template of the spec, whatever the startup check finds.
// Holds is true if there is an obstacle.
func (ro *RolloutObserver) templateObstacle() model.Condition {
	if conflict := ro.timerConflict(); conflict != "" {
		return model.Condition{Holds: true, Reason: v1alpha2.ReasonTimersTooFarApart, Message: conflict}
	}
	limit := ro.cluster.Spec.Resources.Limits.Memory()
	if tiny := lifecycle.MemoryLimitTooSmall(limit.String(), limit.Value()); tiny.Holds && ro.cluster.Status.Template != nil {
		return tiny
	}
	return ro.quotaTooSmall()
}

// timerConflict returns why members with the timers of the spec cannot work beside the existing ones, or an empty
// string.
func (ro *RolloutObserver) timerConflict() string {
	of := func(name string, o *v1alpha2.EtcdOptions) lifecycle.Timers {
		heartbeat, election := intent.Timers(o)
		return lifecycle.Timers{Of: name, Heartbeat: heartbeat, Election: election}
	}
	var existing []lifecycle.Timers
	for _, m := range ro.members {
		if ro.cluster.Status.Template == nil || m.Object.Spec.Removal != nil {
			continue
		}
		existing = append(existing, of(m.Object.Name, m.Object.Spec.Options))
		if m.Pod != nil && resource.IsStale(m.Object, m.Pod) { // until its restart it uses the recorded options
			existing = append(existing, of(m.Object.Name, ro.cluster.Status.Template.Options))
		}
	}
	return lifecycle.TimerConflict(of("", ro.cluster.Spec.Options), existing)
}

func (ro *RolloutObserver) startupCheckPod(now time.Time) model.StartupCheckPod {
	pod := ro.checkPod
	if pod == nil {
		return model.StartupCheckPod{}
	}
	p := model.StartupCheckPod{
		Exists:   true,
		Deleting: pod.DeletionTimestamp != nil,
		Current:  ro.isCurrentCheck(pod.Annotations[v1alpha2.AnnotationTemplate], resource.ListedImageOf(pod)),
		Age:      now.Sub(pod.CreationTimestamp.Time),
	}
	if p.Deleting && ptr.Deref(pod.DeletionGracePeriodSeconds, 1) > 0 { // after a forced deletion only a finalizer can keep it
		p.EndOverdueFor = max(now.Sub(pod.DeletionTimestamp.Time), 0)
	}
	check := kube.ResultOf(pod, memberpod.StartupCheckContainer)
	p.Result, p.Message = startupResultOf(check)
	p.EndedByNode = p.Result != model.StartupPassed && p.Result != model.StartupRefused && isDisrupted(pod)
	if p.Result == model.StartupUnknown {
		p.Obstacle = waitingReason(check)
		p.SchedulerMessage = OneLine(kube.Unscheduled(pod))
		p.Repelled = repelsOtherPods(ro.cluster)
	}
	return p
}

// repelsOtherPods reports whether members of c may keep all other Pods off their nodes. Required anti-affinity works in
// both directions.
func repelsOtherPods(c *v1alpha2.EtcdCluster) bool {
	requires := func(a *corev1.Affinity) bool {
		return a != nil && a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	}
	return requires(c.Spec.Affinity) || (c.Status.Template != nil && requires(c.Status.Template.Affinity))
}

// isDisrupted reports whether a Pod was evicted, preempted, or not admitted by its node.
func isDisrupted(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed && (pod.Status.Reason != "" || slices.ContainsFunc(pod.Status.Conditions,
		func(c corev1.PodCondition) bool {
			return c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue
		}))
}

// launcherExitCode is the exit code of the launcher if etcd fails the startup check (launcher.StartupCheckFailed).
const launcherExitCode = 45

// startupResultOf returns what the result of its container means for a startup check.
func startupResultOf(r kube.Result) (model.StartupResult, string) {
	end := r.Exit
	switch {
	case r.Succeeded():
		return model.StartupPassed, ""
	case r.State != kube.Ended && r.State != kube.Prevented:
		return model.StartupUnknown, ""
	case !memberpod.IsOwnContainer(r.Container):
		return model.StartupPrevented, fmt.Sprintf("the container %s, which the operator did not add, exited with code %d",
			r.Container, end.ExitCode)
	case end.Reason == "OOMKilled":
		return model.StartupRefused, "the container was OOM-killed: spec.resources is too small for etcd to start"
	}
	var report struct{ Reason, Message string }
	switch isReport := json.Unmarshal([]byte(end.Message), &report) == nil && report.Message != ""; {
	case isReport && end.ExitCode == launcherExitCode:
		return model.StartupRefused, report.Message
	case isReport:
		return model.StartupPrevented, report.Message
	}
	return model.StartupPrevented, OneLine(fmt.Sprintf("container %s exited with code %d: %s %s",
		r.Container, end.ExitCode, end.Reason, end.Message))
}

// waitingReason returns why a container cannot start, in the kubelet's words, or an empty string.
func waitingReason(r kube.Result) string {
	if !r.IsStuck() {
		return ""
	}
	w := r.Delayed.State.Waiting
	return OneLine(fmt.Sprintf("image %s: %s: %s", r.Delayed.Image, w.Reason, w.Message))
}

// OneLine puts text on one line and shortens it so that it fits into a condition.
func OneLine(text string) string {
	const maxLength = 400
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxLength {
		return strings.ToValidUTF8(text[:maxLength], "") + " ..."
	}
	return text
}
