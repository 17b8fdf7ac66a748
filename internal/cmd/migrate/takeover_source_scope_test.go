package migrate

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func expectRefusedPlan(t *testing.T, w *world) {
	t.Helper()
	for _, undo := range []bool{false, true} {
		c, out := &command{api: apiClient{w.Client, w.etcd}, now: time.Now, undo: undo}, &strings.Builder{}
		c.Out = out
		if planned, err := c.plan(t.Context(), shop); planned != nil || err != nil {
			t.Errorf("with undo %t: %v\n%s", undo, err, out)
		}
	}
}

func TestAStoredMigrationStaysInItsNamespaceAndKinds(t *testing.T) {
	binding := unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": map[string]any{"name": "a", "namespace": "shop"},
	}}
	for name, edit := range map[string]func(*Source){
		"cluster":      func(s *Source) { s.Cluster.SetNamespace("bank") },
		"its name":     func(s *Source) { s.Cluster.SetName("other") },
		"its kind":     func(s *Source) { s.Cluster.SetGroupVersionKind(binding.GroupVersionKind()) },
		"schedule":     func(s *Source) { s.Schedules = append(s.Schedules, binding) },
		"StatefulSet":  func(s *Source) { s.StatefulSet.Namespace = "bank" },
		"Service":      func(s *Source) { s.Services[1].Namespace = "bank" },
		"budget":       func(s *Source) { s.PDB.Namespace = "bank" },
		"ConfigMap":    func(s *Source) { s.ConfigMap.Namespace = "bank" },
		"Pod":          func(s *Source) { s.Pods[2].Namespace = "bank" },
		"claim":        func(s *Source) { s.PVCs[2].Namespace = "bank" },
		"host of Pods": func(s *Source) { s.StatefulSet.Spec.ServiceName = "db.bank.svc" },
		"no cluster":   func(s *Source) { s.Cluster = nil },
		"no Pods":      func(s *Source) { s.Pods, s.PVCs = nil, nil },
		"no claims":    func(s *Source) { s.PVCs = nil },
		"no container": func(s *Source) { s.Pods[0].Spec.Containers = nil },
		"no member":    func(s *Source) { s.Etcd.Members = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			s := w.plan().source
			edit(s)
			text, err := json.Marshal(s)
			kubetest.Must(t, err)
			secret := &corev1.Secret{ObjectMeta: named("shop", secretName("etcd")), Data: map[string][]byte{sourceKey: text}}
			kubetest.Must(t, w.Create(t.Context(), secret))
			expectRefusedPlan(t, w)
		})
	}
}

func TestTheNameOfAPodLeadsToNoOtherNamespace(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) { all["etcd-0"].SetName("db-0.db.bank.svc") })
	if _, _, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), shop); err == nil {
		t.Error("the command has asked that Pod")
	}
}
