package certificate

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func (w *world) changeAll(list client.ObjectList, change func(client.Object)) {
	w.t.Helper()
	kubetest.Must(w.t, w.store.List(w.t.Context(), list))
	kubetest.Must(w.t, meta.EachListItem(list, func(o runtime.Object) error {
		change(o.(client.Object))
		return w.store.Update(w.t.Context(), o.(client.Object))
	}))
}

// createAgain deletes the cluster with --cascade=orphan, and applies its manifest again.
func (w *world) createAgain() {
	w.t.Helper()
	old := w.cluster()
	kubetest.Must(w.t, w.store.Delete(w.t.Context(), old))
	for _, list := range []client.ObjectList{&corev1.SecretList{}, &corev1.ConfigMapList{}, &v1alpha2.EtcdMemberList{}} {
		w.changeAll(list, func(o client.Object) { o.SetOwnerReferences(nil) })
	}
	named := metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name, UID: "u2"}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), &v1alpha2.EtcdCluster{ObjectMeta: named, Spec: old.Spec}))
	w.settle()
}

func TestOrphanedMembersKeepTheirClients(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	before := w.secret("shop").Data
	w.mayReject = true
	w.createAgain()
	if !equalData(before, w.secret("shop").Data) {
		t.Error("the application has another certificate or CA")
	}
	w.mayReject = false
	w.mustAccept()
	if !intent.HasReachedTLSStage(w.cluster()) {
		t.Error("the new cluster has no certificates")
	}
}

func TestCopyGetsItsOwnCA(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	before := w.secret("demo-ca").Data
	w.changeAll(&corev1.PodList{}, func(o client.Object) { identity.RecordUID(o, "original") })
	w.mayReject = true
	w.createAgain()
	if equalData(before, w.secret("demo-ca").Data) {
		t.Error("the copy can sign certificates for its original")
	}
}

func TestMembersOrphanedDuringACARotationKeepTheirClients(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(900*day, 900*day))
	w.clock.Step(700 * day)
	w.settle()
	w.updatePods()
	if len(parseCAs(w.secret("demo-ca"))) != 2 {
		t.Fatal("no rotation has begun")
	}
	application, ca := w.secret("shop").Data, w.secret("demo-ca").Data
	w.mayReject = true
	w.createAgain()
	w.clock.Step(2 * DefaultGrace)
	w.settle()
	if !equalData(application, w.secret("shop").Data) || !equalData(ca, w.secret("demo-ca").Data) {
		t.Error("clients have another certificate or CA bundle")
	}
	if !intent.HasReachedTLSStage(w.cluster()) {
		t.Error("the new cluster has no certificates")
	}

	w.changeAll(&corev1.PodList{}, func(o client.Object) { identity.RecordUID(o, "gone") })
	w.settle()
	if equalData(application, w.secret("shop").Data) {
		t.Error("without orphans, the application still has a certificate of the old CA")
	}
}
