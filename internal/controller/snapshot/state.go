package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	defaultDeadline = time.Hour // the default in the CRD
	// podStartTimeout is how long a Pod may take to start. After that, the controller checks whether the Pod waits for a Secret,
	// ConfigMap or PVC that a new Job would not need any more.
	podStartTimeout = 30 * time.Second
)

// snapshotState is everything that is known about an EtcdSnapshot in one reconcile. input is the part that the planner gets.
type snapshotState struct {
	snapshot *v1alpha2.EtcdSnapshot
	input    backup.Snapshot
	jobs     map[string]*batchv1.Job

	prerequisites prerequisites
	agentAddress  string // IP address of the Pod that saves the snapshot, empty if none runs
	progress      *v1alpha2.SnapshotProgress
	artifact      *v1alpha2.SnapshotArtifact    // the result of a successful attempt
	prefixKeys    []string                      // public encryption keys that the attempt found in use in the prefix
	listing       *task.Listing                 // the snapshots that the attempt found in the prefix
	storedAt      time.Time                     // when the snapshot was stored, if the attempt has adopted an existing one
	proofs        map[string]*task.ArchiveProof // results of archive verifications, by Job name
}

// readState reads the EtcdSnapshot and its Jobs, from the cache or the API server. Each Job is one attempt, in which a process, the
// agent, saves, verifies or deletes the snapshot. readState looks for missing prerequisites only if another attempt may be needed.
func (r *Reconciler) readState(ctx context.Context, from client.Reader, key types.NamespacedName) (*snapshotState, error) {
	s := &snapshotState{snapshot: &v1alpha2.EtcdSnapshot{}, jobs: map[string]*batchv1.Job{}}
	s.proofs = map[string]*task.ArchiveProof{}
	if err := from.Get(ctx, key, s.snapshot); err != nil {
		return nil, err
	}
	s.input = planInput(s.snapshot, r.Now())
	if err := r.readJobs(ctx, from, s); err != nil {
		return nil, err
	}
	if err := r.readInheritedJob(ctx, from, s); err != nil {
		return nil, err
	}
	if err := s.readAdoption(ctx, from); err != nil {
		return nil, err
	}
	if err := r.findSidecars(ctx, s); err != nil {
		return nil, err
	}
	kind, attempts := s.currentTask()
	if kind == "" {
		return s, nil
	}
	return s, r.readNextAttempt(ctx, from, s, kind, attempts)
}

// readNextAttempt reads the state of the last attempt and, unless that attempt runs normally, the prerequisites of the next one.
func (r *Reconciler) readNextAttempt(
	ctx context.Context, from client.Reader, s *snapshotState, kind task.Kind, attempts *[]backup.Attempt,
) error {
	if err := r.readLastPod(ctx, s, attempts); err != nil {
		return err
	}
	last := lastAttempt(*attempts)
	running := last != nil && last.State == backup.AttemptRunning && !s.isOfEarlierRequest(*last)
	if running && !last.SlowToStart {
		if kind == task.Verify {
			last.Message = "" // every Pod takes a moment to start
		}
		return nil
	}
	if err := r.readPrerequisites(ctx, from, s, kind); err != nil {
		return err
	}
	switch {
	case running && s.prerequisites.firstObstacle().Reason == "":
		return r.compareDependencies(s, last, kind)
	case kind == task.Delete && s.input.HasFinalizer && s.input.DeleteStored:
		return errors.Join(r.readRestoringCluster(ctx, s), r.readNamespaceDeletion(ctx, s, last))
	}
	return nil
}

// readRestoringCluster finds a cluster that is being restored from the stored data, in all namespaces of the operator.
func (r *Reconciler) readRestoringCluster(ctx context.Context, s *snapshotState) error {
	var clusters v1alpha2.EtcdClusterList
	if err := r.Client.List(ctx, &clusters, prerequisite.RestoreCandidates()); err != nil {
		return fmt.Errorf("list EtcdClusters: %w", err)
	}
	for i := range clusters.Items {
		if c := &clusters.Items[i]; prerequisite.RestoresFrom(c, s.snapshot) {
			s.input.NeededBy = c.Namespace + "/" + c.Name
		}
	}
	return nil
}

// planInput converts the EtcdSnapshot into the input of the planner, still without its Jobs. The deadline counts from the first reconcile
// (status.acceptedAt), so that a snapshot does not fail only because the operator was down when it was created.
func planInput(s *v1alpha2.EtcdSnapshot, now time.Time) backup.Snapshot {
	st := s.Status.DeepCopy()
	intent.ClampFuture(metav1.NewTime(now), st.AcceptedAt, st.LastAttemptEndedAt)
	k := backup.Snapshot{
		Now: now, Created: s.CreationTimestamp.Time, Deadline: defaultDeadline,
		Deleting: !s.DeletionTimestamp.IsZero(), HasFinalizer: controllerutil.ContainsFinalizer(s, v1alpha2.FinalizerSnapshot),
		DeleteStored:        s.Spec.DeletionPolicy == v1alpha2.SnapshotDelete,
		OnPVC:               s.Spec.Destination.PVC != nil,
		Record:              backup.SnapshotRecord{Phase: backup.SnapshotPhase(st.Phase), Attempts: int(st.Attempts)},
		VerificationRequest: s.Annotations[v1alpha2.AnnotationVerify],
	}
	switch {
	case st.AcceptedAt != nil:
		k.Created = st.AcceptedAt.Time
	case st.ObservedGeneration == 0: // this is the first reconcile
		k.Created = now
	}
	k.Created = k.Created.Add(queuedFor(st, now))
	if at, err := time.Parse(time.RFC3339, s.Annotations[v1alpha2.AnnotationCondemnedAt]); err == nil {
		k.MarkedForDeletion = at
	}
	if s.Spec.ActiveDeadlineSeconds != nil {
		k.Deadline = time.Duration(*s.Spec.ActiveDeadlineSeconds) * time.Second
	}
	if k.Deleting {
		k.DeletedAt = s.DeletionTimestamp.Time
	}
	if st.LastAttemptEndedAt != nil {
		k.Record.Ended = st.LastAttemptEndedAt.Time
	}
	if st.LastProblem != nil {
		k.Problem = backup.Problem{Job: st.LastProblem.Job, Message: st.LastProblem.Message}
	}
	if ready := readyCondition(s); ready.Reason == v1alpha2.ReasonJobRefused || ready.Reason == v1alpha2.ReasonNameTaken {
		k.Refusal = ready.Message
	}
	if st.Verification != nil {
		k.Record.LastVerification = st.Verification.Request
	}
	return k
}

func (r *Reconciler) readJobs(ctx context.Context, from client.Reader, s *snapshotState) error {
	var jobs batchv1.JobList
	err := from.List(ctx, &jobs, client.InNamespace(s.snapshot.Namespace),
		client.MatchingLabels{v1alpha2.LabelSnapshot: resource.SnapshotLabel(s.snapshot.Name)})
	if err != nil {
		return fmt.Errorf("list Jobs: %w", err)
	}
	for i := range jobs.Items {
		job := &jobs.Items[i]
		if !identity.ControlledBy(job, s.snapshot.UID) {
			continue
		}
		s.jobs[job.Name] = job
		attempts := &s.input.Saves
		if kind := task.Kind(job.Labels[v1alpha2.LabelSnapshotTask]); kind == task.Delete {
			attempts = &s.input.Deletes
		} else if kind == task.Verify {
			attempts = &s.input.Verifications
		}
		*attempts = append(*attempts, attemptOf(job, r.Now()))
	}
	for _, attempts := range [][]backup.Attempt{s.input.Saves, s.input.Deletes, s.input.Verifications} {
		slices.SortFunc(attempts, func(a, b backup.Attempt) int {
			return cmp.Or(cmp.Compare(s.rank(a), s.rank(b)), cmp.Compare(a.Job, b.Job))
		})
	}
	return nil
}

// rank puts the verifications of earlier requests first, so that a terminating Job is not taken for the last attempt.
func (s *snapshotState) rank(t backup.Attempt) int {
	if s.isOfEarlierRequest(t) {
		return 0
	}
	return t.Number
}

func (s *snapshotState) isOfEarlierRequest(t backup.Attempt) bool {
	return t.Request != "" && t.Request != s.input.VerificationRequest
}

// currentTask returns the task that is due and its existing attempts, empty if none is due.
func (s *snapshotState) currentTask() (task.Kind, *[]backup.Attempt) {
	switch k := &s.input; {
	case k.Deleting:
		return task.Delete, &k.Deletes
	case !k.Record.IsFinished():
		return task.Save, &k.Saves
	case k.Record.Phase == backup.SnapshotComplete && k.VerificationRequest != "" && k.VerificationRequest != k.Record.LastVerification:
		return task.Verify, &k.Verifications
	}
	return "", nil
}

func lastAttempt(attempts []backup.Attempt) *backup.Attempt {
	if len(attempts) == 0 {
		return nil
	}
	return &attempts[len(attempts)-1]
}

// readLastPod adds to the last attempt what its Pod shows: the result, or why the Pod waits.
func (r *Reconciler) readLastPod(ctx context.Context, s *snapshotState, attempts *[]backup.Attempt) error {
	t := lastAttempt(*attempts)
	if t == nil {
		return nil
	}
	job := s.jobs[t.Job]
	pod, err := r.podOf(ctx, job)
	if err != nil {
		return err
	}
	s.readOutcome(t, job, pod)
	if t.State == backup.AttemptRunning {
		t.Message = r.explainWaiting(ctx, job, pod, t.Message)
	}
	t.SlowToStart = t.State == backup.AttemptRunning && s.isSlow(t)
	t.AgentRunning = isWorking(pod)
	if t.AgentRunning && s.input.Saves != nil && t == lastAttempt(s.input.Saves) {
		s.agentAddress = pod.Status.PodIP
	}
	return nil
}

// explainWaiting returns why the Pod of a Job does not exist or has no node. If it finds no cause, it returns message.
func (r *Reconciler) explainWaiting(ctx context.Context, job *batchv1.Job, pod *corev1.Pod, message string) string {
	switch {
	case pod == nil:
		return cmp.Or(r.podRefusal(ctx, job), message)
	case pod.Spec.NodeName == "" && message != "":
		return prerequisite.ExplainUnscheduled(ctx, r.APIReader, pod, message)
	}
	return message
}

// findSidecars marks earlier attempts whose agent has ended, but whose Job still runs because others added a container to its Pod. It
// skips the last attempt of the current task, which readLastPod handles.
func (r *Reconciler) findSidecars(ctx context.Context, s *snapshotState) error {
	_, current := s.currentTask()
	for _, attempts := range []*[]backup.Attempt{&s.input.Saves, &s.input.Verifications} {
		for i := range *attempts {
			t := &(*attempts)[i]
			isCurrent := attempts == current && t == lastAttempt(*current)
			if t.State != backup.AttemptRunning || t.JobDeleting || isCurrent {
				continue
			}
			pod, err := r.podOf(ctx, s.jobs[t.Job])
			if err != nil {
				return err
			}
			t.OnlySidecars = hasOnlySidecars(pod)
		}
	}
	return nil
}

// podOf returns the newest Pod of a Job, nil if there is none. It reads from the API server, because the cache lacks these Pods.
func (r *Reconciler) podOf(ctx context.Context, job *batchv1.Job) (*corev1.Pod, error) {
	var pods corev1.PodList
	err := r.APIReader.List(ctx, &pods, client.InNamespace(job.Namespace), client.MatchingLabels{batchv1.JobNameLabel: job.Name})
	if err != nil {
		return nil, fmt.Errorf("list Pods of Job %s: %w", job.Name, err)
	}
	var newest *corev1.Pod
	for i := range pods.Items {
		pod := &pods.Items[i]
		if identity.ControlledBy(pod, job.UID) && (newest == nil || newest.CreationTimestamp.Before(&pod.CreationTimestamp)) {
			newest = pod
		}
	}
	return newest, nil
}

// podRefusal returns why Kubernetes rejects the Pod of a Job, empty if it does not. The Job itself shows that only in Events.
func (r *Reconciler) podRefusal(ctx context.Context, job *batchv1.Job) string {
	pod := &corev1.Pod{ObjectMeta: *job.Spec.Template.ObjectMeta.DeepCopy(), Spec: *job.Spec.Template.Spec.DeepCopy()}
	pod.Namespace = job.Namespace
	pod.Name = job.Name
	if err := r.Client.Create(ctx, pod, client.DryRunAll); kube.IsBlocked(err) {
		return "Kubernetes rejects its Pod: " + err.Error()
	}
	return ""
}

// isSlow reports whether an attempt takes too long to start.
func (s *snapshotState) isSlow(t *backup.Attempt) bool {
	return t.Message != "" && s.input.Now.Sub(s.jobs[t.Job].CreationTimestamp.Time) > podStartTimeout
}

// compareDependencies marks a waiting attempt as outdated if a new Job would need other Secrets, ConfigMaps, PVCs or resources. For
// example, its Pod may wait for a CA bundle that has been replaced since.
func (r *Reconciler) compareDependencies(s *snapshotState, t *backup.Attempt, kind task.Kind) error {
	desired, err := r.buildJob(s, backup.RunAgent{Kind: backup.AgentKind(kind), Number: t.Number, Request: t.Request})
	if err != nil {
		return err
	}
	t.Outdated = !maps.Equal(resource.JobDependencies(s.jobs[t.Job]), resource.JobDependencies(desired))
	return nil
}

// alreadyRecorded reports whether the decision brings no new result of an attempt or a verification. The status can then be written
// without reading the state again from the API server.
func (s *snapshotState) alreadyRecorded(d backup.SnapshotDecision) bool {
	return d.Failed == nil && d.DecidingAttempt == nil && d.Outcome == ""
}
