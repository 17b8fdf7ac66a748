package snapshot

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestASaveShowsWhatTheStoreHasDoneToOtherSnapshots(t *testing.T) {
	w := newWorld(t, nil)
	cases := []struct{ name, prefix, before, after string }{
		{"warm", "prod", "", ""}, {"expired", "prod", "", "SnapshotMissing"}, {"cold", "prod", "", "SnapshotCold"},
		{"back", "prod", "SnapshotCold", ""}, {"denied", "prod", "StoreAccessDenied", "StoreAccessDenied"},
		{"elsewhere", "other", "", ""}, {"later", "prod", "", ""},
	}
	for _, tc := range cases {
		o := &v1alpha2.EtcdSnapshot{Namespace: "ns", Name: tc.name, UID: types.UID(tc.name)}
		o.Spec = w.snapshot().Spec
		o.Spec.Destination.S3.Key = tc.prefix
		kubetest.Must(t, w.store.Create(t.Context(), o))
		o.Status.Phase, o.Status.CompletedAt = v1alpha2.SnapshotComplete, &metav1.Time{Time: noon.Add(-time.Hour)}
		if tc.name == "later" {
			o.Status.CompletedAt.Time = noon.Add(time.Second)
		}
		if tc.before != "" {
			meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{Type: "Unavailable", Status: metav1.ConditionTrue, Reason: tc.before})
		}
		kubetest.Must(t, w.store.Status().Update(t.Context(), o))
	}
	w.settle()
	report, isCold := successReport(), map[string]bool{"warm.db": false, "cold.db": true, "back.db": false, "denied.db": false}
	report.Listing = task.NewListing("", isCold, func(cold bool) bool { return cold })
	w.endAgent("now-1", report)
	w.settle()
	for _, tc := range cases {
		o := &v1alpha2.EtcdSnapshot{}
		kubetest.Must(t, w.store.Get(t.Context(), types.NamespacedName{Namespace: "ns", Name: tc.name}, o))
		if got := inventory.Unavailable(o); got.Reason != tc.after {
			t.Errorf("%s: got %+v", tc.name, got)
		}
	}
	if events := w.takeEventReasons(); !slices.Contains(events, "SnapshotMissing") || !slices.Contains(events, "SnapshotCold") {
		t.Errorf("got the Events %v", events)
	}
}

func TestAVerificationDecidesWhetherASnapshotIsAvailable(t *testing.T) {
	w, s := worldWithStoredSnapshot(t, nil), &v1alpha2.EtcdSnapshot{}
	for _, tc := range []struct{ ends, want task.Reason }{
		{task.SnapshotCold, task.SnapshotCold}, {task.StoreUnreachable, task.SnapshotCold},
		{task.StoreAccessDenied, task.StoreAccessDenied}, {task.SnapshotMissing, task.SnapshotMissing}, {"", ""},
	} {
		request := "r" + string(tc.ends)
		w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: request} })
		for number := 1; w.snapshot().Status.Verification == nil || w.snapshot().Status.Verification.Request != request; number++ {
			w.advance(time.Minute)
			w.endAgent(resource.AgentJobName("now", task.Verify, number, request), &task.Report{Succeeded: tc.ends == "", Reason: tc.ends})
			w.settle()
		}
		if got := inventory.Unavailable(w.snapshot()); got.Reason != string(tc.want) {
			t.Errorf("after %q: got %+v", tc.ends, got)
		}
	}
}
