package integration_test

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// createUnchecked creates an object that the API refuses, but that version 0.5 of the operator accepted. It removes the schema from the
// CustomResourceDefinition for a moment.
func createUnchecked(t *testing.T, o *unstructured.Unstructured) {
	t.Helper()
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	crd := &apiextensionsv1.CustomResourceDefinition{}
	plural, _ := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
	key := client.ObjectKey{Name: plural.GroupResource().String()}
	setSchema := func(s *apiextensionsv1.JSONSchemaProps) *apiextensionsv1.JSONSchemaProps {
		g.Expect(kube.Get(t.Context(), key, crd)).To(Succeed())
		before := crd.Spec.Versions[0].Schema.OpenAPIV3Schema
		crd.Spec.Versions[0].Schema.OpenAPIV3Schema = s
		g.Expect(kube.Update(t.Context(), crd)).To(Succeed())
		return before
	}
	strict := setSchema(&apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: new(true)})
	defer func() {
		setSchema(strict)
		invalid := object(t, o.GetKind(), o.GetNamespace(), "invalid", "{version: 7}")
		g.Eventually(func() error { return kube.Create(t.Context(), invalid, client.DryRunAll) }).
			Should(MatchError(apierrors.IsInvalid, "IsInvalid"))
	}()
	g.Eventually(func() error { return kube.Create(t.Context(), o) }).Should(Succeed())
}

// TestObjectsOfVersion05CanBeUpdated stores objects that break today's validation rules. It must stay possible to update and delete them.
func TestObjectsOfVersion05CanBeUpdated(t *testing.T) {
	const snapshot = `{clusterRef: {name: demo}, destination: {s3: {endpoint: "https://s3.example.org/path", bucket: b}}}`
	ns := newNamespace(t)
	for _, tc := range []struct{ claim, kind, name, spec, change string }{
		{"a name with a dot", "EtcdCluster", "a.b", `{version: 3.6.11, replicas: 3, storage: {size: 1Gi, medium: ""}}`, "replicas: 5"},
		{"a long name", "EtcdCluster", strings.Repeat("x", 57), `{version: 3.6.11, replicas: 3}`, "replicas: 5"},
		{"an old etcd", "EtcdCluster", "old", `{version: 3.4.30, replicas: 3}`, "replicas: 5"},
		{"an open load balancer", "EtcdCluster", "open", `{version: 3.6.11, replicas: 3, clientService: {type: LoadBalancer}}`, "replicas: 5"},
		{"a member", "EtcdMember", "demo-5r2pq",
			`{clusterName: demo, version: 3.4.30, clusterToken: t, bootstrap: true, initialCluster: "a=b", replicas: 1, storage: {size: 1Gi}}`,
			`{peerURL: "http://demo-5r2pq.demo.ns.svc:2380", dataDirectory: ".", headlessService: demo}`},
		{"a snapshot", "EtcdSnapshot", "nightly", snapshot, "deletionPolicy: Delete"},
		{"a defragmentation", "EtcdDefrag", "once", `{clusterRef: {name: demo}, rule: {minReclaim: 1Mi}}`, "ttlSecondsAfterFinished: 60"},
		{"a policy", "EtcdDefragPolicy", strings.Repeat("x", 52),
			`{clusterRef: {name: demo}, schedule: {cron: "0 2 * * *", timezone: Asia/Tokyo}, startingDeadlineSeconds: 0}`, "suspend: true"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			g, user := NewWithT(t), kube
			if tc.kind == "EtcdMember" { // an admission policy lets only the operator change members
				user = clientAs(t, operatorUser)
			}
			o := object(t, tc.kind, ns, tc.name, tc.spec)
			o.SetFinalizers([]string{"etcd-operator.cozystack.io/member-cleanup"})
			createUnchecked(t, o)
			patch := func(text string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(text)) }
			g.Expect(user.Status().Patch(t.Context(), o, patch(`{"status":{"observedGeneration":1}}`))).To(Succeed())
			g.Expect(user.Patch(t.Context(), o, patch(`{"metadata":{"labels":{"a":"b"}}}`))).To(Succeed())
			g.Expect(changeAs(t, user, o, tc.change)).To(Succeed())
			g.Expect(user.Delete(t.Context(), o)).To(Succeed())
			g.Expect(user.Patch(t.Context(), o, patch(`{"metadata":{"finalizers":null}}`))).To(Succeed())
			g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
		})
	}
}

func TestUnsupportedVersionCanOnlyChangeToASupportedOne(t *testing.T) {
	g := NewWithT(t)
	o := object(t, "EtcdCluster", newNamespace(t), "old", `{version: 3.4.30}`)
	createUnchecked(t, o)
	expectRefusal(t, change(t, o.DeepCopy(), "version: 3.4.31"), "version must be of a supported minor: 3.5, 3.6 or 3.7")
	g.Expect(change(t, o, "version: 3.5.36")).To(Succeed())
	expectRefusal(t, change(t, o.DeepCopy(), "version: 3.4.30"), "version must be of a supported minor: 3.5, 3.6 or 3.7")
}

func TestInheritedOptionsCanBeCopiedToStatusAndMembers(t *testing.T) {
	const options = `{"autoCompactionMode": "revision", "autoCompactionRetention": "5m"}`
	g, ns := NewWithT(t), newNamespace(t)
	o := object(t, "EtcdCluster", ns, "old", `{version: 3.6.11, options: `+options+`}`)
	createUnchecked(t, o)
	status := `{"status": {"template": {"version": "3.6.11", "storage": {"size": "1Gi"}, "options": ` + options + `}}}`
	g.Expect(kube.Status().Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(status)))).To(Succeed())
	m := object(t, "EtcdMember", ns, "demo-a", member)
	create(t, m)
	g.Expect(changeAs(t, clientAs(t, operatorUser), m, "options: "+options)).To(Succeed())
	expectRefusal(t, change(t, o, "options: {autoCompactionRetention: 6m}"), "autoCompactionRetention must be an integer")
}
