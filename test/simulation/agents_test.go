package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// agent is the running Pod of a Job that saves, verifies or deletes a snapshot.
type agent struct {
	endsAt    time.Time
	abandoned bool // the operator may have stopped waiting for it
}

// runJobs does the work of the Job controller, the kubelets and the agents.
func (a *archive) runJobs() {
	a.t.Helper()
	a.syncStorage(context.Background())
	var jobs batchv1.JobList
	a.must(a.store.List(context.Background(), &jobs))
	for i := range jobs.Items {
		a.runJob(&jobs.Items[i])
	}
}

func (a *archive) runJob(job *batchv1.Job) {
	a.t.Helper()
	pod := a.podOfJob(job)
	started := job.Status.StartTime != nil
	overdue := started && a.clock.Since(job.Status.StartTime.Time) > time.Duration(*job.Spec.ActiveDeadlineSeconds)*time.Second
	switch running := a.agents[job.UID]; {
	case job.DeletionTimestamp != nil || !a.hasOwner(job):
		a.endJob(job, pod)
	case isFinished(job):
	case !started:
		job.Status.StartTime = &metav1.Time{Time: a.clock.Now()}
		a.must(a.store.Status().Update(context.Background(), job))
		a.startJobPod(job)
	case overdue && a.nodeDown && pod != nil:
		a.finishJob(job, batchv1.JobFailureTarget, batchv1.JobReasonDeadlineExceeded)
	case overdue:
		a.deleteJobPod(pod)
		a.finishJob(job, batchv1.JobFailed, batchv1.JobReasonDeadlineExceeded)
	case pod == nil:
		a.finishJob(job, batchv1.JobFailed, batchv1.JobReasonBackoffLimitExceeded)
	case a.nodeDown, !a.startAgentPod(pod):
	case running == nil && a.secret("store") != nil:
		a.agents[job.UID] = &agent{endsAt: a.clock.Now().Add(time.Duration(a.rng.Int64N(int64(a.maxTaskTime))))}
	case running != nil && !a.clock.Now().Before(running.endsAt):
		a.reportResult(job, pod, a.runTask(job))
	}
}

// endJob removes a deleted Job once its Pod has ended. The Pod may still finish its task in the last moment.
func (a *archive) endJob(job *batchv1.Job, pod *corev1.Pod) {
	a.t.Helper()
	agent := a.agents[job.UID]
	if a.nodeDown && pod != nil {
		return
	}
	if agent != nil && !agent.abandoned && pod != nil && !isFinished(job) && a.rng.IntN(3) == 0 {
		a.runTask(job)
	}
	a.deleteJobPod(pod)
	if job.Finalizers != nil {
		job.Finalizers = nil
		a.must(a.store.Update(context.Background(), job))
	}
	if job.DeletionTimestamp == nil {
		a.must(client.IgnoreNotFound(a.store.Delete(context.Background(), job)))
	}
}

// hasOwner reports whether the EtcdSnapshot of a Job still exists.
func (a *archive) hasOwner(job *batchv1.Job) bool {
	for _, s := range a.listSnapshots() {
		if identity.ControlledBy(job, s.UID) {
			return true
		}
	}
	return false
}

func isFinished(job *batchv1.Job) bool {
	for _, c := range job.Status.Conditions {
		if c.Type == batchv1.JobComplete || c.Type == batchv1.JobFailed {
			return true
		}
	}
	return false
}

func jobPodName(job *batchv1.Job) string { return job.Name + "-" + string(job.UID[len(job.UID)-5:]) }

func (a *archive) podOfJob(job *batchv1.Job) *corev1.Pod { return a.findPod(jobPodName(job)) }

func (a *archive) startJobPod(job *batchv1.Job) {
	a.t.Helper()
	pod := &corev1.Pod{
		Namespace: namespace, Name: jobPodName(job), Labels: map[string]string{batchv1.JobNameLabel: job.Name},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))}}
	spec := job.Spec.Template.Spec
	pod.Spec = corev1.PodSpec{NodeName: spec.NodeName, Affinity: spec.Affinity, Tolerations: spec.Tolerations, Volumes: spec.Volumes}
	a.must(a.store.Create(context.Background(), pod))
	a.startAgentPod(pod)
}

// startAgentPod reports whether the Pod of a Job runs. It starts once it has a node and its volumes.
func (a *archive) startAgentPod(pod *corev1.Pod) bool {
	a.t.Helper()
	runs := a.kubelet.canRun(context.Background(), pod)
	if runs && pod.Status.Phase != corev1.PodRunning {
		pod.Status.Phase = corev1.PodRunning
		a.must(a.store.Status().Update(context.Background(), pod))
	}
	return runs
}

func (a *archive) deleteJobPod(pod *corev1.Pod) {
	a.t.Helper()
	if pod != nil {
		a.must(client.IgnoreNotFound(a.store.Delete(context.Background(), pod)))
	}
}

// finishJob adds a condition to a Job. Like the Job controller, it adds FailureTarget before Failed, and keeps both.
func (a *archive) finishJob(job *batchv1.Job, kind batchv1.JobConditionType, reason string) {
	a.t.Helper()
	if kind == batchv1.JobFailed {
		a.finishJob(job, batchv1.JobFailureTarget, reason)
	}
	for _, c := range job.Status.Conditions {
		if c.Type == kind {
			return
		}
	}
	job.Status.Conditions = append(job.Status.Conditions, batchv1.JobCondition{
		Type: kind, Status: corev1.ConditionTrue, Reason: reason, LastTransitionTime: metav1.NewTime(a.clock.Now()),
	})
	a.must(a.store.Status().Update(context.Background(), job))
}

func (a *archive) reportResult(job *batchv1.Job, pod *corev1.Pod, result task.Report) {
	a.t.Helper()
	text, err := result.Encode()
	a.must(err)
	condition, code := batchv1.JobComplete, int32(0)
	if !result.Succeeded {
		condition, code = batchv1.JobFailed, 1
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.AgentContainer, State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: string(text)},
	}}}
	a.must(a.store.Status().Update(context.Background(), pod))
	a.finishJob(job, condition, "")
}

// runTask does the work of an agent. As in package snapshot, data that another EtcdSnapshot has stored is left unchanged.
func (a *archive) runTask(job *batchv1.Job) task.Report {
	a.t.Helper()
	command := job.Spec.Template.Spec.Containers[0].Command
	var t task.Task
	a.must(json.Unmarshal([]byte(strings.TrimPrefix(command[3], "--task=")), &t))
	if a.storeError != "" {
		return task.Report{Reason: a.storeError, Message: "simulated error of the store"}
	}
	kind, at := task.Kind(command[2]), t.Location
	if kind == task.Save {
		at = task.StoredAt(t.Snapshot, at, t.Compression)
	}
	uri := task.URI(at)
	existing, found := a.stored[uri]
	if found && kind != task.Verify && string(existing.uid) != t.UID {
		return task.Report{Reason: task.ForeignObject, Message: "another EtcdSnapshot has stored it"}
	}
	switch kind {
	case task.Save:
		return a.saveSnapshot(t, uri)
	case task.Delete:
		if found {
			a.checkErasure(job, &existing)
			delete(a.stored, uri)
		}
		return task.Report{Succeeded: true}
	default:
		return verifySnapshot(t, existing, found)
	}
}

func (a *archive) saveSnapshot(t task.Task, uri string) task.Report {
	existing, found := a.stored[uri]
	if !found {
		if a.clusterID() != t.ClusterID {
			return task.Report{Reason: task.NoHealthyMember, Message: "no member answers"}
		}
		a.revision += int64(1 + a.rng.IntN(100))
		existing = storedSnapshot{types.UID(t.UID), v1alpha2.SnapshotArtifact{
			URI: uri, SizeBytes: 1, Checksum: fmt.Sprintf("sha256:%d", a.revision), Revision: a.revision, ClusterID: t.ClusterID,
			EtcdVersion: "3.6.16",
		}}
		a.stored[uri] = existing
	}
	if a.rng.IntN(8) == 0 {
		return task.Report{Reason: task.StoreUnreachable, Message: "the connection broke after all data was stored"}
	}
	return task.Report{Succeeded: true, Artifact: &existing.artifact}
}

func verifySnapshot(t task.Task, existing storedSnapshot, found bool) task.Report {
	switch {
	case !found:
		return task.Report{Reason: task.SnapshotMissing, Message: "nothing is stored there"}
	case existing.artifact.Checksum != t.Expect.Checksum:
		return task.Report{Reason: task.SnapshotDamaged, Message: "the checksum differs"}
	}
	return task.Report{Succeeded: true}
}

// clusterID returns the ID of the current cluster, or an empty string if there is none.
func (a *archive) clusterID() string {
	c := &v1alpha2.EtcdCluster{}
	if a.store.Get(context.Background(), demo, c) != nil {
		return ""
	}
	return c.Status.ClusterID
}
