package connection

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var demo = types.NamespacedName{Namespace: "ns", Name: "demo"}

const oneMember = "http://demo-a.demo.ns.svc:2379"

// world is a cluster that has formed, with one voter.
type world struct {
	*Reconciler
	t        *testing.T
	store    client.Client
	recorder *events.FakeRecorder
	writes   kubetest.Writes
}

func newWorld(t *testing.T, change func(*v1alpha2.EtcdCluster)) *world {
	t.Helper()
	w := &world{t: t, recorder: events.NewFakeRecorder(100)}
	w.store = kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}).Build()
	counted := w.writes.Client(w.store)
	w.Reconciler = &Reconciler{Client: counted, APIReader: w.store, Recorder: w.recorder}
	c := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, UID: "u1",
		Status: v1alpha2.EtcdClusterStatus{ClusterID: "c1"},
	}
	if change != nil {
		change(c)
	}
	kubetest.Must(t, w.store.Create(t.Context(), c))
	w.addVoter("demo-a", nil)
	return w
}

// addVoter creates a member that is a voter.
func (w *world) addVoter(name string, tls *v1alpha2.EtcdMemberTLS) {
	w.t.Helper()
	m := &v1alpha2.EtcdMember{
		Namespace: demo.Namespace, Name: name, Labels: identity.Labels(demo.Name, "u1", "member"),
		Spec:   v1alpha2.EtcdMemberSpec{ClusterName: demo.Name, TLS: tls},
		Status: v1alpha2.EtcdMemberStatus{IsVoter: true},
	}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), m))
}

func (w *world) change(change func(*v1alpha2.EtcdCluster)) {
	w.t.Helper()
	c := &v1alpha2.EtcdCluster{}
	kubetest.Must(w.t, w.store.Get(w.t.Context(), demo, c))
	change(c)
	status := c.Status
	kubetest.Must(w.t, w.store.Update(w.t.Context(), c))
	c.Status = status
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), c))
}

// settle runs passes until nothing is written, and returns the result of the last one.
func (w *world) settle() reconcile.Result {
	w.t.Helper()
	for range 10 {
		before := len(w.writes.Log)
		result, err := w.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: demo})
		kubetest.Must(w.t, err)
		if len(w.writes.Log) == before {
			return result
		}
	}
	w.t.Fatal("the operator does not stop writing")
	return reconcile.Result{}
}

// connection returns the ConfigMap of the cluster, or nil.
func (w *world) connection() *corev1.ConfigMap {
	w.t.Helper()
	m := &corev1.ConfigMap{}
	err := w.store.Get(w.t.Context(), types.NamespacedName{Namespace: demo.Namespace, Name: "demo-connection"}, m)
	if client.IgnoreNotFound(err) != nil {
		w.t.Fatal(err)
	}
	if err != nil {
		return nil
	}
	return m
}

func (w *world) expectValue(key, want string) {
	w.t.Helper()
	if got := w.connection().Data[key]; got != want {
		w.t.Errorf("%s is %q, want %q", key, got, want)
	}
}

// The operator publishes the addresses of a cluster in the ConfigMap demo-connection. It also repairs a changed or deleted ConfigMap.
func TestEndpointsFollowTheMembers(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.expectValue("endpoints", oneMember)
	w.expectValue("service", "http://demo-client.ns.svc:2379")
	if m := w.connection(); !identity.ControlledBy(m, "u1") || m.Labels[v1alpha2.LabelClusterUID] != "u1" {
		t.Errorf("the ConfigMap belongs to %v", m.OwnerReferences)
	}
	w.addVoter("demo-b", nil)
	w.settle()
	w.expectValue("endpoints", oneMember+",http://demo-b.demo.ns.svc:2379")

	tampered := w.connection()
	tampered.Data["endpoints"] = "http://elsewhere:2379"
	kubetest.Must(t, w.store.Update(t.Context(), tampered))
	w.settle()
	w.expectValue("endpoints", oneMember+",http://demo-b.demo.ns.svc:2379")
	kubetest.Must(t, w.store.Delete(t.Context(), w.connection()))
	w.settle()
	w.expectValue("service", "http://demo-client.ns.svc:2379")
}

func TestNoConfigMapBeforeTheClusterHasFormed(t *testing.T) {
	w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "" })
	if w.settle(); w.connection() != nil {
		t.Error("there is a ConfigMap, but the cluster may still fail to form")
	}
}

func TestDeletedClusterGetsNoConfigMap(t *testing.T) {
	w := newWorld(t, func(c *v1alpha2.EtcdCluster) { c.Finalizers = []string{"example.org/slow"} })
	kubetest.Must(t, w.store.Delete(t.Context(), &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"}))
	w.settle()
	if w.connection() != nil {
		t.Error("there is a ConfigMap")
	}
}

// The operator waits until a foreign ConfigMap with the same name is gone. Only a user's ConfigMap causes an Event: that of a previous
// cluster is deleted together with its owner.
func TestNameConflictIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		ownerUID  string // of the EtcdCluster that owns the ConfigMap; the present cluster has u1
		wantEvent bool
	}{
		"ConfigMap of a user":             {"", true},
		"ConfigMap of a previous cluster": {"u0", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			theirs := &corev1.ConfigMap{
				Namespace: "ns", Name: "demo-connection", Labels: map[string]string{"app": "shop"},
				Data: map[string]string{"endpoints": "theirs"},
			}
			if c.ownerUID != "" {
				theirs.Labels = identity.Labels("demo", types.UID(c.ownerUID), "cluster")
				theirs.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "EtcdCluster", Name: "demo", UID: types.UID(c.ownerUID)}}
			}
			kubetest.Must(t, w.store.Create(t.Context(), theirs))
			if result := w.settle(); result.RequeueAfter != conflictRequeue {
				t.Errorf("the next pass is after %s", result.RequeueAfter)
			}
			w.expectValue("endpoints", "theirs")
			event := ""
			if len(w.recorder.Events) > 0 {
				event = <-w.recorder.Events
			}
			if strings.Contains(event, "NameTaken ConfigMap demo-connection") != c.wantEvent {
				t.Errorf("the Event is %q", event)
			}
			kubetest.Must(t, w.store.Delete(t.Context(), theirs))
			w.settle()
			w.expectValue("endpoints", oneMember)
		})
	}
}

// A backup tool has restored the ConfigMap of an earlier cluster with the same name: it has another cluster UID and no owner.
func TestConfigMapFromABackupIsTakenOver(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.store.Create(t.Context(), &corev1.ConfigMap{
		Namespace: "ns", Name: "demo-connection", Labels: identity.Labels("demo", "u0", "cluster"),
		Data: map[string]string{"endpoints": "former", "ca.crt": "former"},
	}))
	w.settle()
	w.expectValue("endpoints", oneMember)
	if m := w.connection(); m.Data["ca.crt"] != "" || !identity.ControlledBy(m, "u1") {
		t.Errorf("the ConfigMap is %+v", m)
	}
}

// TestCAsAreWrittenOnceAndThenLeftToTheCertificateController: that controller updates the CAs before members show certificates of new ones.
func TestCAsAreWrittenOnceAndThenLeftToTheCertificateController(t *testing.T) {
	w := newWorld(t, func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
		c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Bundle: "h1"}}
	})
	trust := func(hash, text string) {
		c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u1"}
		kubetest.Must(t, w.store.Create(t.Context(), resource.TrustConfigMap(c, identity.ClientPlane, hash, text)))
	}
	trust("h1", "old")
	trust("h2", "both") // the old CA and the next one
	w.settle()
	w.expectValue("ca.crt", "old")
	m := w.connection()
	m.Data["ca.crt"] = "both" // as the certificate controller does
	kubetest.Must(t, w.store.Update(t.Context(), m))
	w.settle()
	w.expectValue("ca.crt", "both")

	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = nil })
	w.settle()
	w.expectValue("ca.crt", "both") // members still use TLS
	w.change(func(c *v1alpha2.EtcdCluster) { c.Status.TLS = nil })
	w.settle()
	if _, exists := w.connection().Data["ca.crt"]; exists {
		t.Error("there is a CA, but no member uses TLS")
	}
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	})
	m = w.connection()
	m.Data["ca.crt"] = "new"
	kubetest.Must(t, w.store.Update(t.Context(), m))
	w.settle()
	w.expectValue("ca.crt", "new") // the certificate controller writes the CA here before it writes status.tls
}
