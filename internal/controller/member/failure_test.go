package member

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// queue remembers the added requests.
type queue struct {
	workqueue.TypedRateLimitingInterface[reconcile.Request]
	added []reconcile.Request
}

func (q *queue) Add(r reconcile.Request) { q.added = append(q.added, r) }

func exited(code int32, message string) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: message}}
}

func waiting(reason string) corev1.ContainerState {
	return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: "back-off 10s"}}
}

// status returns the status of a Pod with an etcd container. A running container with exactly 9 restarts has passed its startup probe:
// the tests use that number to say that etcd has started.
func status(state, last corev1.ContainerState, restarts int32) corev1.PodStatus {
	return corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
		Name: "etcd", Image: "etcd:v3.6.16", State: state, LastTerminationState: last, RestartCount: restarts,
		Started: new(state.Running != nil && restarts == 9),
	}}}
}

const (
	// dataLostOutput is the report of the launcher, which checks the volume before it starts etcd. It exits with 42 if the data is lost.
	dataLostOutput = `{"reason":"DataLost","message":"the volume is empty","volume":"v"}` + "\n"
	crashOutput    = `{"level":"info","ts":"1","msg":"starting"}
{"level":"fatal","ts":"2","caller":"etcdmain/etcd.go:1","msg":"discovery failed","error":"something new"}
`
	readErrorOutput  = `{"level":"fatal","ts":"2","caller":"etcdmain/etcd.go:1","msg":"failed to read WAL","error":"read: input/output error"}`
	corruptLogOutput = `{"level":"fatal","ts":"2","caller":"etcdmain/etcd.go:1","msg":"discovery failed","error":"walpb: crc mismatch"}`
)

var (
	running = corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	noState = corev1.ContainerState{}
	backOff = waiting("CrashLoopBackOff")
)

func TestTheFailureOfAMemberIsDerivedFromTheStatusOfItsPod(t *testing.T) {
	// times counts the exits in a row with this reason, and restarts the restarts of the container before the last exit.
	dataLost := func(times, restarts int32) *v1alpha2.MemberFailure {
		return &v1alpha2.MemberFailure{
			Reason: v1alpha2.FailureDataLost, Message: "the volume is empty", ExitCode: new(int32(42)), Times: times, RestartCount: restarts,
		}
	}
	crashing := func(code int32, logged string) *v1alpha2.MemberFailure {
		return &v1alpha2.MemberFailure{
			Reason: v1alpha2.FailureCrashing, ExitCode: &code, Times: 1, RestartCount: 2,
			Message: fmt.Sprintf("etcd keeps exiting with code %d: %s", code, logged),
		}
	}
	for _, tt := range []struct {
		name   string
		status corev1.PodStatus
		want   *v1alpha2.MemberFailure
	}{
		{"no status yet", corev1.PodStatus{}, nil},
		{"running", status(running, noState, 0), nil},
		{"the launcher reports lost data", status(exited(42, dataLostOutput), exited(1, ""), 1), dataLost(1, 1)},
		{"lost data, reported twice", status(exited(42, dataLostOutput), exited(42, dataLostOutput), 1), dataLost(2, 1)},
		{"lost data, in back-off", status(backOff, exited(42, "etcd-launcher: waiting\n"+dataLostOutput), 1), dataLost(1, 1)},
		{"lost data, and the next attempt is running", status(running, exited(42, dataLostOutput), 3), dataLost(1, 2)},
		{"lost data, but etcd has started since", status(running, exited(42, dataLostOutput), 9), nil},
		{"the launcher reports a damaged log", status(exited(47, `{"reason":"CorruptLog","message":"damaged","volume":"v"}`), noState, 0),
			&v1alpha2.MemberFailure{Reason: v1alpha2.FailureCorruptLog, Message: "damaged", ExitCode: new(int32(47)), Times: 1, Proven: true}},
		{"the launcher's exit code without its report", status(exited(42, "killed"), noState, 0), nil},
		{"exited once, for an unknown cause", status(exited(1, crashOutput), noState, 0), nil},
		{"keeps exiting", status(backOff, exited(1, crashOutput), 2), crashing(1, "discovery failed: something new")},
		{"keeps panicking", status(backOff, exited(2, "{}\npanic: tocommit is out of range\n"), 2),
			crashing(2, "tocommit is out of range")},
		{"no image", status(waiting("ImagePullBackOff"), noState, 0),
			&v1alpha2.MemberFailure{Reason: v1alpha2.FailureImage, Message: "the image etcd:v3.6.16 cannot be pulled"}},
		{"behind its scheduling gate", corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonSchedulingGated},
		}}, nil},
		{"no node", corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "0/3 nodes"},
		}}, &v1alpha2.MemberFailure{Reason: v1alpha2.FailureUnschedulable, Message: "0/3 nodes"}},
		{"the init container has finished", corev1.PodStatus{InitContainerStatuses: []corev1.ContainerStatus{
			{Name: "install-launcher", State: exited(0, ""), RestartCount: 3},
		}}, nil},
	} {
		var got *v1alpha2.MemberFailure
		if f := podFailure(&corev1.Pod{Status: tt.status}); f != nil {
			got = &f.MemberFailure
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
	stopping := &corev1.Pod{
		DeletionTimestamp: new(metav1.Now()), Status: status(exited(42, dataLostOutput), noState, 1),
	}
	if podFailure(stopping) != nil {
		t.Error("a Pod that is being deleted counts as failed")
	}
}

// TestEachExitIsCountedOnce replays the container states that the kubelet reports one after another. Each state comes with the expected
// reason and number of exits in a row. A state shows at most the last two exits, and exits that no state shows are not counted.
func TestEachExitIsCountedOnce(t *testing.T) {
	bad, other := exited(1, corruptLogOutput), exited(1, crashOutput) // a corrupt write-ahead log, and an unknown cause
	started := status(running, bad, 9)
	type observation struct {
		pod    corev1.PodStatus
		reason string
		times  int32
	}
	const none, log = "", v1alpha2.FailureCorruptLog
	for _, tt := range []struct {
		name         string
		observations []observation
	}{
		{"three exits, each seen in several states", []observation{
			{status(bad, noState, 0), log, 1}, {status(running, bad, 1), log, 1}, {status(bad, bad, 1), log, 2},
			{status(backOff, bad, 1), log, 2}, {status(running, bad, 2), log, 2}, {status(bad, bad, 2), log, 3}, {status(backOff, bad, 2), log, 3},
		}},
		{"the first state shows two exits", []observation{{status(bad, bad, 1), log, 2}, {status(backOff, bad, 1), log, 2}}},
		{"missed exits", []observation{{status(backOff, bad, 1), log, 1}, {status(backOff, bad, 5), log, 2}, {status(bad, bad, 7), log, 4}}},
		{"an exit with another cause resets the count", []observation{
			{status(backOff, bad, 3), log, 1}, {status(backOff, other, 4), v1alpha2.FailureCrashing, 1}, {status(backOff, bad, 5), log, 1},
		}},
		{"an exit with another cause resets the count, also if it is seen only afterwards", []observation{
			{status(backOff, bad, 3), log, 1}, {status(bad, other, 5), log, 1},
		}},
		{"a start resets the count", []observation{{status(bad, bad, 1), log, 2}, {started, none, 0}, {status(bad, noState, 9), log, 1}}},
		{"waiting to restart", []observation{{status(bad, bad, 1), log, 2}, {status(waiting("ContainerCreating"), bad, 1), log, 2}}},
	} {
		w := newWorld(t, nil)
		w.settle()
		start, since := w.now, metav1.Time{}
		for i, observation := range tt.observations {
			w.now = start.Add(time.Duration(i+1) * time.Second)
			edit(w, w.pod(), func(p *corev1.Pod) { p.Status = observation.pod })
			w.settle()
			f := w.member().Status.Failure
			if f == nil {
				f = &v1alpha2.MemberFailure{Since: &metav1.Time{}}
			}
			if f.Reason != observation.reason || f.Times != observation.times {
				t.Errorf("%s: observation %d: got %s %d times, want %s %d times", tt.name, i, f.Reason, f.Times, observation.reason, observation.times)
			}
			if i > 0 && observation.reason == tt.observations[i-1].reason && !f.Since.Equal(&since) {
				t.Errorf("%s: observation %d: the same failure starts at %s, want %s", tt.name, i, f.Since, since)
			}
			if (i == 0 || observation.reason != tt.observations[i-1].reason) && observation.reason != none && !f.Since.Time.Equal(w.now) {
				t.Errorf("%s: observation %d: the new failure starts at %s", tt.name, i, f.Since)
			}
			since = *f.Since
			w.wantWrites(nil)
		}
	}
}

func TestAFailureStaysRecordedAcrossPodsUntilEtcdStarts(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(exited(1, corruptLogOutput), noState, 0) })
	w.settle()
	since := w.member().Status.Failure.Since
	w.now = w.now.Add(time.Minute)
	w.removeObject(w.pod())
	w.settle()
	if f := w.member().Status.Failure; f == nil || f.Times != 1 || !f.Since.Equal(since) {
		t.Fatalf("after the Pod was replaced, the failure is %+v", f)
	}
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(exited(1, corruptLogOutput), noState, 0) })
	w.settle()
	if f := w.member().Status.Failure; f == nil || f.Times != 2 || !f.Since.Equal(since) {
		t.Fatalf("after the second exit, the failure is %+v", f)
	}
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(running, noState, 9) })
	w.settle()
	if f := w.member().Status.Failure; f != nil {
		t.Errorf("etcd has started, but the failure is still %+v", f)
	}
}

// TestAnExitOfAnEarlierPodIsNotCountedAgain has a cache that still shows the Pod in which etcd crashed, while the status of the member
// already describes the next Pod.
func TestAnExitOfAnEarlierPodIsNotCountedAgain(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(exited(1, corruptLogOutput), noState, 0) })
	w.settle()
	crashed := w.pod()
	w.removeObject(w.pod())
	w.settle()
	for name, cached := range map[string]*corev1.Pod{
		"the crashed Pod": crashed,
		"the crashed Pod, which is being deleted": func() *corev1.Pod {
			p := crashed.DeepCopy()
			p.DeletionTimestamp = new(metav1.Now())
			return p
		}(),
	} {
		w.r.Client = staleClient(w, cached)
		w.wantWrites(nil)
		if f := w.member().Status.Failure; f == nil || f.Times != 1 {
			t.Errorf("the cache shows %s: the failure is %+v", name, f)
		}
	}
}

func TestAnIdleMemberIsReadOnlyFromTheCache(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(running, exited(1, crashOutput), 9) })
	w.settle()
	w.r.APIReader = interceptor.NewClient(w.api, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
			t.Errorf("read %s from the API server", key.Name)
			return nil
		},
	})
	w.wantWrites(nil)
}

// Some errors prove damaged data only if etcd exits with them twice. A new Pod gets that second run without waiting for the kubelet's
// back-off.
func TestThePodIsReplacedOnceIfOnlyASecondExitWouldProveTheFailure(t *testing.T) {
	for _, tt := range []struct {
		name      string
		hasServed bool // the status records that etcd has run on the volume
		status    corev1.PodStatus
		replaced  bool
	}{
		{"in back-off after a log that etcd could not read", true, status(backOff, exited(1, readErrorOutput), 1), true},
		{"already running once more", true, status(running, exited(1, readErrorOutput), 1), false},
		{"exited twice", true, status(exited(1, readErrorOutput), exited(1, readErrorOutput), 1), false},
		{"proven by a checksum", true, status(backOff, exited(1, corruptLogOutput), 1), false},
		{"a reason that a second exit does not prove", true, status(backOff, exited(1, crashOutput), 3), false},
		{"reported by the launcher, which needs no confirmation", true, status(backOff, exited(42, dataLostOutput), 1), false},
		{"a member that has never served", false, status(backOff, exited(1, readErrorOutput), 1), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.settle()
			edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
				if tt.hasServed {
					m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "1", VolumeUID: m.Status.VolumeUID}
				}
			})
			first := w.pod().UID
			for range 3 {
				edit(w, w.pod(), func(p *corev1.Pod) { p.Status = tt.status })
				w.settle()
			}
			if replaced := w.pod().UID != first; replaced != tt.replaced {
				t.Errorf("replaced the Pod: %v", replaced)
			}
			if deletes := strings.Count(strings.Join(w.writes.Log, ","), "delete"); tt.replaced && deletes != 1 {
				t.Errorf("%d Pods were deleted: %v", deletes, w.writes.Log)
			}
		})
	}
}

func TestAVolumeTooSmallForEtcdIsReported(t *testing.T) {
	full := readExit(t, "testdata/exits/disk-small-3.6.16.txt")
	for size, tooSmall := range map[string]bool{"100Mi": true, "1Gi": false} {
		w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Size = apiresource.MustParse(size) })
		w.settle()
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(corev1.ContainerState{Terminated: full}, noState, 0) })
		w.settle()
		message := w.member().Status.Failure.Message
		hint := "spec.storage.size is " + size + " and should be at least 192Mi"
		if w.failure() != v1alpha2.FailureDiskFull || strings.Contains(message, hint) != tooSmall ||
			strings.Contains(message, "any file") == tooSmall {
			t.Errorf("%s: %s %q", size, w.failure(), message)
		}
	}
}

func TestOnlyAnUnexpectedRemovalCausesAWarning(t *testing.T) {
	for removal, warns := range map[*v1alpha2.MemberRemoval]bool{
		nil:                         true,
		{Reason: "RemovedFromEtcd"}: true, // the cluster controller has noticed the removal first
		{Reason: "ScaledDown"}:      false,
	} {
		w := newWorld(t, nil)
		w.settle()
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Removal = removal })
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(exited(0, ""), noState, 0) })
		w.settle()
		if events := w.drainEvents(); strings.Contains(events, "Warning RemovedFromEtcd") != warns {
			t.Errorf("with the removal %+v, the events are: %s", removal, events)
		}
	}
}

func TestAMissingStorageClassIsNamed(t *testing.T) {
	w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.StorageClassName = new("fsat") })
	w.settle()
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { c.Status.Phase = corev1.ClaimPending })
	w.rejectPod("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found")
	const want = " gets no volume: the StorageClass fsat does not exist: check the name, or create it"
	if f := w.member().Status.Failure; f == nil || !strings.HasSuffix(f.Message, want) {
		t.Errorf("got %+v", f)
	}
}

// A member that joins starts before the member that it replaces is removed, so it needs extra room. An initial member does not.
func TestAnUnschedulableNewMemberIsReportedToNeedRoomForOneMore(t *testing.T) {
	for _, joins := range []bool{true, false} {
		w := newWorld(t, nil)
		w.settle()
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Bootstrap = !joins })
		edit(w, w.pod(), func(p *corev1.Pod) {
			p.Status = corev1.PodStatus{Conditions: []corev1.PodCondition{{
				Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "anti-affinity",
			}}}
		})
		w.settle()
		if message := w.member().Status.Failure.Message; strings.Contains(message, "capacity for one more") != joins {
			t.Errorf("new member: %t, message: %q", joins, message)
		}
	}
}

func TestTheConditionReadySaysWhyAMemberDoesNotServe(t *testing.T) {
	ready := corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}
	broken := status(exited(42, `{"reason":"DataLost","message":"gone"}`), corev1.ContainerState{}, 0)
	up := status(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ContainerState{}, 9)
	for _, tt := range []struct {
		name   string
		pod    corev1.PodStatus
		voter  bool
		status metav1.ConditionStatus
		reason string
	}{
		{"serving", ready, true, metav1.ConditionTrue, v1alpha2.ReasonMemberServing},
		{"starting", corev1.PodStatus{}, true, metav1.ConditionFalse, v1alpha2.ReasonMemberStarting},
		{"etcd runs as a learner", up, false, metav1.ConditionFalse, v1alpha2.ReasonMemberStarting},
		{"a voter runs but is not ready, as without a quorum", up, true, metav1.ConditionFalse, v1alpha2.ReasonMemberNotServing},
		{"the data is lost", broken, true, metav1.ConditionFalse, v1alpha2.FailureDataLost},
	} {
		w := newWorld(t, nil)
		w.settle()
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Status.IsVoter = tt.voter })
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = tt.pod })
		w.settle()
		found := false
		for _, c := range w.member().Status.Conditions {
			found = found || c.Type == v1alpha2.ConditionReady && c.Status == tt.status && c.Reason == tt.reason && c.Message != ""
		}
		if !found {
			t.Errorf("%s: %+v", tt.name, w.member().Status.Conditions)
		}
		w.wantWrites(nil)
	}
}

func TestVersionDriftIsReadFromTheImage(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Version = "3.6.17" })
	w.settle()
	m := w.member()
	for _, c := range m.Status.Conditions {
		if c.Type == v1alpha2.ConditionVersionDrifted && c.Status == metav1.ConditionTrue && m.Status.Version == "3.6.16" {
			return
		}
	}
	t.Errorf("got %s, %+v", m.Status.Version, m.Status.Conditions)
}
