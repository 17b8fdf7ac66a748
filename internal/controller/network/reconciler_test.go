package network

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

const allPolicies = "db-helpers db-members db-snapshots"

var key = client.ObjectKey{Namespace: "prod", Name: "db"}

type world struct {
	*Reconciler
	t      *testing.T
	kube   client.Client
	writes int
}

func newWorld(t *testing.T, objects ...client.Object) *world {
	c := &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name, UID: "uid"}
	c.Spec.NetworkPolicy = &v1alpha2.NetworkPolicySpec{}
	w := &world{t: t}
	w.kube = kubetest.NewClientBuilder(networkingv1.AddToScheme).WithObjects(append(objects, c)...).WithStatusSubresource(c).Build()
	counted := kubetest.Intercept(w.kube, func(r kubetest.Request, send func() error) error {
		if r.IsWrite {
			w.writes++
		}
		return send()
	})
	w.Reconciler = &Reconciler{
		Client: counted, APIReader: w.kube, Recorder: &events.FakeRecorder{}, Now: time.Now, Operator: &v1alpha2.NetworkPeer{Namespace: "system"},
		AllowSpec: true,
	}
	return w
}

func foreign(name string, pods map[string]string) *networkingv1.NetworkPolicy {
	p := &networkingv1.NetworkPolicy{Namespace: key.Namespace, Name: name}
	p.Spec.PodSelector.MatchLabels = pods
	p.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}
	return p
}

func (w *world) cluster() *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	kubetest.Must(w.t, w.kube.Get(w.t.Context(), key, c))
	return c
}

func (w *world) membersPolicy() *networkingv1.NetworkPolicy {
	p := foreign("db-members", nil)
	kubetest.Must(w.t, w.kube.Get(w.t.Context(), client.ObjectKeyFromObject(p), p))
	return p
}

func (w *world) turnOff() {
	c := w.cluster()
	c.Spec.NetworkPolicy, c.Spec.ExposeWithoutAuthentication = nil, true
	kubetest.Must(w.t, w.kube.Update(w.t.Context(), c))
}

func (w *world) run(passes int) {
	for range passes {
		w.writes = 0
		_, err := w.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: key})
		kubetest.Must(w.t, err)
	}
}

// expect checks the reason of the condition and the names of all policies, once the controller is at rest.
func (w *world) expect(reason, policies string) {
	w.t.Helper()
	w.run(8)
	var list networkingv1.NetworkPolicyList
	kubetest.Must(w.t, w.kube.List(w.t.Context(), &list))
	var names []string
	for _, p := range list.Items {
		names = append(names, p.Name)
	}
	var got metav1.Condition
	if c := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionNetworkPolicyReady); c != nil {
		got = *c
	}
	if got.Reason != reason || (got.Status == metav1.ConditionTrue) != (reason == v1alpha2.ReasonPoliciesCurrent) ||
		strings.Join(names, " ") != policies || w.writes > 0 {
		w.t.Fatalf("got %+v with %v and %d writes at rest, want %q with [%s]", got, names, w.writes, reason, policies)
	}
}

func TestPoliciesLeaveWithTheSpecAfterAnyReconcile(t *testing.T) {
	for passes := range 6 {
		w := newWorld(t, foreign("shop", map[string]string{"app": "shop"}))
		w.run(passes)
		w.turnOff()
		w.expect("", "shop")
	}
}

func TestPoliciesStayWhileAnotherOneIsolatesMembers(t *testing.T) {
	pod := &corev1.Pod{Namespace: key.Namespace, Name: "db-0", Labels: map[string]string{v1alpha2.LabelCluster: "db", "only": "this"}}
	for _, selector := range []map[string]string{nil, {"only": "this"}, {"app.kubernetes.io/component": "member"}} {
		w := newWorld(t, foreign("deny", selector), pod.DeepCopy())
		w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies+" deny")
		w.turnOff()
		w.expect(v1alpha2.ReasonPoliciesStillNeeded, allPolicies+" deny")
		kubetest.Must(t, w.kube.Delete(t.Context(), foreign("deny", nil)))
		w.expect("", "")
	}
}

// The cluster gets no default policy, like one that has joined.
func TestPoliciesStayIfNothingElseProtectsTheData(t *testing.T) {
	w := newWorld(t)
	w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies)
	w.setSpec("{}")
	w.expect(v1alpha2.ReasonPoliciesStillNeeded, allPolicies)
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) { st.ClusterID = "1" })
	if intent.ExposesWithoutAuthentication(w.cluster()) {
		t.Error("a copy of the cluster would admit everyone")
	}
	w.setSpec("networkPolicy: {}")
	w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies)
	w.setSpec("{}")
	w.expect(v1alpha2.ReasonPoliciesStillNeeded, allPolicies)
	w.setSpec("exposeWithoutAuthentication: true")
	w.expect("", "")
}

func TestTheDefaultPolicyReplacesAFormerOneThatIsDeleted(t *testing.T) {
	for passes := range 2 { // before and after the operator has seen the edit
		w := newWorld(t)
		w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies)
		w.setSpec("{}")
		w.run(passes)
		kubetest.Must(t, w.kube.Delete(t.Context(), w.membersPolicy()))
		w.expect(v1alpha2.ReasonPoliciesCurrent, "db-default")
	}
}

func TestPoliciesThatWereNeverAllowedLeaveAClusterAsOpenAsItWas(t *testing.T) {
	w := newWorld(t)
	w.AllowSpec = false
	w.expect(v1alpha2.ReasonPoliciesNotAllowed, "")
	w.setSpec("{}")
	w.expect("", "")
}

func TestForeignPolicyIsReportedAndLeftAlone(t *testing.T) {
	w := newWorld(t, foreign("db-members", map[string]string{"app": "shop"}))
	before := w.membersPolicy().ResourceVersion
	w.expect(v1alpha2.ReasonNameTaken, allPolicies)
	w.turnOff()
	w.expect("", "db-members")
	if w.membersPolicy().ResourceVersion != before {
		t.Error("the foreign policy was changed")
	}
}

func TestPolicyFromABackupIsAdoptedAndCorrected(t *testing.T) {
	old := foreign("db-members", nil)
	old.Labels = map[string]string{v1alpha2.LabelCluster: "db", v1alpha2.LabelClusterUID: "earlier"}
	w := newWorld(t, old)
	w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies)
	if p := w.membersPolicy(); len(p.Spec.Ingress) == 0 || clusterUIDOf(p) != w.cluster().UID {
		t.Errorf("got %+v", p)
	}
}

func TestNoPolicyIsWrittenUnlessTheAdministratorAllowsIt(t *testing.T) {
	for _, forbid := range []func(*world){func(w *world) { w.Operator = nil }, func(w *world) { w.AllowSpec = false }} {
		w := newWorld(t)
		forbid(w)
		w.expect(v1alpha2.ReasonPoliciesNotAllowed, "")
		w.turnOff()
		w.expect("", "")
	}
}

func TestNoPolicyIsWrittenWhileTheOperatorIsDisabled(t *testing.T) {
	w := newWorld(t)
	c := w.cluster()
	c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
	kubetest.Must(t, w.kube.Update(t.Context(), c))
	w.expect(v1alpha2.ReasonPoliciesPending, "")
}

func TestRefusalsAreReportedUntilTheyEnd(t *testing.T) {
	w, no := newWorld(t), kubetest.Forbidden("networkpolicies", "no")
	allowed := w.Client
	w.APIReader = kubetest.Refuse[any](w.kube, kubetest.List, no)
	w.expect(v1alpha2.ReasonPolicyRefused, "")
	w.APIReader, w.Client = w.kube, kubetest.Refuse[any](allowed, kubetest.Create, no)
	w.expect(v1alpha2.ReasonPolicyRefused, "")
	w.Client = allowed
	w.expect(v1alpha2.ReasonPoliciesCurrent, allPolicies)
}
