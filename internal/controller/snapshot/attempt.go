package snapshot

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// podEndTimeout is how long the next attempt waits for the Pod of a failed or deleted Job to terminate. After that, the node is probably
// unreachable. Two concurrent attempts are harmless, because both store data of the same EtcdSnapshot.
const podEndTimeout = time.Minute

// attemptOf returns the state of an attempt as far as its Job shows it. An attempt is one Job, in which a process, the agent, saves,
// verifies or deletes a snapshot.
func attemptOf(job *batchv1.Job, now time.Time) backup.Attempt {
	t := backup.Attempt{
		Job: job.Name, Number: resource.AttemptNumber(job), Request: job.Annotations[v1alpha2.AnnotationVerify], EndsBy: deadlineOf(job),
	}
	var stoppingSince time.Time
	if !job.DeletionTimestamp.IsZero() {
		t.JobDeleting = true
		t.JobDeletingSince = job.DeletionTimestamp.Time
		stoppingSince = job.DeletionTimestamp.Time
	}
	for _, c := range job.Status.Conditions {
		if c.Status != corev1.ConditionTrue {
			continue
		}
		switch since := c.LastTransitionTime.Time; c.Type {
		case batchv1.JobComplete:
			t.State = backup.AttemptSucceeded
			t.Ended = since
		case batchv1.JobFailed:
			t.State = backup.AttemptFailed
			t.Ended = since
		case batchv1.JobFailureTarget:
			stoppingSince = since
		default: // other conditions do not end an attempt
		}
	}
	if t.State == backup.AttemptRunning && !stoppingSince.IsZero() && now.Sub(stoppingSince) > podEndTimeout {
		t.State = backup.AttemptFailed
		t.Ended = stoppingSince.Add(podEndTimeout)
		t.PodRemains = true
	}
	t.PodRemains = t.PodRemains || job.Status.Active > 0 || ptr.Deref(job.Status.Terminating, 0) > 0
	return t
}

// deadlineOf returns when Kubernetes stops a Job.
func deadlineOf(job *batchv1.Job) time.Time {
	start := job.CreationTimestamp
	if job.Status.StartTime != nil {
		start = *job.Status.StartTime
	}
	return start.Add(time.Duration(ptr.Deref(job.Spec.ActiveDeadlineSeconds, 0)) * time.Second)
}

// readOutcome adds to the attempt t what its agent reported. Without a report, it adds why the Pod waits or how it ended.
func (s *snapshotState) readOutcome(t *backup.Attempt, job *batchv1.Job, pod *corev1.Pod) {
	applyAgentExit(t, pod)
	if t.State == backup.AttemptRunning {
		t.Message = waitReason(pod)
		if !hasStarted(pod) {
			t.LacksCapacity = pod == nil || kube.Unscheduled(pod) != ""
			t.UnstartedFor = s.input.Now.Sub(job.CreationTimestamp.Time)
		}
		return
	}
	report := reportOf(pod)
	s.listing = report.Listing
	if t.State == backup.AttemptSucceeded && !isCompleteReport(report, task.Kind(job.Labels[v1alpha2.LabelSnapshotTask])) {
		t.State = backup.AttemptFailed // the status needs the result, so another attempt has to report it
		report = task.Report{Reason: task.Interrupted, Message: "the Job's container exited successfully, but reported no result"}
	}
	if t.State == backup.AttemptSucceeded {
		s.artifact = report.Artifact
		s.storedAt = report.StoredAt
		s.prefixKeys = report.PrefixKeys
		s.proofs[job.Name] = report.Proof
		t.Message = report.Message
		return
	}
	if report.Succeeded || report.Reason == "" {
		report.Reason = task.Interrupted
	}
	t.Reason = string(report.Reason)
	t.Message = cmp.Or(report.Message, string(report.Reason))
	t.NameConflict = report.Reason == task.ForeignObject
	t.FailedPermanently = report.Reason.IsPermanent()
	t.StoredDataBad = report.Reason.IsStoredDataBad()
	if report.Reason != task.Interrupted {
		return
	}
	t.TimedOut = hitDeadline(job)
	if t.TimedOut {
		t.Message = "the Job was stopped at its deadline" + describeProgress(s.snapshot.Status.Progress)
	} else if why := terminationMessage(pod); why != "" {
		t.Message = why
	} else if t.PodRemains {
		t.Message = "its Pod does not terminate, probably because its node is down"
	}
}

// applyAgentExit ends an attempt when its agent exits, and takes the result from the agent's exit code. The state of the Job is not
// enough: it includes containers that others add to the Pod, and one that runs forever or fails would hide the result.
func applyAgentExit(t *backup.Attempt, pod *corev1.Pod) {
	agent := helperpod.Result(pod)
	if agent.State != kube.Ended {
		return
	}
	t.OnlySidecars = hasOnlySidecars(pod)
	if t.State == backup.AttemptRunning {
		t.Ended = agent.Exit.FinishedAt.Time
	}
	t.State = backup.AttemptFailed
	if agent.Succeeded() {
		t.State = backup.AttemptSucceeded
	}
}

// hasOnlySidecars reports whether other containers keep a Pod running although its agent has ended. Native sidecars, which are init
// containers, do not count, because Kubernetes stops them itself.
func hasOnlySidecars(pod *corev1.Pod) bool {
	runs := func(c corev1.ContainerStatus) bool { return c.State.Running != nil }
	return helperpod.Result(pod).State == kube.Ended && slices.ContainsFunc(pod.Status.ContainerStatuses, runs)
}

// isCompleteReport reports whether a successful report contains the result of its task.
func isCompleteReport(r task.Report, kind task.Kind) bool {
	if kind != task.Save {
		return r.Succeeded
	}
	a := r.Artifact
	return r.Succeeded && a != nil && a.URI != "" && a.SizeBytes > 0 && strings.HasPrefix(a.Checksum, "sha256:")
}

// reportOf returns the agent's report, or the report of an init container that failed before.
func reportOf(pod *corev1.Pod) task.Report {
	agent := helperpod.Result(pod)
	report := task.ParseReport(agent.Exit.Message)
	report.Succeeded = report.Succeeded && agent.Succeeded()
	return report
}

// hitDeadline reports whether Kubernetes stopped a Job at its deadline. While the Pod ends, only the condition FailureTarget says so.
func hitDeadline(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		return (c.Type == batchv1.JobFailed || c.Type == batchv1.JobFailureTarget) && c.Reason == batchv1.JobReasonDeadlineExceeded
	})
}

// describeProgress returns how far an agent got, to be appended to a message.
func describeProgress(p *v1alpha2.SnapshotProgress) string {
	if p == nil {
		return ""
	}
	text := fmt.Sprintf(", in the step %s after %s", p.Step, bytesize.Format(p.Bytes))
	if p.TotalBytes > 0 {
		text += " of " + bytesize.Format(p.TotalBytes)
	}
	return text
}

// terminationMessage describes how a Pod terminated whose agent reported no failure. It follows a text such as "attempt 2 failed: ", and is
// empty if the Pod's status shows no cause.
func terminationMessage(pod *corev1.Pod) string {
	if pod == nil {
		return "the Pod was deleted"
	}
	if pod.Status.Reason != "" {
		return strings.TrimSuffix(fmt.Sprintf("the Pod terminated: %s: %s", pod.Status.Reason, pod.Status.Message), ": ")
	}
	if r := helperpod.Result(pod); r.Exit.ExitCode != 0 && r.Exit.Message == "" {
		return fmt.Sprintf("container %s exited with code %d (%s)", r.Container, r.Exit.ExitCode, r.Exit.Reason)
	}
	return ""
}

// waitReason returns why an agent does not run yet, empty if nothing is wrong.
func waitReason(pod *corev1.Pod) string {
	if pod == nil {
		return "no Pod exists yet: see the Events of the Job"
	}
	if c := helperpod.Result(pod).Delayed; c != nil {
		return strings.TrimSuffix(c.State.Waiting.Reason+": "+c.State.Waiting.Message, ": ")
	}
	if len(pod.Status.InitContainerStatuses) > 0 && !hasStarted(pod) { // with init containers, the kubelet names no reason
		return "the Pod has not started: see the Events of the Pod"
	}
	return kube.Unscheduled(pod)
}

// hasStarted reports whether a container of the Pod has started. A verification does much of its work in init containers.
func hasStarted(pod *corev1.Pod) bool {
	hasRun := func(c corev1.ContainerStatus) bool { return c.State.Running != nil || c.State.Terminated != nil }
	return pod != nil && (pod.Status.Phase == corev1.PodRunning || slices.ContainsFunc(pod.Status.InitContainerStatuses, hasRun))
}

// isWorking reports whether the agent can be queried for its progress.
func isWorking(pod *corev1.Pod) bool {
	return helperpod.CanQuery(pod) && pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp.IsZero()
}
