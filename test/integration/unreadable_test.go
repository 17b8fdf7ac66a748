package integration_test

import (
	"context"
	"io"
	"testing"

	. "github.com/onsi/gomega"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// badResources has a quantity that Kubernetes accepts in custom resources, but that Go cannot decode.
const badResources = `resources: {requests: {cpu: "1e1.5"}}`

// slowResources has one that Go would decode for hours.
const slowResources = `resources: {requests: {cpu: "1e-999999999"}}`

// createUnreadable stores objects that do not fit their Go types, and returns their namespace.
func createUnreadable(t *testing.T) string {
	t.Helper()
	ns := newNamespace(t)
	for kind, spec := range map[string]string{
		"EtcdCluster":          `{` + badResources + `}`,
		"EtcdSnapshot":         `{clusterRef: {name: demo}, destination: {pvc: {claimName: a}}, ` + badResources + `}`,
		"EtcdSnapshotSchedule": `{clusterRef: {name: demo}, schedule: "@daily", ` + slowResources + `}`,
		"EtcdDefragPolicy":     `{clusterRef: {name: demo}, schedule: 5}`,
	} {
		o := object(t, kind, ns, "bad", spec)
		create(t, o)
		t.Cleanup(func() { _ = kube.Delete(context.Background(), o) })
	}
	return ns
}

// checkUnreadable requires that a running operator reports the objects of createUnreadable, and follows their changes.
func checkUnreadable(t *testing.T, ns string) {
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	awaitReport := func(kind, name, field string) {
		g.Eventually(func() ([]eventsv1.Event, error) {
			var all eventsv1.EventList
			err := kube.List(t.Context(), &all, client.InNamespace(ns))
			return all.Items, err
		}).Should(ContainElement(And(HaveField("Reason", "ObjectUnreadable"), HaveField("Regarding.Kind", kind),
			HaveField("Regarding.Name", name), HaveField("Note", ContainSubstring(field)))))
	}
	for _, kind := range []string{"EtcdCluster", "EtcdSnapshot", "EtcdSnapshotSchedule"} {
		awaitReport(kind, "bad", "spec.resources")
	}
	awaitReport("EtcdDefragPolicy", "bad", "spec.schedule")
	later := object(t, "EtcdCluster", ns, "later", `{`+slowResources+`}`)
	create(t, later)
	awaitReport("EtcdCluster", "later", "spec.resources")

	members := func() ([]v1alpha2.EtcdMember, error) {
		var all v1alpha2.EtcdMemberList
		err := kube.List(t.Context(), &all, client.InNamespace(ns))
		return all.Items, err
	}
	g.Expect(members()).To(BeEmpty())
	g.Expect(change(t, later, "resources: null")).To(Succeed())
	g.Eventually(members).Should(HaveLen(3))
}

// If the list only lacked the member, the operator would take it for a stranger in etcd.
func TestUnreadableMemberHoldsUpOnlyItsCluster(t *testing.T) {
	g, ns := NewWithT(t), newNamespace(t)
	for cluster, cpu := range map[string]string{"good": "1", "bad": "1e1.5"} {
		o := object(t, "EtcdMember", ns, cluster+"-a", member)
		o.SetLabels(map[string]string{v1alpha2.LabelCluster: cluster})
		g.Expect(unstructured.SetNestedField(o.Object, cpu, "spec", "resources", "requests", "cpu")).To(Succeed())
		create(t, o)
		operator := clientAs(t, operatorUser)
		t.Cleanup(func() { _ = operator.Delete(context.Background(), o) })
	}
	mgr, err := ctrl.NewManager(unreadable.Config(admin, scheme), ctrl.Options{Scheme: scheme})
	g.Expect(err).NotTo(HaveOccurred())
	reader := unreadable.Guard(mgr.GetClient(), mgr.GetAPIReader(), &events.FakeRecorder{})
	list, in := &v1alpha2.EtcdMemberList{}, client.InNamespace(ns)
	g.Expect(kube.List(t.Context(), list, in)).NotTo(Succeed(), "a plain client should fail")
	g.Expect(reader.List(t.Context(), list, in)).To(Succeed())
	g.Expect(reader.List(t.Context(), list, in, client.MatchingLabels{v1alpha2.LabelCluster: "good"})).To(Succeed())
	g.Expect(reader.List(t.Context(), list, in, client.MatchingLabels{v1alpha2.LabelCluster: "bad"})).
		To(MatchError(ContainSubstring("bad-a: spec.resources")))
}

func TestNoRequestDecodesASlowQuantity(t *testing.T) {
	g, ns := NewWithT(t), newNamespace(t)
	o := object(t, "EtcdCluster", ns, "slow", `{`+slowResources+`}`)
	create(t, o)
	t.Cleanup(func() { _ = kube.Delete(context.Background(), o) })
	checked, err := client.New(unreadable.Config(admin, scheme), client.Options{Scheme: scheme})
	g.Expect(err).NotTo(HaveOccurred())
	for _, c := range []client.Client{unreadable.Guard(checked, checked, &events.FakeRecorder{}), unreadable.Warn(checked, io.Discard)} {
		var got v1alpha2.EtcdCluster
		g.Expect(c.Get(t.Context(), client.ObjectKeyFromObject(o), &got)).To(MatchError(ContainSubstring("spec.resources: a quantity")))
		g.Expect(c.Patch(t.Context(), &got, client.RawPatch(types.MergePatchType, []byte("{}")))).To(MatchError(ContainSubstring("an exponent")))
		g.Expect(c.List(t.Context(), &v1alpha2.EtcdClusterList{}, client.InNamespace(ns))).To(Succeed())
	}
}
