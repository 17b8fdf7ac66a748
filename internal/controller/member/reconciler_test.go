package member

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

func inMemory(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory }

// firstStart lists the writes of a member's first start: create the volume, create the Pod behind a scheduling gate, record the grant
// as used, remove the gate, and update the status. A grant is the permission to start etcd once on an empty volume.
var firstStart = []string{"create data-a", "create a", "status", "patch a", "status"}

func (w *world) wantWrites(want []string) {
	w.t.Helper()
	if got := w.settle(); !slices.Equal(want, got) {
		w.t.Fatalf("wrote %v, want %v", got, want)
	}
}

func TestTheGrantIsRecordedAsUsedBeforeThePodLosesItsSchedulingGate(t *testing.T) {
	w := newWorld(t, nil)
	w.wantWrites(firstStart)
	m, pod := w.member(), w.pod()
	if memberpod.IsGated(pod) || !memberpod.HoldsGrant(pod) || !memberpod.StartsOn(pod, w.pvc().UID) {
		t.Errorf("the Pod is not released to start on its volume: %+v", pod.Spec)
	}
	want := v1alpha2.StartGrant{State: v1alpha2.GrantUsed, PodUID: string(pod.UID), VolumeUID: string(w.pvc().UID)}
	if diff := cmp.Diff(&want, m.Status.Grant); diff != "" {
		t.Error(diff)
	}
	w.wantWrites(nil)
	if len(w.events) != 2 {
		t.Errorf("%d events for a volume and a Pod", len(w.events))
	}
}

func TestAFirstStartSurvivesAFaultAtEveryWrite(t *testing.T) {
	for n := range firstStart {
		for _, f := range faultsAt(n) {
			for _, medium := range []func(*v1alpha2.EtcdCluster){nil, inMemory} {
				w := newWorld(t, medium)
				w.writes = f
				w.settle()
				pod := w.pod()
				if pod == nil || memberpod.IsGated(pod) || w.failure() != "" {
					t.Errorf("fault %+v at write %d: no start: %v", f, n, w.writes.Log)
				}
			}
		}
	}
}

func TestADeletedPodIsCreatedAgainWithoutAGrant(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.removeObject(w.pod())
	w.settle()
	if pod := w.pod(); pod == nil || memberpod.HoldsGrant(pod) || memberpod.IsGated(pod) {
		t.Errorf("got %+v", pod)
	}
}

func TestAnInitialMemberMayNotFormANewClusterOnceAClusterIDIsRecorded(t *testing.T) {
	w := newWorld(t, nil)
	cluster := &v1alpha2.EtcdCluster{}
	w.get(cluster, "db")
	edit(w, cluster, func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "c1" })
	w.settle()
	for _, arg := range w.pod().Spec.Containers[0].Args {
		if arg == "--initial-cluster-state=new" {
			t.Error("the initial member may form another cluster")
		}
	}
}

// The first Pod has used the grant (see firstStart) and is gone. change produces the last state of that Pod that the operator saw.
func TestTheNextPodGetsTheGrantOnlyIfEtcdProvablyNeverStarted(t *testing.T) {
	for _, tt := range []struct {
		name    string
		change  func(*corev1.Pod)
		granted bool
	}{
		{"deleted before it was scheduled", func(p *corev1.Pod) { p.DeletionTimestamp = new(metav1.Now()) }, true},
		{"deleted on a node", func(p *corev1.Pod) { p.DeletionTimestamp, p.Spec.NodeName = new(metav1.Now()), "node1" }, false},
		{"deleted on a node that had not pulled the image", func(p *corev1.Pod) { setFinalStatus(p, "") }, true},
		{"deleted on a node that had started etcd", func(p *corev1.Pod) { setFinalStatus(p, "containerd://1") }, false},
		{"rejected by the kubelet", func(p *corev1.Pod) {
			p.Spec.NodeName, p.Status = "node1", corev1.PodStatus{Phase: corev1.PodFailed, Message: "Pod was rejected: too little CPU"}
		}, true},
		{"gone without proof that etcd never started", func(*corev1.Pod) {}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.settle()
			pod := w.pod()
			w.removeObject(w.pod())
			tt.change(pod)
			w.r.neverStarted.record(pod)
			w.grantedPods = map[types.UID]bool{}
			w.settle()
			if got := memberpod.HoldsGrant(w.pod()); got != tt.granted {
				t.Errorf("the next Pod holds a grant: %v", got)
			}
		})
	}
	w := newWorld(t, nil)
	w.settle()
	pod := w.pod()
	w.removeObject(w.pod())
	pod.DeletionTimestamp = new(metav1.Now())
	w.r.neverStarted.record(pod)
	w.restartOperator()
	w.settle()
	if memberpod.HoldsGrant(w.pod()) {
		t.Error("a restarted operator counts a grant as unused without proof")
	}
}

// setFinalStatus sets the final status that the kubelet reports for a deleted Pod. The kubelet also reports a
// container as terminated if it never existed.
func setFinalStatus(p *corev1.Pod, container string) {
	p.DeletionTimestamp, p.Spec.NodeName, p.Status.Phase = new(metav1.Now()), "node1", corev1.PodFailed
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, ContainerID: container, State: terminated(137)}}
}

func TestThePodHandlerRecordsPodsAndEnqueuesMembers(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	pod := w.pod()
	pod.DeletionTimestamp = new(metav1.Now())
	q := &queue{}
	w.r.podHandler().Delete(t.Context(), event.DeleteEvent{Object: pod}, q)
	if !w.r.neverStarted.contains(w.key, string(pod.UID)) || len(q.added) != 1 || q.added[0].NamespacedName != w.key {
		t.Errorf("recorded %v, enqueued %v", w.r.neverStarted.pods, q.added)
	}
	w.r.neverStarted.forget(w.key)
	if w.r.neverStarted.contains(w.key, string(pod.UID)) {
		t.Error("the record of a deleted member remains")
	}
}

func TestDeletingAMemberDuringAPassCausesNoError(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	pod := w.pod()
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	if err := w.api.Status().Update(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	attempts := 0
	w.r.Client = interceptor.NewClient(w.api, interceptor.Funcs{SubResourcePatch: func(
		_ context.Context, _ client.Client, _ string, o client.Object, _ client.Patch, _ ...client.SubResourcePatchOption,
	) error {
		attempts++
		return apierrors.NewNotFound(schema.GroupResource{Resource: "etcdmembers"}, o.GetName())
	}})
	if _, err := w.reconcileOnce(); err != nil || attempts == 0 {
		t.Errorf("after %d attempts to write the status: %v", attempts, err)
	}
}

func TestAMemberInMemoryIsLostWithItsPod(t *testing.T) {
	w := newWorld(t, inMemory)
	w.wantWrites(firstStart[1:])
	if got := w.member().Status.VolumeUID; got != string(w.pod().UID) {
		t.Errorf("the volume is %q, the Pod %q", got, w.pod().UID)
	}
	w.removeObject(w.pod())
	w.wantWrites([]string{"status"})
	if w.failure() != v1alpha2.FailureMemoryLost {
		t.Errorf("got %q", w.failure())
	}
}

func TestAMissingVolumeIsNotCreatedAgain(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.removeObject(w.pod())
	w.removeObject(w.pvc())
	w.wantWrites([]string{"status"})
	if w.failure() != v1alpha2.FailureVolumeMissing {
		t.Errorf("got %q", w.failure())
	}
}

func TestAPausedMemberKeepsItsVolumeAndStartsOnItAgain(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	volume := w.pvc().UID
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Dormant = true })
	w.wantWrites([]string{"delete a", "status"})
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Dormant = false })
	w.wantWrites([]string{"create a", "patch a", "status"})
	if w.pvc().UID != volume || memberpod.HoldsGrant(w.pod()) || !memberpod.StartsOn(w.pod(), volume) {
		t.Error("the member does not start on its previous data")
	}
}

func TestARemovedMemberLosesItsPodThenItsVolume(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "Shrink"} })
	w.wantWrites([]string{"status"})
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Removal.Confirmed = true })
	w.wantWrites([]string{"delete a", "delete data-a", "status"})
}

func TestAPodThatChangedSinceItWasReadIsNotDeleted(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	outdated := w.pod()
	outdated.Status.Phase = corev1.PodFailed
	if err := w.r.Client.Status().Update(t.Context(), outdated); err != nil {
		t.Fatal(err)
	}
	outdated.ResourceVersion = "1"
	w.r.APIReader = staleClient(w, outdated)
	if _, err := w.reconcileOnce(); err != nil {
		t.Fatal(err)
	}
	if w.pod() == nil {
		t.Error("a Pod was deleted although it had changed since it was observed")
	}
}

func TestAGrantIsNotUsedIfTheMemberChangedSinceItWasRead(t *testing.T) {
	w := newWorld(t, nil)
	for w.pod() == nil {
		if _, err := w.reconcileOnce(); err != nil {
			t.Fatal(err)
		}
	}
	before := w.member()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: "volume"}
	})
	w.r.APIReader = staleClient(w, before)
	w.r.Client = staleClient(w, before)
	if _, err := w.reconcileOnce(); err != nil {
		t.Fatal(err)
	}
	if grant := w.member().Status.Grant; grant.State != v1alpha2.GrantOpen {
		t.Errorf("the member has run before, but its grant was used: %+v", grant)
	}
}

func TestCachedStateIsConfirmedBeforeEachStep(t *testing.T) {
	w := newWorld(t, nil)
	unpaused := w.member()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Dormant = true })
	w.r.Client = staleClient(w, unpaused)
	w.settle()
	if w.pod() != nil || w.pvc() != nil {
		t.Error("the member was started because the cache did not show yet that it is paused")
	}

	w = newWorld(t, nil)
	w.settle()
	w.r.Client = clientWithout(w, identity.PVCName(w.key.Name))
	w.wantWrites(nil)
	if w.failure() != "" {
		t.Error("a volume that only the cache misses counts as missing")
	}
}

func TestObjectsOfOthersAreLeftAlone(t *testing.T) {
	for _, name := range []string{"a", "data-a"} { // a foreign Pod or claim has the name that the member needs
		w := newWorld(t, nil)
		meta := metav1.ObjectMeta{Namespace: w.key.Namespace, Name: w.key.Name}
		var o client.Object = &corev1.Pod{ObjectMeta: meta}
		if name == "data-a" {
			meta.Name = identity.PVCName(w.key.Name)
			o = &corev1.PersistentVolumeClaim{ObjectMeta: meta}
		}
		if err := w.api.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		w.writes.Log = nil
		w.wantWrites([]string{"status"})
		m := w.member()
		if w.failure() != v1alpha2.FailureNameTaken || m.Status.VolumeUID != "" || m.Status.PodUID != "" {
			t.Errorf("%s: %q, status %+v", name, w.failure(), m.Status)
		}
		edit(w, m, func(m *v1alpha2.EtcdMember) {
			m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "Shrink", Confirmed: true}
		})
		w.wantWrites([]string{"status"})
	}
}

func TestNothingIsCreatedWithoutAnEnabledCluster(t *testing.T) {
	for name, change := range map[string]func(*world, *v1alpha2.EtcdCluster){
		"deleted": func(w *world, c *v1alpha2.EtcdCluster) { w.removeObject(c) },
		"replaced by another cluster of the same name": func(w *world, c *v1alpha2.EtcdCluster) {
			w.removeObject(c)
			recreated := &v1alpha2.EtcdCluster{Namespace: c.Namespace, Name: c.Name, Spec: c.Spec}
			if err := w.api.Create(w.t.Context(), recreated); err != nil {
				w.t.Fatal(err)
			}
		},
		"disabled": func(w *world, c *v1alpha2.EtcdCluster) {
			edit(w, c, func(c *v1alpha2.EtcdCluster) {
				c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
			})
		},
	} {
		w := newWorld(t, nil)
		cluster := &v1alpha2.EtcdCluster{}
		w.get(cluster, "db")
		change(w, cluster)
		w.settle()
		if w.pod() != nil || w.pvc() != nil {
			t.Errorf("%s: a Pod or volume was created", name)
		}
	}
}

func TestTheRoleLabelOfThePodShowsWhetherTheMemberVotes(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	if got := w.pod().Labels[v1alpha2.LabelRole]; got != v1alpha2.RoleLearner {
		t.Errorf("a new Pod is a %s", got)
	}
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Status.IsVoter = true })
	w.wantWrites([]string{"patch a", "status"})
	if got := w.pod().Labels[v1alpha2.LabelRole]; got != v1alpha2.RoleVoter {
		t.Errorf("a voter's Pod is a %s", got)
	}
}

func TestRemovedLabelsOfAVolumeAreRestoredAndItsMemberUIDStays(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
		c.Labels = nil
		c.Annotations[v1alpha2.AnnotationMemberUID] = "an-earlier-one"
	})
	w.wantWrites([]string{"patch data-a"})
	pvc := w.pvc()
	if pvc.Labels[v1alpha2.LabelMember] != w.key.Name || pvc.Annotations[v1alpha2.AnnotationMemberUID] != "an-earlier-one" {
		t.Errorf("got %v, %v", pvc.Labels, pvc.Annotations)
	}
}

// staleClient returns a client that reads an old version of one object.
func staleClient(w *world, old client.Object) client.Client {
	return interceptor.NewClient(w.api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			switch to := o.(type) {
			case *v1alpha2.EtcdMember:
				if from, ok := old.(*v1alpha2.EtcdMember); ok {
					from.DeepCopyInto(to)
					return nil
				}
			case *corev1.Pod:
				if from, ok := old.(*corev1.Pod); ok {
					from.DeepCopyInto(to)
					return nil
				}
			}
			return c.Get(ctx, key, o, opts...)
		},
	})
}

// clientWithout returns a client that does not find the object with this name.
func clientWithout(w *world, name string) client.Client {
	return interceptor.NewClient(w.api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if key.Name == name {
				key.Name = fmt.Sprintf("no-%s", name)
			}
			return c.Get(ctx, key, o, opts...)
		},
	})
}
