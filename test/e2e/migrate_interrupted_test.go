//go:build e2e

package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestMigrationIsRepeatedOrUndoneAfterEachWrite interrupts the migration from another operator after its first write, then after its
// second, and so on. At each point it tries both ways out: --undo at once, and a complete migration followed by --undo. Both must restore
// the other operator's objects, and no Pod may restart.
func TestMigrationIsRepeatedOrUndoneAfterEachWrite(t *testing.T) {
	parallel(t, 5)
	e := newStatefulSetCluster(t, "etcd.aenix.io")
	before := e.earlierObjects()
	for writes, completed := int32(1), false; !completed; writes++ { // until the migration ends before the interruption
		for _, repeat := range []bool{false, true} {
			e.awaitStatefulSet()
			kubeconfig, program := testbed.InterruptAfter(t, writes)
			err := e.migrate(program, kubeconfig, "")
			e.Expect(program.Err() == nil).To(gomega.Equal(err == nil), "the migration ended with %v", err)
			if completed = err == nil; completed {
				e.Expect(writes).To(gomega.BeNumerically(">", 20))
				break
			}
			if repeat {
				e.runMigration("")
			}
			e.runMigration("--undo")
			e.Expect(e.podUIDs()).To(gomega.Equal(e.starts), "after %d writes", writes)
			e.await("the earlier objects are the same again", func() { e.Expect(e.earlierObjects()).To(gomega.Equal(before)) })
		}
	}
	e.awaitTakeOver()
	e.stopAndVerify(e.load)
}

// earlierObjects returns the content of the objects of the earlier operator, and which StatefulSet owns the Pods.
func (e *earlierCluster) earlierObjects() map[string]string {
	e.t.Helper()
	all := map[string]string{}
	in := client.InNamespace(e.namespace)
	var sets appsv1.StatefulSetList
	var services corev1.ServiceList
	var maps corev1.ConfigMapList
	var pods corev1.PodList
	for _, list := range []client.ObjectList{&sets, &services, &maps, &pods} {
		e.Expect(testbed.List(e.ctx, list, in)).To(gomega.Succeed())
	}
	add := func(kind string, o client.Object, content any) {
		text, err := json.Marshal(content)
		e.Expect(err).NotTo(gomega.HaveOccurred())
		all[kind+" "+o.GetName()] = strings.Replace(string(text), `"ETCD_INITIAL_CLUSTER_STATE":"existing"`,
			`"ETCD_INITIAL_CLUSTER_STATE":"new"`, 1) // --undo keeps "existing", which stops empty members from forming a new cluster
	}
	for i := range sets.Items {
		add("StatefulSet", &sets.Items[i], []any{identifying(&sets.Items[i]), sets.Items[i].Spec})
	}
	for i := range services.Items {
		add("Service", &services.Items[i], []any{identifying(&services.Items[i]), services.Items[i].Spec})
	}
	for i := range maps.Items {
		if maps.Items[i].Name != "kube-root-ca.crt" {
			add("ConfigMap", &maps.Items[i], []any{identifying(&maps.Items[i]), maps.Items[i].Data})
		}
	}
	for i := range pods.Items {
		add("Pod", &pods.Items[i], identifying(&pods.Items[i]))
	}
	return all
}

// identifying returns the metadata of o that --undo must restore: its labels, its annotations, and its owners without their UIDs.
func identifying(o client.Object) []any {
	owners := []metav1.OwnerReference{}
	for _, owner := range o.GetOwnerReferences() {
		owner.UID = ""
		owners = append(owners, owner)
	}
	return []any{o.GetLabels(), o.GetAnnotations(), owners}
}
