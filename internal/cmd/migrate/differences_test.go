package migrate

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestPlanNamesWhatDiffersAfterATakeOver(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) {
		all["etcd"].(*unstructured.Unstructured).Object["spec"] = map[string]any{"security": map[string]any{"tls": map[string]any{
			"serverSecret": "server", "peerSecret": "peer", "clientSecret": "client", "clientTrustedCASecret": "client",
		}}}
		for name, host := range map[string]string{"server": "etcd-0", "peer": "*", "client": "root"} {
			all[name] = &corev1.Secret{ObjectMeta: named("shop", name), Data: newCertificate(t, 0, host+".etcd-headless.shop.svc")}
		}
		all["set"].(*appsv1.StatefulSet).Spec.Template.Labels = map[string]string{
			"app.kubernetes.io/part-of": "shop", "app.kubernetes.io/component": "store",
		}
		all["data-etcd-0"].(*corev1.PersistentVolumeClaim).Spec.Resources.Requests["storage"] = apiresource.MustParse("1Gi")
	})
	m, out := w.plan(), &strings.Builder{}
	m.out = out
	kubetest.Must(t, m.printPlan(""))
	expectText(t, out, "certificate in Secret server covers", "not to Pod DNS names such as etcd-0.etcd-headless", `from "store" to "member"`,
		"app.kubernetes.io/part-of: shop", "% of the smallest volume", "additionalCASecretRef:\n        name: client")
	expectEqual(t, "warnings about certificates", len(m.source.warnings), 1)
}

func TestBackupOnAVolumeIsConverted(t *testing.T) {
	s := newBackupWorld(t).plan().source
	backup := &s.Backups[0]
	kubetest.Must(t, errors.Join(
		unstructured.SetNestedMap(backup.Object, map[string]any{"pvc": map[string]any{"claimName": "disk"}}, "spec", "destination"),
		unstructured.SetNestedField(backup.Object, "file:///backup/data/prod/a-rev28.db", "status", "snapshot", "uri")))
	snapshot, err := translateBackup(s, backup)
	kubetest.Must(t, err)
	expectEqual(t, "snapshot", []string{snapshot.Name, snapshot.Status.Artifact.URI}, []string{"a-rev28", "pvc://disk/prod/a-rev28.db"})
	unstructured.RemoveNestedField(backup.Object, "status", "snapshot")
	_, err = translateBackup(s, backup)
	expectText(t, err, "look for the file in pvc://disk/")
}

// After the migration, a user has asked the operator to delete the files together with their objects.
func TestUndoDeletesNoFileOfABackup(t *testing.T) {
	w := newBackupWorld(t)
	kubetest.Must(t, w.plan().run(t.Context()))
	snapshot := &v1alpha2.EtcdSnapshot{ObjectMeta: named("shop", "nightly-7")}
	schedule := &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: named("shop", "nightly")}
	all := map[client.Object]*v1alpha2.SnapshotDeletionPolicy{snapshot: &snapshot.Spec.DeletionPolicy, schedule: &schedule.Spec.DeletionPolicy}
	for o, policy := range all {
		kubetest.Must(t, patchObject(t.Context(), w, o, func(client.Object) {
			*policy = v1alpha2.SnapshotDelete
			o.SetFinalizers([]string{v1alpha2.FinalizerSnapshot})
		}))
	}
	kubetest.Must(t, w.plan().undo(t.Context()))
	for o, policy := range all {
		kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(o), o))
		expectEqual(t, "policy of "+o.GetName(), *policy, v1alpha2.SnapshotRetain)
	}
}

func TestCommandWaitsOnlyForTheLeaseOfAStoppedOperator(t *testing.T) {
	for name, renewedFor := range map[string]time.Duration{"stopped": 0, "running": time.Hour} {
		inBubble(t, name, func(t *testing.T) {
			lease := &coordinationv1.Lease{ObjectMeta: named("old", sourceOperators[0].lease)}
			lease.Spec.RenewTime = &metav1.MicroTime{Time: time.Now().Add(renewedFor)}
			api := kubetest.NewClientBuilder().WithObjects(lease).
				WithIndex(lease, "metadata.name", func(o client.Object) []string { return []string{o.GetName()} }).Build()
			c := &command{api: apiClient{Client: api}, now: time.Now, sourceDeployment: "old/operator"}
			c.Out, c.ErrOut = io.Discard, io.Discard
			expectEqual(t, "refused", c.applyPlans(t.Context(), []*migration{{}}) != nil, renewedFor > 0)
		})
	}
}
