package member

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// newRestoringMember returns a world whose member starts from a snapshot. The credentials of the store are in a
// Secret of the user.
func newRestoringMember(t *testing.T, change func(*v1alpha2.EtcdCluster)) *world {
	t.Helper()
	w := newWorld(t, change)
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.Restore = &v1alpha2.MemberRestore{RevisionBump: 1000, Source: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
			Endpoint: "https://s3.example.com", Bucket: "backups", Key: "db/now.db",
			CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"},
		}}}
	})
	w.createAsUser(credentials(w, resource.S3AccessKey, resource.S3SecretKey))
	return w
}

func credentials(w *world, keys ...string) *corev1.Secret {
	s := &corev1.Secret{Namespace: w.key.Namespace, Name: "s3", Data: map[string][]byte{}}
	for _, key := range keys {
		s.Data[key] = []byte("x")
	}
	return s
}

// createAsUser creates an object as a user would. It does not count as a write of the operator.
func (w *world) createAsUser(o client.Object) {
	w.t.Helper()
	n := w.writes.Log
	if err := w.api.Create(w.t.Context(), o); err != nil {
		w.t.Fatal(err)
	}
	w.writes.Log = n
}

func (w *world) secret() *corev1.Secret {
	s := &corev1.Secret{}
	w.get(s, "s3")
	return s
}

// changeCredentials changes the credentials in the Secret.
func (w *world) changeCredentials() {
	w.t.Helper()
	s, n := w.secret(), w.writes.Log
	s.Data[resource.S3AccessKey] = []byte("other")
	if err := w.api.Update(w.t.Context(), s); err != nil {
		w.t.Fatal(err)
	}
	w.writes.Log = n
}

// setFetchExit sets the status of the Pod after its fetch container, the init container that downloads the snapshot, has exited.
func (w *world) setFetchExit(code int32, message string) {
	edit(w, w.pod(), func(pod *corev1.Pod) {
		pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{
			Name: memberpod.FetchContainer, State: terminated(code),
		}}
		pod.Status.InitContainerStatuses[0].State.Terminated.Message = message
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: memberpod.EtcdContainer, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "PodInitializing"}},
		}}
	})
}

const accessDeniedReport = `{"succeeded":false,"reason":"StoreAccessDenied","message":"the store does not accept the credentials"}`

func TestARestoringMemberWaitsForTheCredentialsOfItsSnapshot(t *testing.T) {
	w := newRestoringMember(t, nil)
	w.removeObject(w.secret())
	w.settle()
	if f := w.member().Status.Failure; w.pod() != nil || w.failure() != v1alpha2.FailureRestore || !strings.Contains(f.Message, "Secret s3") {
		t.Fatalf("failure %+v, Pod %v", f, w.pod())
	}
	if result, err := w.reconcileOnce(); err != nil || result.RequeueAfter == 0 {
		t.Errorf("the member is not reconciled again, although Secrets of users are not watched: %+v, %v", result, err)
	}
	w.createAsUser(credentials(w, resource.S3AccessKey))
	w.settle()
	if f := w.member().Status.Failure; w.pod() != nil || f == nil || !strings.Contains(f.Message, "key AWS_SECRET_ACCESS_KEY of Secret s3") {
		t.Fatalf("failure %+v, Pod %v", f, w.pod())
	}
	w.removeObject(w.secret())
	w.createAsUser(credentials(w, resource.S3AccessKey, resource.S3SecretKey))
	w.settle()
	if w.pod() == nil || !memberpod.Restores(w.pod()) || w.failure() != "" {
		t.Errorf("failure %q, Pod %v", w.failure(), w.pod())
	}
}

// TestNoPodOfARestoringMemberStartsEmpty deletes the first Pod, which holds the grant to start on an empty volume, before the data is
// restored. The next Pod must restore the snapshot too.
func TestNoPodOfARestoringMemberStartsEmpty(t *testing.T) {
	w := newRestoringMember(t, nil)
	w.settle()
	if pod := w.pod(); !memberpod.HoldsGrant(pod) || !memberpod.Restores(pod) {
		t.Fatalf("the first Pod: %v", pod.Spec.Containers[0].Args)
	}
	w.removeObject(w.pod())
	w.settle()
	if pod := w.pod(); memberpod.HoldsGrant(pod) || !memberpod.Restores(pod) {
		t.Errorf("the next Pod: %v", pod.Spec.Containers[0].Args)
	}
}

func TestNothingIsRestoredOnceTheClusterHasFormed(t *testing.T) {
	w := newRestoringMember(t, nil)
	w.settle()
	w.removeObject(w.secret())
	c := &v1alpha2.EtcdCluster{}
	w.get(c, "db")
	edit(w, c, func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "c1" })
	w.removeObject(w.pod())
	w.settle()
	pod := w.pod()
	if pod == nil || memberpod.Restores(pod) || len(pod.Spec.InitContainers) != 1 {
		t.Errorf("failure %q, Pod %v", w.failure(), pod)
	}
}

func TestAFailedFetchIsReportedAndRetriedWithNewCredentials(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{v1alpha2.StorageMediumDefault, v1alpha2.StorageMediumMemory} {
		w := newRestoringMember(t, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium = medium })
		w.settle()
		first := w.pod()
		w.setFetchExit(1, accessDeniedReport)
		w.settle()
		f := w.member().Status.Failure
		if f == nil || f.Reason != v1alpha2.FailureRestore || !strings.Contains(f.Message, "does not accept the credentials") ||
			!strings.Contains(f.Message, "credentialsSecretRef") {
			t.Fatalf("failure %+v", f)
		}
		if w.pod().UID != first.UID {
			t.Error("the Pod was replaced, although the kubelet can retry")
		}
		w.changeCredentials()
		final := w.pod()
		final.DeletionTimestamp, final.Status.Phase = &metav1.Time{Time: w.now}, corev1.PodFailed
		w.r.neverStarted.record(final) // the final status from the kubelet
		w.grantedPods = map[types.UID]bool{}
		w.settle()
		if next := w.pod(); next == nil || next.UID == first.UID || !memberpod.Restores(next) || w.failure() != "" {
			t.Errorf("medium %q: failure %q, Pod %v, wrote %v", medium, w.failure(), next, w.writes.Log)
		}
	}
}

func TestAdviceForAnUnreadableSnapshotOnAVolumeDoesNotMentionASecret(t *testing.T) {
	onVolume := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "snapshots"}}
	s := &memberState{member: &v1alpha2.EtcdMember{}}
	s.member.Spec.Restore = &v1alpha2.MemberRestore{Source: onVolume}
	s.pod = &corev1.Pod{Status: corev1.PodStatus{InitContainerStatuses: []corev1.ContainerStatus{{
		Name: memberpod.FetchContainer, State: terminated(1),
	}}}}
	s.pod.Status.InitContainerStatuses[0].State.Terminated.Message = accessDeniedReport
	f := s.findFailure(provision.Decision{})
	if f == nil || strings.Contains(f.Message, "Secret") || !strings.Contains(f.Message, "on the volume") {
		t.Errorf("got %+v", f)
	}
}

// In none of these cases does the Pod wait for a failed fetch, so it must stay.
func TestNewCredentialsRestartOnlyAPodWhoseFetchFailed(t *testing.T) {
	for name, given := range map[string]func(*world){
		"a running fetch":                        func(*world) {},
		"a successful fetch, with etcd starting": func(w *world) { w.setFetchExit(0, "") },
		"a fetch that failed once, with etcd crashing since": func(w *world) {
			w.setFetchExit(1, accessDeniedReport)
			edit(w, w.pod(), func(pod *corev1.Pod) { pod.Status.ContainerStatuses[0].ContainerID = "containerd://1" })
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRestoringMember(t, nil)
			w.settle()
			first := w.pod().UID
			given(w)
			w.changeCredentials()
			w.settle()
			if w.pod() == nil || w.pod().UID != first {
				t.Errorf("wrote %v", w.writes.Log)
			}
		})
	}
}

// TestARestoringMemberInMemoryStartsOverOnlyIfEtcdNeverRan deletes the Pod in various states. If etcd may have run in it, a second
// restore would silently drop the writes that etcd acknowledged, so the member must report its data as lost. Each case changes
// the last status of a Pod that ended while its fetch was interrupted.
func TestARestoringMemberInMemoryStartsOverOnlyIfEtcdNeverRan(t *testing.T) {
	etcdOf := func(pod *corev1.Pod) *corev1.ContainerStatus { return &pod.Status.ContainerStatuses[0] }
	for name, tc := range map[string]struct {
		change     func(*corev1.Pod)
		startsOver bool
	}{
		"the fetch was interrupted": {func(*corev1.Pod) {}, true},
		"the fetch had succeeded":   {func(pod *corev1.Pod) { pod.Status.InitContainerStatuses[0].State.Terminated.ExitCode = 0 }, false},
		"etcd was started":          {func(pod *corev1.Pod) { etcdOf(pod).ContainerID = "containerd://1" }, false},
		"etcd has restarted":        {func(pod *corev1.Pod) { etcdOf(pod).RestartCount = 1 }, false},
		"the Pod has not ended":     {func(pod *corev1.Pod) { pod.Status.Phase = corev1.PodPending }, false},
		"etcd is shown as ended":    {func(pod *corev1.Pod) { etcdOf(pod).State = terminated(137) }, false},
		"the Pod restores nothing":  {func(pod *corev1.Pod) { pod.Spec.Containers[0].Args = pod.Spec.Containers[0].Args[:4] }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRestoringMember(t, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory })
			w.settle()
			first := w.pod().UID
			w.setFetchExit(137, "")
			final := w.pod()
			final.DeletionTimestamp, final.Status.Phase, final.Spec.NodeName = &metav1.Time{Time: w.now}, corev1.PodFailed, "n1"
			tc.change(final)
			w.r.neverStarted.record(final)
			w.removeObject(w.pod())
			w.grantedPods = map[types.UID]bool{}
			w.settle()
			startsOver := w.pod() != nil && w.pod().UID != first
			if startsOver != tc.startsOver || !startsOver && w.failure() != v1alpha2.FailureMemoryLost {
				t.Errorf("starts over: %v, failure %q", startsOver, w.failure())
			}
		})
	}
}

func TestTheCauseOfAFailedFetchIsReported(t *testing.T) {
	waiting := func(reason, message string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}
	}
	exitWith := func(code int32, reason task.Reason) corev1.ContainerState {
		text, err := task.Report{Succeeded: code == 0, Reason: reason, Message: "so it is"}.Encode()
		if err != nil {
			t.Fatal(err)
		}
		s := terminated(code)
		s.Terminated.Message = string(text)
		return s
	}
	const failed, tooNew = v1alpha2.FailureRestore, v1alpha2.FailureSnapshotTooNew
	none := corev1.ContainerState{}
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	for name, tc := range map[string]struct {
		now, before  corev1.ContainerState
		reason, word string // of the failure, and a part of its message; empty for no failure
	}{
		"the first fetch is running":          {running, none, "", ""},
		"the fetch succeeded":                 {exitWith(0, ""), none, "", ""},
		"the snapshot is missing":             {exitWith(1, task.SnapshotMissing), none, failed, "SnapshotMissing: so it is; put"},
		"a retry runs after a failure":        {running, exitWith(1, task.SnapshotDamaged), failed, "another snapshot"},
		"a retry waits after a failure":       {waiting("CrashLoopBackOff", "back-off"), exitWith(1, task.StoreFull), failed, "so it is"},
		"a snapshot of a newer minor version": {exitWith(1, task.SnapshotTooNew), none, tooNew, "spec.version"},
		"a Secret without a key":              {waiting("CreateContainerConfigError", "couldn't find key"), none, failed, "key"},
		"a fetch that ends without a report":  {terminated(137), none, failed, "Interrupted"},
	} {
		t.Run(name, func(t *testing.T) {
			f := containerFailure(corev1.ContainerStatus{Name: memberpod.FetchContainer, State: tc.now, LastTerminationState: tc.before})
			if f == nil && tc.reason != "" || f != nil && (f.Reason != tc.reason || !strings.Contains(f.Message, tc.word)) {
				t.Errorf("got %+v", f)
			}
		})
	}
}

// TestARejectedVolumeIsReportedTheSameWayForEveryContainer checks the exits of the launcher. It runs first in the
// container that fetches the snapshot, and in the one of etcd.
func TestARejectedVolumeIsReportedTheSameWayForEveryContainer(t *testing.T) {
	for code, reason := range launcherExitCodes {
		state := terminated(code)
		state.Terminated.Message = fmt.Sprintf(`{"reason":%q,"message":"so it is","volume":"v"}`, reason) + "\n"
		for name, c := range map[string]corev1.ContainerStatus{
			"at once":                  {State: state},
			"while it is retried":      {State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}}, LastTerminationState: state},
			"by the container of etcd": {Name: memberpod.EtcdContainer, State: state},
		} {
			if c.Name == "" {
				c.Name = memberpod.FetchContainer
			}
			if f := containerFailure(c); f == nil || f.Reason != reason || f.Message != "so it is" || f.ExitCode == nil || *f.ExitCode != code {
				t.Errorf("exit code %d %s: %+v, want %s", code, name, f, reason)
			}
		}
	}
}

func terminated(code int32) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}}
}

func TestTheProgressOfARestoreIsReported(t *testing.T) {
	running, waiting := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ContainerState{}
	at := func(step string) *v1alpha2.SnapshotProgress { return &v1alpha2.SnapshotProgress{Step: step} }
	for name, tc := range map[string]struct {
		fetch, etcd corev1.ContainerState
		upload      string                     // name of the file that the user sends with kubectl, if any
		answer      *v1alpha2.SnapshotProgress // of the fetch container; nil if it does not answer
		want        string                     // end of the message of the condition Ready
	}{
		"with a known size":    {running, waiting, "", &v1alpha2.SnapshotProgress{Bytes: 3 << 20, TotalBytes: 7 << 20}, ": 3 MiB of 7 MiB"},
		"with an unknown size": {running, waiting, "", &v1alpha2.SnapshotProgress{Bytes: 3 << 20}, "snapshot: 3 MiB"},
		"without an answer":    {running, waiting, "", nil, "fetching the snapshot"},
		"after the fetch":      {terminated(0), running, "", nil, "restoring the data from the snapshot and starting etcd"},
		"before an upload": {running, waiting, "old 1.db", at("Waiting"),
			"waiting for the snapshot: send it with \"kubectl etcd restore db -n prod --from './old 1.db' --apply\""},
		"before an upload, with no step reported": {running, waiting, "old.db", at(""), "--from './old.db' --apply\""},
		"when an upload begins":                   {running, waiting, "old.db", at("Streaming"), "fetching the snapshot"},
		"while an uploaded database is inspected": {running, waiting, "old.db", at("Verifying"), "fetching the snapshot"},
		"without an answer about an upload": {running, waiting, "old.db", nil,
			"fetching the snapshot old.db, which \"kubectl etcd restore\" sends"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRestoringMember(t, nil)
			w.settle()
			w.setFetchExit(0, "")
			edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Restore.Upload = tc.upload })
			edit(w, w.pod(), func(pod *corev1.Pod) {
				pod.Status.InitContainerStatuses[0].State, pod.Status.ContainerStatuses[0].State = tc.fetch, tc.etcd
				pod.Status.PodIP = "10.0.0.7"
			})
			w.r.FetchProgress = func(_ context.Context, ip string) (*v1alpha2.SnapshotProgress, error) {
				if tc.answer == nil || ip != "10.0.0.7" {
					return nil, kubetest.ErrCut
				}
				return tc.answer, nil
			}
			result, err := w.reconcileOnce()
			ready := meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionReady)
			if err != nil || !strings.HasSuffix(ready.Message, tc.want) || result.RequeueAfter == 0 {
				t.Errorf("the message is %q, the next pass follows after %s: %v", ready.Message, result.RequeueAfter, err)
			}
		})
	}
}
