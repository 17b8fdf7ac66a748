//go:build bench

package bench

import (
	"context"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestNodeLoss cuts the power of a node that runs a voter of two clusters. One of them has a spare.
func TestNodeLoss(t *testing.T) {
	megabytes := intFromEnv(t, "BENCH_DATA_MB", 0)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	b.UseFourNodes(t)
	if _, err := b.Kubectl(t, "cordon", "node4"); err != nil {
		t.Fatal(err)
	}
	with, without := newBenchCluster(t, b, "", megabytes), newBenchCluster(t, b, "", megabytes)
	_, err = b.Kubectl(t, "uncordon", "node4")
	with.must(err)
	spare := []byte(`{"spec":{"memberReplacement":{"spare":true}}}`)
	with.must(b.Patch(t.Context(), with.cluster, client.RawPatch(types.MergePatchType, spare)))
	with.await("the spare", func() bool {
		return meta.IsStatusConditionTrue(with.refresh().Status.Conditions, v1alpha2.ConditionSpareReady)
	})

	began := time.Now()
	t.Cleanup(func() { with.must(b.RestoreNode(context.Background(), "node3")) })
	with.must(b.KillNode(t.Context(), "node3"))
	cases := []*harmCase{{name: "with a spare", goal: "30 s with 1 GB"}, {name: "without a spare"}}
	for i, p := range []*benchCluster{with, without} {
		p.await(cases[i].name, func() bool { return len(p.refresh().Status.Replacements) > 0 && p.cluster.Status.ReadyMembers == 3 })
		cases[i].record(time.Since(began))
	}
	fmt.Printf("\n%d MB of data; seconds until three voters are ready\n\n", megabytes)
	printTable("LOST NODE", cases)
}
