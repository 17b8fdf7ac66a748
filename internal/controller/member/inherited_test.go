package member

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// newInheritedWorld returns a world with an inherited member: version 0.5 of the operator created its Pod and its PVC. This operator
// has converted the EtcdMember, and has not changed the Pod or the labels of the PVC yet.
func newInheritedWorld(t *testing.T, medium v1alpha2.StorageMedium) *world {
	t.Helper()
	w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium, c.Status.ClusterID = medium, "c1" })
	labels := map[string]string{v1alpha2.LabelCluster: "db", "app.kubernetes.io/component": w.key.Name, "team": "storage"}
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: w.key.Namespace, Name: name, Labels: labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(w.member(), v1alpha2.GroupVersion.WithKind("EtcdMember"))},
		}
	}
	pvc := &corev1.PersistentVolumeClaim{ObjectMeta: meta("data-" + w.key.Name)}
	data := corev1.Volume{
		Name:     "data",
		EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory},
	}
	if medium != v1alpha2.StorageMediumMemory {
		c := &v1alpha2.EtcdCluster{}
		w.get(c, "db")
		storage.SharePVC(c, pvc)
		data.VolumeSource = corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: pvc.Name}}
		if err := w.api.Create(t.Context(), pvc); err != nil {
			t.Fatal(err)
		}
	}
	pod := &corev1.Pod{ObjectMeta: meta(w.key.Name), Spec: corev1.PodSpec{
		Containers: []corev1.Container{{Name: "etcd", Image: "etcd:v3.6.16", Command: []string{"etcd", "--data-dir=/var/lib/etcd"}}},
		Volumes:    []corev1.Volume{data},
	}}
	if err := w.api.Create(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.DataDirectory = "."
		m.Status = v1alpha2.EtcdMemberStatus{
			MemberID: "a1", IsVoter: true, Incarnation: &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: string(pvc.UID)},
		}
		if medium == v1alpha2.StorageMediumMemory {
			m.Status.Incarnation.VolumeUID = string(pod.UID)
		}
	})
	w.writes.Log = nil
	return w
}

func TestInheritedObjectsOnlyGetLabels(t *testing.T) {
	for medium, writes := range map[v1alpha2.StorageMedium][]string{
		v1alpha2.StorageMediumDefault: {"patch data-a", "patch a", "status"}, v1alpha2.StorageMediumMemory: {"patch a", "status"},
	} {
		w := newInheritedWorld(t, medium)
		before := w.pod()
		w.wantWrites(writes)
		pod := w.pod()
		if pod.UID != before.UID || !equality.Semantic.DeepEqual(pod.Spec, before.Spec) {
			t.Errorf("%q: the Pod has changed: %+v", medium, pod.Spec)
		}
		objects := []metav1.Object{pod}
		if pvc := w.pvc(); pvc != nil {
			objects = append(objects, pvc)
		}
		for _, o := range objects {
			labels := o.GetLabels()
			if labels["app.kubernetes.io/component"] != "member" || labels["team"] != "storage" || labels[v1alpha2.LabelMember] != w.key.Name {
				t.Errorf("%q: %T has the labels %v", medium, o, labels)
			}
			if !identity.ControlledBy(o, w.member().UID) {
				t.Errorf("%q: %T has the owners %v", medium, o, o.GetOwnerReferences())
			}
		}
	}
}

func TestADeletedInheritedPodIsReplacedUnlessItsDataWasInMemory(t *testing.T) {
	w := newInheritedWorld(t, v1alpha2.StorageMediumDefault)
	w.settle()
	w.removeObject(w.pod())
	w.settle()
	w.wantNextPod()

	w = newInheritedWorld(t, v1alpha2.StorageMediumMemory)
	w.settle()
	w.removeObject(w.pod())
	w.settle()
	if w.pod() != nil || w.failure() != v1alpha2.FailureMemoryLost {
		t.Errorf("the member goes on without the data that was in memory: %s", w.failure())
	}
}

// wantNextPod checks that this operator has created a new Pod, which starts on the inherited data in its old directory.
func (w *world) wantNextPod() {
	w.t.Helper()
	pod := w.pod()
	if pod == nil || memberpod.IsInheritedPod(pod) {
		w.t.Fatalf("the member has no new Pod: %+v", pod)
	}
	for _, arg := range []string{"--grant=adopted", "--data-dir=/var/lib/etcd", "--volume=" + string(w.pvc().UID)} {
		if !slices.Contains(pod.Spec.Containers[0].Args, arg) {
			w.t.Errorf("the new Pod starts without %s: %v", arg, pod.Spec.Containers[0].Args)
		}
	}
}

// etcd exits with code 1 on a full volume, as on almost every other error, and an inherited Pod reports nothing but that code. So the
// operator replaces the Pod by one that reports the cause, and keeps the member. Data in memory would be lost with the Pod, so there the
// exits count towards replacing the member.
func TestACrashingInheritedPodIsReplacedUnlessItsDataIsInMemory(t *testing.T) {
	w := newInheritedWorld(t, v1alpha2.StorageMediumDefault)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(backOff, exited(1, ""), 9) })
	if f := podFailure(w.pod()); f == nil || f.Times != 0 {
		t.Errorf("the exit counts as a reason to replace the member: %+v", f)
	}
	w.settle()
	w.wantNextPod()

	w = newInheritedWorld(t, v1alpha2.StorageMediumMemory)
	w.settle()
	edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(backOff, exited(1, ""), 9) })
	w.settle()
	if pod := w.pod(); pod == nil || !memberpod.IsInheritedPod(pod) || w.member().Status.Failure.Times == 0 {
		t.Errorf("with data in memory, the Pod must stay and the exit must count: %+v", w.member().Status.Failure)
	}
}
