package member

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

func TestWaitOfAPodIsExplainedByItsNewestEvent(t *testing.T) {
	const full, unbound = "Insufficient cpu", "pod has unbound immediate PersistentVolumeClaims"
	for name, c := range map[string]struct {
		unscheduled, events string // the reasons of the Events, the newest first
		age                 time.Duration
		reason, text        string
	}{
		"no Event":              {reason: v1alpha2.ReasonAwaitingKubelet, text: "on node1"},
		"a slow attachment":     {events: "FailedAttachVolume", reason: v1alpha2.ReasonAwaitingKubelet, text: "FailedAttachVolume: details"},
		"a slow pull":           {events: "Pulling FailedCreatePodSandBox", reason: v1alpha2.ReasonAwaitingKubelet, text: "Pulling: details"},
		"no sandbox":            {events: "FailedCreatePodSandBox FailedMount", reason: v1alpha2.ReasonSandboxFailed},
		"a slow provisioner":    {unscheduled: unbound, reason: v1alpha2.ReasonAwaitingBinding, text: unbound},
		"Karpenter":             {unscheduled: full, events: "FailedScheduling Nominated", reason: v1alpha2.ReasonAwaitingNode},
		"cluster autoscaler":    {unscheduled: full, events: "TriggeredScaleUp", reason: v1alpha2.ReasonAwaitingNode},
		"the node never comes":  {unscheduled: full, events: "TriggeredScaleUp", age: provision.NewNodeTimeout},
		"no node is on its way": {unscheduled: full, events: "NotTriggerScaleUp"},
	} {
		now := time.Unix(1_700_000_000, 0)
		s := &memberState{pod: &corev1.Pod{Spec: corev1.PodSpec{NodeName: "node1"}}, schedulingProblem: c.unscheduled}
		s.pod.CreationTimestamp = metav1.NewTime(now.Add(-c.age))
		if c.unscheduled != "" {
			s.pod.Status.Conditions = []corev1.PodCondition{
				{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable},
			}
		}
		var events []corev1.Event
		for i, reason := range strings.Fields(c.events) {
			events = append(events, corev1.Event{Reason: reason, Message: "details", LastTimestamp: metav1.Unix(now.Unix()-int64(i), 0)})
		}
		if got := provision.ExplainWait(s.pendingPod(events, now)); got.Reason != c.reason || !strings.Contains(got.Message, c.text) {
			t.Errorf("%s: got %+v, want %q with %q", name, got, c.reason, c.text)
		}
	}
}

func TestMemberWithAFullVolumeDoesNotWaitForTheBackOff(t *testing.T) {
	for name, repair := range map[string]func(*world){
		"a minute passes": func(w *world) { w.now = w.now.Add(provision.MaxBackOff) },
		"the volume grows": func(w *world) {
			edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
				c.Status.Capacity[corev1.ResourceStorage] = apiresource.MustParse("2Gi")
			})
		},
	} {
		w := newFullMember(t)
		pod := w.pod().UID
		w.requestSize("2Gi")
		if w.settle(); w.pod().UID != pod || w.failure() != v1alpha2.FailureDiskFull {
			t.Fatalf("%s: want the same Pod with DiskFull, got %+v", name, meta.FindStatusCondition(w.member().Status.Conditions, "Ready"))
		}
		repair(w)
		if w.settle(); w.pod().UID == pod {
			t.Errorf("%s: the member has no new Pod", name)
		}
	}
}

// newFullMember returns a world in which etcd has just exited, because its volume is full.
func newFullMember(t *testing.T) *world {
	t.Helper()
	w := newBoundMember(t)
	volume := string(w.pvc().UID)
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: volume}
	})
	edit(w, w.pod(), func(p *corev1.Pod) {
		end := &corev1.ContainerStateTerminated{ExitCode: 1, Message: "panic: no space left on device", FinishedAt: metav1.NewTime(w.now)}
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, State: corev1.ContainerState{Terminated: end}}}
	})
	return w
}

func TestABackOffKeepsThePodIfTheNextOneIsRefusedOrUnwanted(t *testing.T) {
	for says, given := range map[string]func(*world){
		"no root": func(w *world) { w.dryRunErr = forbidden("no root") },
		"is full": func(w *world) {
			edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
				m.Spec.Start, m.Spec.UpdateStrategy = 1, &v1alpha2.UpdateStrategy{Type: v1alpha2.UpdateOnDelete}
			})
		},
	} {
		w := newFullMember(t)
		pod := w.pod().UID
		given(w)
		w.now = w.now.Add(provision.MaxBackOff)
		writes := w.settle()
		ready := meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionReady)
		if w.pod().UID != pod || w.failure() != v1alpha2.FailureDiskFull || !strings.Contains(ready.Message, says) {
			t.Errorf("want the same Pod and %q, got %v and %q", says, writes, ready.Message)
		}
		w.requestSize("2Gi")
		if w.settle(); w.pvc().Spec.Resources.Requests.Storage().String() != "2Gi" {
			t.Errorf("%s: the Pod that stays holds up the expansion", says)
		}
	}
}

func TestARestoreDoesNotWaitForTheBackOffWhenItsStoreFailed(t *testing.T) {
	for _, c := range []struct {
		reason           string
		running, retried bool
	}{{"StoreUnreachable", false, true}, {"SnapshotMissing", false, true}, {"StoreFailed", true, false}, {"SnapshotDamaged", false, false}} {
		w := newRestoringMember(t, nil)
		w.settle()
		first := w.pod().UID
		w.setFetchExit(1, `{"reason":"`+c.reason+`","message":"no"}`)
		edit(w, w.pod(), func(p *corev1.Pod) {
			fetch := &p.Status.InitContainerStatuses[0]
			if fetch.State.Terminated.FinishedAt = metav1.NewTime(w.now); c.running {
				fetch.LastTerminationState, fetch.State = fetch.State, corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
			}
		})
		w.now = w.now.Add(provision.MaxBackOff)
		if writes := w.settle(); (w.pod().UID != first) != c.retried || !memberpod.Restores(w.pod()) {
			t.Errorf("%+v: wrote %v", c, writes)
		}
	}
}
