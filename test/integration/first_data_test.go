package integration_test

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
)

func TestBootstrapCanBeChangedOnlyWhileTheClusterWaitsForADecision(t *testing.T) {
	g := NewWithT(t)
	for _, reason := range []string{"ClusterFromBackup", "VolumesFromBackup", "VolumesRetained", "Restoring"} {
		o := object(t, "EtcdCluster", newNamespace(t), "back", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`)
		create(t, o)
		setStatus := func(fields string) {
			g.Expect(kube.Status().Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status":{`+fields+`}}`)))).To(Succeed())
		}
		setStatus(fmt.Sprintf(
			`"conditions":[{"type":"Ready","status":"False","reason":%q,"message":"","lastTransitionTime":"2026-01-01T00:00:00Z"}]`, reason))
		for _, to := range []string{"{restore: {snapshotRef: {name: t}}}", "null", "{restore: {snapshotRef: {name: u}}}"} {
			if err := change(t, o, "bootstrap: "+to); (err == nil) != bootstrap.AwaitsInitialDataChoice(reason) {
				t.Errorf("%s: change to %s: %v", reason, to, err)
			}
		}
		setStatus(`"initialMembers":["back-a"]`)
		expectRefusal(t, change(t, o, "bootstrap: null"), "bootstrap cannot be changed")
	}
}

func TestProtectedClusterIsDeletedOnlyWithItsNamespace(t *testing.T) {
	awaitPolicy(t)
	g, ns := NewWithT(t), newNamespace(t)
	o := object(t, "EtcdCluster", ns, "kept", "{version: 3.6.16, deletionProtection: true}")
	o.SetAnnotations(map[string]string{v1alpha2.AnnotationAllowDeletion: "true"})
	create(t, o)
	for _, user := range []string{"kubernetes-admin", garbageCollector} {
		c := clientAs(t, user)
		for _, err := range []error{c.Delete(t.Context(), o), c.DeleteAllOf(t.Context(), &v1alpha2.EtcdCluster{}, client.InNamespace(ns))} {
			g.Expect(err).To(And(Satisfy(apierrors.IsForbidden), MatchError(ContainSubstring("kept has spec.deletionProtection"))), user)
		}
	}
	g.Expect(clientAs(t, namespaceController).Delete(t.Context(), o, client.DryRunAll)).To(Succeed())
	g.Expect(change(t, o, "deletionProtection: false")).To(Succeed())
	g.Expect(kube.Delete(t.Context(), o)).To(Succeed())
}
