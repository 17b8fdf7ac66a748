//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestEveryMinorVersionIsCreatedScaledAndPaused covers etcd 3.5 and 3.7. TestScaleAndPauseLoseNoWrite covers 3.6, the default of these
// tests.
func TestEveryMinorVersionIsCreatedScaledAndPaused(t *testing.T) {
	for _, version := range []string{"3.5.35", "3.7.5"} {
		t.Run(version, func(t *testing.T) {
			parallel(t, 4)
			c := newCluster(t, withVersion(version))
			c.Expect(c.awaitReady(3).Status.Version).To(gomega.Equal(version))
			load := c.startLoad()
			c.scale(4)
			c.awaitReady(4)
			c.scale(3)
			c.awaitReady(3)
			before := c.identity()
			c.scale(0)
			c.awaitCondition(v1alpha2.ConditionReady, "True Paused")
			c.scale(3)
			c.awaitReady(3)
			c.Expect(c.identity()).To(gomega.Equal(before))
			c.stopAndVerify(load)
		})
	}
}
