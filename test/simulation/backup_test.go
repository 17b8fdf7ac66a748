package simulation

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// backUp copies all objects as Velero does: without UIDs, owners and statuses.
func (w *world) backUp() (copies []client.Object) {
	w.t.Helper()
	for _, list := range newLists() {
		w.must(w.store.List(w.t.Context(), list))
		objects, err := meta.ExtractList(list)
		w.must(err)
		for _, o := range objects {
			o := o.DeepCopyObject().(client.Object)
			switch o := o.(type) {
			case *corev1.Node:
				continue
			case *v1alpha2.EtcdCluster:
				o.Status = v1alpha2.EtcdClusterStatus{}
			case *v1alpha2.EtcdMember:
				o.Status = v1alpha2.EtcdMemberStatus{}
			case *corev1.Pod:
				o.Status, o.Spec.NodeName = corev1.PodStatus{}, ""
			}
			o.SetUID("")
			o.SetResourceVersion("")
			o.SetCreationTimestamp(metav1.Time{})
			o.SetOwnerReferences(nil)
			copies = append(copies, o)
		}
	}
	return copies
}

// restoreBackup creates the objects that do not exist.
func (w *world) restoreBackup(copies []client.Object) {
	w.t.Helper()
	for _, o := range copies {
		if err := w.store.Create(w.t.Context(), o); !apierrors.IsAlreadyExists(err) {
			w.must(err)
		}
	}
}

func (w *world) claims() []corev1.PersistentVolumeClaim {
	w.t.Helper()
	var claims corev1.PersistentVolumeClaimList
	w.must(w.store.List(w.t.Context(), &claims))
	return claims.Items
}

// A backup tool restores a whole namespace. The restored Pods still name the former volumes, and would find their old data there.
func TestNoMemberStartsFromARestoredNamespace(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.deleteVolumesWithCluster()
	copies := w.backUp()
	for _, claim := range w.claims() {
		claim.Finalizers = nil // the data outlives the PVC, as in a snapshot of the storage
		w.must(w.store.Update(t.Context(), &claim))
	}
	w.watchdog.disabled = true
	w.must(w.store.Delete(t.Context(), w.cluster()))
	w.waitFor("everything is deleted", w.isEmpty)
	w.kubelet.sync(t.Context()) // ends the processes of deleted Pods

	w.restoreBackup(copies)
	w.waitFor("the status reports the volumes from the backup", func() bool {
		if len(w.kubelet.processes) > 0 {
			t.Fatal("a voter with old data runs")
		}
		ready := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady)
		return ready != nil && ready.Reason == "VolumesFromBackup"
	})
	if n := len(w.members()) + w.countPods(); n > 0 {
		t.Errorf("%d EtcdMembers and Pods are left over", n)
	}
	w.startEmpty()
	w.waitFor("an empty cluster is ready", w.ready)
	if n := len(w.claims()); n != 6 {
		t.Errorf("there are %d volumes, want 3 new ones and 3 from the backup", n)
	}
}

// A backup tool restores only what is missing: the objects of a member that was replaced.
func TestReplacedMemberFromABackupIsDeleted(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	copies := w.backUp()
	wipeVolume(w)
	w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
	w.watchdog.membersDeleted = true
	w.restoreBackup(copies)
	if n := len(w.members()); n != 4 {
		t.Fatalf("there are %d EtcdMembers", n)
	}
	w.waitFor("the copies are deleted", func() bool { return w.ready() && len(w.members()) == 3 && w.countPods() == 3 })
	w.verify()
}

// startEmpty takes the decision to start without data, as the message of the condition advises.
func (w *world) startEmpty() {
	w.t.Helper()
	c := w.cluster()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationStartWith, model.InitialDataChoice(string(c.UID), false))
	w.must(w.store.Update(w.t.Context(), c))
}

func (w *world) deleteVolumesWithCluster() {
	w.t.Helper()
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{WhenDeleted: v1alpha2.VolumeDelete}
	})
	w.waitFor("the cluster is ready", w.ready)
}

// createAgain deletes the EtcdCluster, creates it with its spec and these annotations, and waits until it asks for a decision.
func (w *world) createAgain(annotations map[string]string, reason string) {
	w.t.Helper()
	old := w.cluster()
	w.watchdog.disabled = true
	w.must(w.store.Delete(w.t.Context(), old))
	w.waitFor("the members are deleted", func() bool { return len(w.members())+w.countPods() == 0 })
	w.must(w.store.Create(w.t.Context(), &v1alpha2.EtcdCluster{
		Namespace: old.Namespace, Name: old.Name, Annotations: annotations, Spec: old.Spec,
	}))
	w.waitFor("the cluster waits with "+reason, func() bool {
		if len(w.members()) > 0 {
			w.t.Fatal("the cluster starts empty without a decision")
		}
		ready := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady)
		return ready != nil && ready.Reason == reason
	})
}

func TestEachCopyOfAClusterWaitsForItsOwnDecision(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.deleteVolumesWithCluster()
	for range 2 {
		w.createAgain(w.cluster().Annotations, "ClusterFromBackup")
		w.startEmpty()
		w.waitFor("an empty cluster is ready", w.ready)
	}
}

func TestRecreatedClusterKeepsItsVolumesAndWaits(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.createAgain(nil, "VolumesRetained")
	w.startEmpty()
	w.waitFor("an empty cluster is ready", w.ready)
	if n := len(w.claims()); n != 6 {
		t.Errorf("got %d volumes, want those of both clusters", n)
	}
}
