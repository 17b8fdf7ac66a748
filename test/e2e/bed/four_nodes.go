package bed

import (
	"context"
	"errors"
	"testing"
)

// UseFourNodes gives the testbed a fourth node until the test ends. It keeps the operator on node1, so that the test can stop all others.
func (b *Bed) UseFourNodes(t testing.TB) {
	t.Helper()
	use := func(nodes, selector string) {
		const operator, namespace = "deployment/etcd-operator", "--namespace=etcd-operator-system"
		upErr := b.testbed(context.Background(), "up", "--nodes="+nodes)
		_, patchErr := b.Kubectl(t, "patch", operator, namespace, `--patch={"spec":{"template":{"spec":{"nodeSelector":`+selector+`}}}}`)
		_, waitErr := b.Kubectl(t, "rollout", "status", operator, namespace, "--timeout=10m")
		if err := errors.Join(upErr, patchErr, waitErr); err != nil {
			t.Fatalf("change the testbed to %s nodes: %v", nodes, err)
		}
	}
	t.Cleanup(func() { use("3", `{"kubernetes.io/hostname":null}`) })
	use("4", `{"kubernetes.io/hostname":"node1"}`)
}
