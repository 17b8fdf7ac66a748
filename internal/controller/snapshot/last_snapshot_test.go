package snapshot

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	dto "github.com/prometheus/client_model/go"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// metric returns the value of a series, 0 if it does not exist.
func (w *world) metric(name, label, value string) float64 {
	w.t.Helper()
	families, err := w.registry.Gather()
	kubetest.Must(w.t, err)
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			has := func(l *dto.LabelPair) bool { return l.GetName() == label && l.GetValue() == value }
			if label == "" || slices.ContainsFunc(m.GetLabel(), has) {
				return m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
	}
	return 0
}

func TestRefusedMarkDoesNotKeepAWrongSnapshotAsTheLastOne(t *testing.T) {
	w := worldWithStoredSnapshot(t, nil)
	refusing := kubetest.Refuse[*v1alpha2.EtcdSnapshot](w.store, kubetest.Patch, kubetest.Forbidden("etcdsnapshots", "denied by a policy"))
	r := &LastSnapshotReconciler{Client: refusing, APIReader: w.store, Metrics: w.Metrics}
	demo := reconcile.Request{Namespace: "ns", Name: "demo"}
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Status.Artifact.Member = "demo-a" })
	_, err := r.Reconcile(t.Context(), demo)
	kubetest.Must(t, err)
	m := &v1alpha2.EtcdMember{}
	w.change(m, "demo-a", func() {
		m.OwnerReferences = []metav1.OwnerReference{{Kind: "EtcdCluster", Name: "demo", UID: "u1", Controller: new(true)}}
		m.Annotations = map[string]string{v1alpha2.AnnotationReplace: v1alpha2.ReplaceDiverged}
	})
	if _, err := r.Reconcile(t.Context(), demo); err == nil {
		t.Error("the refused mark is not tried again")
	}
	c := &v1alpha2.EtcdCluster{}
	kubetest.Must(t, w.store.Get(t.Context(), demo.NamespacedName, c))
	if c.Status.LastSnapshot != nil {
		t.Errorf("status.lastSnapshot is %+v", c.Status.LastSnapshot)
	}
}

// The newest snapshot is the one with the highest revision. Among equal revisions, it is the one that was completed last.
func TestLastSnapshotIsTheNewestCompleteOne(t *testing.T) {
	w := worldWithStoredSnapshot(t, nil)
	r := &LastSnapshotReconciler{Client: w.store, APIReader: w.store, Metrics: w.Metrics}
	demo := types.NamespacedName{Namespace: "ns", Name: "demo"}
	// add creates a changed copy of the snapshot "now" (revision 42, cluster ID c1) that was completed this many seconds after noon.
	add := func(name string, seconds int, change func(*v1alpha2.EtcdSnapshot)) {
		s := w.snapshot().DeepCopy()
		s.ObjectMeta = metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(name)}
		s.Status.CompletedAt = &metav1.Time{Time: noon.Add(time.Duration(seconds) * time.Second)}
		change(s)
		kubetest.Must(t, w.store.Create(t.Context(), s))
	}
	add("a-later", 600, func(s *v1alpha2.EtcdSnapshot) {
		s.Status.Conditions = append(s.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionTrue})
		s.Status.Verification = &v1alpha2.SnapshotVerification{Outcome: v1alpha2.VerificationInconclusive} // a later try; Verified stays True
	})
	add("z-later-still", 900, func(*v1alpha2.EtcdSnapshot) {})
	add("by-a-clock-that-was-ahead", 9000, func(s *v1alpha2.EtcdSnapshot) { s.Status.Artifact.Revision = 41 })
	add("failed", 1000, func(s *v1alpha2.EtcdSnapshot) { s.Status.Phase, s.Status.Artifact = v1alpha2.SnapshotFailed, nil })
	add("another-cluster", 1000, func(s *v1alpha2.EtcdSnapshot) { s.Spec.ClusterRef.Name = "other" })
	add("an-earlier-cluster-of-the-name", 1000, func(s *v1alpha2.EtcdSnapshot) { s.Status.Artifact.ClusterID = "c0" })
	last := func() *v1alpha2.LastSnapshot {
		_, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo})
		kubetest.Must(t, err)
		c := &v1alpha2.EtcdCluster{}
		kubetest.Must(t, w.store.Get(t.Context(), demo, c))
		return c.Status.LastSnapshot
	}
	want := &v1alpha2.LastSnapshot{
		Name: "z-later-still", CompletedAt: metav1.NewTime(noon.Add(900 * time.Second)), Revision: 42, SizeBytes: 5 << 20,
	}
	if diff := cmp.Diff(want, last()); diff != "" {
		t.Error(diff)
	}
	for name, at := range map[string]int{
		"etcd_operator_snapshot_last_success_timestamp_seconds": 900, "etcd_operator_snapshot_last_verified_timestamp_seconds": 600,
	} {
		if got, want := w.metric(name, "", ""), float64(noon.Unix()+int64(at)); got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	for _, gone := range []string{"z-later-still", "a-later", "now", "by-a-clock-that-was-ahead"} {
		kubetest.Must(t, w.store.Delete(t.Context(), &v1alpha2.EtcdSnapshot{Namespace: "ns", Name: gone}))
	}
	if got := last(); got != nil {
		t.Errorf("all complete snapshots of the cluster are gone, but status.lastSnapshot is %+v", got)
	}
	if got := w.metric("etcd_operator_snapshot_last_success_timestamp_seconds", "", ""); got != 0 {
		t.Errorf("all complete snapshots of the cluster are gone, but the metric of the last success is %v", got)
	}
}
