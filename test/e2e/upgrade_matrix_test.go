//go:build e2e

package e2e

import (
	"fmt"
	"testing"

	"github.com/onsi/gomega"
)

// TestEveryUpgradeAndDowngrade upgrades from the oldest minor version to the newest and back, as far as etcd allows it, with 3 and
// 5 members. Meanwhile the operator is killed at random times.
func TestEveryUpgradeAndDowngrade(t *testing.T) {
	kills := killBetweenSteps(t)
	for _, size := range []int32{3, 5} {
		t.Run(fmt.Sprintf("%d members", size), func(t *testing.T) { // two processors cannot handle all four clusters at once
			t.Run("with volumes", func(t *testing.T) {
				parallel(t, int(size))
				w := newBusyCluster(t, size, withVersion("3.5.35"))
				before := w.identity()
				for _, version := range []string{"3.6.14", "3.6.16", "3.7.5", "3.6.16", "3.5.35"} {
					w.changeVersion(version)
				}
				w.expectSurvivors(before)
				w.stopAndVerify(w.load)
			})
			t.Run("in memory", func(t *testing.T) {
				parallel(t, int(size)+1)
				w := newBusyCluster(t, size, memory, withVersion("3.5.35"))
				before := w.identity()
				w.changeVersion("3.6.16")
				w.changeVersion("3.7.5")
				w.Expect(w.identity().ClusterID).To(gomega.Equal(before.ClusterID))
				w.stopAndVerify(w.load)
			})
		})
	}
	if n := kills(); n < 10 {
		t.Errorf("the operator was killed only %d times, which is too few for this test", n)
	}
}
