package integration_test

import (
	"strings"
	"testing"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestOnlyValidSchedulesAreAccepted(t *testing.T) {
	ns := newNamespace(t)
	of := func(schedule, more string) string {
		return `{clusterRef: {name: demo}, destination: {pvc: {claimName: backup}}, schedule: "` + schedule + `"` + more + "}"
	}
	for _, tc := range []struct{ name, spec, want string }{
		{"nightly", of("0 2 * * *", ", timeZone: Europe/Berlin, retention: {keepLast: 7, keepFor: 720h}, verify: {period: 24h}"), ""},
		{"interval", of("@every 90m", ", concurrencyPolicy: Replace, startingDeadlineSeconds: 60, deletionPolicy: Delete"), ""},
		{strings.Repeat("n", 47), of("@daily", ""), ""},
		{strings.Repeat("n", 48), of("@daily", ""), "metadata.name must have at most 47 characters"},
		{"empty-schedule", of("", ""), "schedule"},
		{"time-zone-in-the-schedule", of("CRON_TZ=UTC 0 2 * * *", ""), "name the time zone in timeZone"},
		{"no-cluster", `{clusterRef: {}, destination: {pvc: {claimName: backup}}, schedule: "@daily"}`,
			"clusterRef.name must name an EtcdCluster"},
		{"no-destination", `{clusterRef: {name: demo}, destination: {}, schedule: "@daily"}`, "name exactly one of s3, azure, gcs and pvc"},
		{"empty-retention", of("@daily", ", retention: {}"), "retention needs keepLast, keepFor or both"},
		{"keeps-none", of("@daily", ", retention: {keepLast: 0}"), "greater than or equal to 1"},
		{"keeps-for-no-time", of("@daily", ", retention: {keepFor: 0s}"), "keepFor must be greater than zero"},
		{"keeps-for-a-negative-time", of("@daily", ", retention: {keepFor: -1h}"), "keepFor must be greater than zero"},
		{"short-verify-period", of("@daily", ", verify: {period: 10s}"), "verify.period must be at least 1m"},
		{"unknown-concurrency-policy", of("@daily", ", concurrencyPolicy: Sometimes"), "supported values"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			err := kube.Create(t.Context(), object(t, "EtcdSnapshotSchedule", ns, tc.name, tc.spec))
			if tc.want != "" {
				expectRefusal(t, err, tc.want)
			} else if err != nil {
				t.Errorf("refused: %v", err)
			}
		})
	}
	o := object(t, "EtcdSnapshotSchedule", ns, "nightly", "")
	expectRefusal(t, change(t, o, "clusterRef: {name: other}"), "clusterRef is immutable")
	for _, spec := range []string{"suspend: true", "schedule: '@hourly'", "destination: {pvc: {claimName: other}}", "retention: null"} {
		if err := change(t, o, spec); err != nil {
			t.Errorf("refused: %v", err)
		}
	}
}

// newSchedule creates a schedule for the cluster demo.
func newSchedule(t *testing.T, namespace, spec string) *v1alpha2.EtcdSnapshotSchedule {
	t.Helper()
	create(t, object(t, "EtcdSnapshotSchedule", namespace, "often",
		"{clusterRef: {name: demo}, destination: {pvc: {claimName: backup}}, deletionPolicy: Delete, "+spec+"}"))
	return &v1alpha2.EtcdSnapshotSchedule{Namespace: namespace, Name: "often"}
}

// checkSchedules creates an EtcdSnapshotSchedule, and requires that the operator has all permissions to serve it.
func checkSchedules(t *testing.T, g *WithT) {
	t.Helper()
	ns := newNamespace(t)
	create(t, &v1alpha2.EtcdCluster{
		Namespace: ns, Name: "demo", Annotations: map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled},
		Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
	})
	o := newSchedule(t, ns, `schedule: "61 * * * *"`)
	expectReady := func(reason string, want status.Status) {
		t.Helper()
		g.Eventually(func(g Gomega) {
			g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(Succeed())
			ready := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionReady)
			g.Expect(ready).NotTo(BeNil())
			g.Expect(ready.Reason).To(Equal(reason))
			seen := &unstructured.Unstructured{}
			seen.SetGroupVersionKind(v1alpha2.GroupVersion.WithKind("EtcdSnapshotSchedule"))
			g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), seen)).To(Succeed())
			computed, err := status.Compute(seen)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(computed.Status).To(Equal(want), computed.Message)
		}).Should(Succeed())
	}
	expectReady("InvalidSchedule", status.FailedStatus)
	g.Expect(change(t, object(t, "EtcdSnapshotSchedule", ns, "often", ""), "schedule: '@every 10s'")).To(Succeed())
	expectReady(v1alpha2.ReasonClaimMissing, status.InProgressStatus)
	create(t, newPVC(ns, "backup"))
	expectReady("NoSnapshotYet", status.CurrentStatus)
	g.Expect(o.Finalizers).To(ContainElement(v1alpha2.FinalizerSchedule))

	snapshots := &v1alpha2.EtcdSnapshotList{}
	g.Eventually(func(g Gomega) {
		g.Expect(kube.List(t.Context(), snapshots, client.InNamespace(ns))).To(Succeed())
		g.Expect(snapshots.Items).NotTo(BeEmpty())
	}).Should(Succeed())
	s := &snapshots.Items[0]
	due, err := time.Parse(time.RFC3339, s.Annotations[v1alpha2.AnnotationScheduledAt])
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(s.Name).To(Equal("often-" + due.UTC().Format("20060102-150405")))
	g.Expect(s.Labels).To(HaveKeyWithValue(v1alpha2.LabelSchedule, "often"))
	g.Expect(s.Spec.ClusterRef).To(Equal(corev1.LocalObjectReference{Name: "demo"}))
	g.Eventually(func(g Gomega) {
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(Succeed())
		g.Expect(o.Status.Active).To(ContainElement(s.Name))
	}).Should(Succeed())
	row := columns(t, ns, "etcdsnapshotschedules")
	for column, want := range map[string]any{"Name": "often", "Cluster": "demo", "Schedule": "@every 10s"} {
		g.Expect(row).To(HaveKeyWithValue(column, want))
	}

	g.Expect(kube.Delete(t.Context(), o)).To(Succeed())
	isDeleted := func(g Gomega) {
		g.Expect(kube.List(t.Context(), snapshots, client.InNamespace(ns))).To(Succeed())
		g.Expect(snapshots.Items).To(BeEmpty())
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
	}
	g.Eventually(isDeleted).Should(Succeed())
}
