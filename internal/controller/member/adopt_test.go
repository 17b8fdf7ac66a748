package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// newRecreatedMember returns a world in which the EtcdMember of a voter was deleted and then created again for the existing volume.
// The tests call such a member adopted. The Pod of the deleted EtcdMember still exists.
func newRecreatedMember(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Status.MemberID, m.Status.IsVoter = "a1", true
		m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: m.Status.VolumeUID}
	})
	w.settle()
	m := w.member()
	w.removeObject(m)
	again := &v1alpha2.EtcdMember{
		Namespace: m.Namespace, Name: m.Name, Labels: m.Labels, OwnerReferences: m.OwnerReferences,
		Spec: *m.Spec.DeepCopy(),
	}
	again.Spec.Bootstrap, again.Spec.InitialCluster = false, m.Name+"="+m.Spec.PeerURL
	if err := w.api.Create(t.Context(), again); err != nil {
		t.Fatal(err)
	}
	w.writes.Log = nil
	return w
}

// restoreIdentity copies the member ID from the annotation of the volume into the member's status, as the cluster controller does.
func (w *world) restoreIdentity() {
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		pvc := w.pvc()
		m.Status.MemberID, m.Status.IsVoter = pvc.Annotations[v1alpha2.AnnotationMemberID], true
		m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: m.Status.MemberID, VolumeUID: string(pvc.UID)}
	})
}

func TestVolumeAndPodAreAnnotatedWithTheMemberID(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	recordMemberID := func(voter bool) {
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
			m.Status.IsVoter = voter
			m.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: m.Status.VolumeUID}
		})
		w.settle()
	}
	for _, votes := range []bool{false, true} { // the ID must be known before the first vote
		recordMemberID(votes)
		onVolume, onPod := w.pvc().Annotations[v1alpha2.AnnotationMemberID], w.pod().Annotations[v1alpha2.AnnotationMemberID]
		if onVolume != "a1" || onPod != "a1" {
			t.Errorf("voter: %t; the volume has the member ID %q, the Pod has %q", votes, onVolume, onPod)
		}
	}
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { delete(c.Annotations, v1alpha2.AnnotationMemberID) })
	w.wantWrites([]string{"patch data-a"})
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Status.Incarnation, m.Status.IsVoter = nil, false })
	w.settle()
	if id := w.pvc().Annotations[v1alpha2.AnnotationMemberID]; id != "a1" {
		t.Errorf("the member ID on the volume was removed or changed: %q", id)
	}
}

// TestAnAdoptedMemberStartsOnItsDataWhateverFails injects each fault at each write, and varies after how many passes the member ID is
// restored. The next Pod must always start on the old volume, without a grant (the permission to start on an empty volume).
func TestAnAdoptedMemberStartsOnItsDataWhateverFails(t *testing.T) {
	const limit = 4
	for restoreAt := range limit {
		for n := range limit {
			for _, f := range faultsAt(n) {
				w := newRecreatedMember(t)
				volume := w.pvc().UID
				w.writes = f
				for range restoreAt {
					if _, err := w.reconcileOnce(); err != nil {
						w.restartOperator()
					}
				}
				w.restoreIdentity()
				w.settle()
				if w.failure() != "" {
					t.Errorf("want no failure while the previous Pod still exists, got %s", w.failure())
				}
				w.removeObject(w.pod()) // as the garbage collector does
				w.settle()
				pod := w.pod()
				if pod == nil || memberpod.HoldsGrant(pod) || memberpod.IsGated(pod) || !memberpod.StartsOn(pod, volume) || w.failure() != "" {
					t.Fatalf("identity restored after %d passes, fault %+v at write %d: %q, %v", restoreAt, f, n, w.failure(), w.writes.Log)
				}
			}
		}
	}
}

func TestAnAdoptedMemberWithoutVolumeNeverStartsEmpty(t *testing.T) {
	for _, restored := range []bool{false, true} {
		w := newRecreatedMember(t)
		if restored {
			w.restoreIdentity()
		}
		w.removeObject(w.pod())
		w.removeObject(w.pvc())
		w.settle()
		if w.pod() != nil || w.pvc() != nil || w.failure() != v1alpha2.FailureVolumeMissing {
			t.Errorf("identity restored: %v, failure %q, wrote %v", restored, w.failure(), w.writes.Log)
		}
	}
}

// orphanRunningPod changes a Pod as "kubectl delete --cascade=orphan" does.
func orphanRunningPod(p *corev1.Pod) {
	p.OwnerReferences = nil
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.EtcdContainer, State: running}}
}

// TestAnOrphanedPodIsAdopted checks that a member becomes the owner of a running Pod without one, if it would create the same Pod. The
// Pod then runs on until a restart is requested (spec.start). Other Pods are left alone, and the member reports NameTaken.
func TestAnOrphanedPodIsAdopted(t *testing.T) {
	const limit = 5
	for n := range limit {
		for _, f := range faultsAt(n) {
			w := newRecreatedMember(t)
			edit(w, w.pod(), orphanRunningPod)
			running := w.pod().UID
			w.writes = f
			w.restoreIdentity()
			w.settle()
			if pod := w.pod(); pod == nil || pod.UID != running || !identity.ControlledBy(pod, w.member().UID) || w.failure() != "" {
				t.Fatalf("fault %+v at write %d: %q, %v", f, n, w.failure(), w.writes.Log)
			}
			edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Start++ })
			w.settle()
			if pod := w.pod(); pod != nil && pod.UID == running {
				t.Fatalf("the adopted Pod is not restarted: %v", w.writes.Log)
			}
		}
	}

	for name, change := range map[string]func(*corev1.Pod){
		"of another cluster": func(p *corev1.Pod) { p.Labels[v1alpha2.LabelClusterUID] = "other" },
		"created with other settings": func(p *corev1.Pod) {
			p.Annotations[v1alpha2.AnnotationTemplate] = "other"
		},
		"created for another volume": func(p *corev1.Pod) { p.Spec.Containers[0].Args = nil },
		"not running":                func(p *corev1.Pod) { p.Status.ContainerStatuses = nil },
	} {
		w := newRecreatedMember(t)
		edit(w, w.pod(), func(p *corev1.Pod) { orphanRunningPod(p); change(p) })
		w.restoreIdentity()
		w.settle()
		if w.pod() == nil || len(w.pod().OwnerReferences) != 0 || w.failure() != v1alpha2.FailureNameTaken {
			t.Errorf("a Pod that is %s: failure %q, wrote %v", name, w.failure(), w.writes.Log)
		}
	}
}
