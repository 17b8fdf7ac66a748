package restore

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestACopyTakesNeitherTheClientsNorTheNodesOfItsOriginal(t *testing.T) {
	g := NewWithT(t)
	original := &v1alpha2.EtcdCluster{}
	g.Expect(yaml.Unmarshal([]byte(`
metadata: {name: demo}
spec:
  clientService: {type: LoadBalancer, port: 443, hosts: [demo.example.com], annotations: {dns: demo.example.com}}
  additionalMetadata: {labels: {app: demo}}
  topologySpreadConstraints: [{labelSelector: {matchExpressions: [{key: app, operator: In, values: [demo]}]}}]
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {app.kubernetes.io/instance: demo}}}]
`), original)).To(Succeed())
	r := &restoreOptions{cluster: &v1alpha2.EtcdCluster{}}
	r.cluster.Name = "copy"
	r.takeSpec(original)
	g.Expect(r.cluster.Spec.ClientService).To(Equal(&v1alpha2.ClientServiceSpec{Port: 443}))
	g.Expect(yaml.Marshal(r.cluster.Spec)).NotTo(ContainSubstring("demo"))
}
