package plugin

import (
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// restoredManifest returns the cluster that "restore copy" prints, and the output with its notes.
func restoredManifest(t *testing.T, st testEnv, flags string) (*v1alpha2.EtcdCluster, string) {
	t.Helper()
	out, err := st.run(t, strings.Fields("restore copy "+flags)...)
	kubetest.Must(t, err)
	c := &v1alpha2.EtcdCluster{}
	_, manifest, _ := strings.Cut(out, "apiVersion:")
	kubetest.Must(t, yaml.Unmarshal([]byte("apiVersion:"+manifest), c))
	return c, out
}

// openEnv has a cluster without TLS, and without the default NetworkPolicy.
func openEnv(change func(*v1alpha2.EtcdSnapshot)) testEnv {
	st := restoreEnv(change)
	st.state.Cluster.Spec.TLS, st.state.Cluster.Spec.Auth = nil, nil
	return st
}

func TestARestoreRequiresCertificatesIfTheSettingsOfItsSourceAreUnknown(t *testing.T) {
	for name, tc := range map[string]struct {
		env   testEnv
		flags string
	}{
		"a deleted cluster":   {openEnv(func(o *v1alpha2.EtcdSnapshot) { o.Spec.ClusterRef.Name = "gone" }), "--from now"},
		"a recreated cluster": {openEnv(func(o *v1alpha2.EtcdSnapshot) { o.Status.ClusterUID = "earlier" }), "--from now"},
		"a file":              {openEnv(nil), "--from " + writeSnapshot(t, "3.6.0", 0)},
		"a location":          {openEnv(nil), "--from pvc://backup/now.db --version 3.7.3"},
		"an archive":          {withRecord(t, "demo", nil), fromBucket},
		"a standby":           {withRecord(t, "demo", nil), "--standby" + fromBucket},
	} {
		c, out := restoredManifest(t, tc.env, tc.flags)
		if intent.AllowsAnonymousClients(c) || c.Spec.ExposeWithoutAuthentication || !strings.Contains(out, "clients need certificates") {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

func TestACopyAdmitsTheClientsOfItsSourceAndNoOthers(t *testing.T) {
	deny := &networkingv1.NetworkPolicy{Namespace: "default", Name: "deny"}
	deny.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}
	for name, tc := range map[string]struct {
		change    func(*testEnv)
		isExposed bool
	}{
		"from an earlier operator": {func(*testEnv) {}, true},
		"with the default policy":  {func(st *testEnv) { st.state.Cluster.Status.DefaultNetworkPolicy = true }, false},
		"with a policy of others":  {func(st *testEnv) { st.objects = append(st.objects, deny) }, false},
		"with a load balancer": {func(st *testEnv) {
			st.objects = append(st.objects, deny)
			st.state.Cluster.Spec.ClientService = &v1alpha2.ClientServiceSpec{Type: "LoadBalancer"}
		}, true},
	} {
		st := openEnv(nil)
		tc.change(&st)
		c, out := restoredManifest(t, st, "--from now")
		isNoted := strings.Contains(out, "admits only those in namespace default")
		if c.Spec.TLS != nil || c.Spec.ExposeWithoutAuthentication != tc.isExposed || isNoted == tc.isExposed {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

func TestStatusSaysWhomTheDefaultPolicyAdmits(t *testing.T) {
	st := openEnv(nil)
	c := st.state.Cluster
	c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
		Type: v1alpha2.ConditionNetworkPolicyReady, Status: metav1.ConditionTrue, Reason: v1alpha2.ReasonPoliciesCurrent, Message: "only Pods of",
	})
	out, err := st.run(t, "status", "demo")
	kubetest.Must(t, err)
	contains(t, out, "\nAccess ", "only Pods of")
}
