//go:build e2e

package e2e

import (
	"context"
	"os/exec"
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// The released commits, whose clusters all later versions of the operator must support.
const (
	firstReleased          = "29af9e0"
	releasedWithRecoveries = "c1fecffa"
	releasedWithArchives   = "24e735b6"
	releasedWithPromotions = "dc88e3a7"
	releasedWithPatches    = "652f8ed4"
)

// deploy installs the operator of this tree, or that of a commit if settings contain RELEASE.
func deploy(t *testing.T, settings ...string) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context()) // cleanups run after the end of the test's context
	out, err := exec.CommandContext(ctx, "make", append([]string{"-C", "../..", "deploy"}, settings...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("make deploy %q: %v: %s", settings, err, out)
	}
}

// deployRelease installs the operator of a commit, which the test then has to upgrade.
func deployRelease(t *testing.T, commit string, settings ...string) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			deploy(t) // other tests need the operator of this tree
		}
	})
	deploy(t, append(settings, "RELEASE="+commit)...)
}

// TestOperatorUpgradeRestartsNoMember creates clusters with each released operator and upgrades the operator. Members
// must not restart, and everything that clusters need from the operator must continue to work.
func TestOperatorUpgradeRestartsNoMember(t *testing.T) {
	for _, commit := range []string{firstReleased, releasedWithRecoveries, releasedWithArchives, releasedWithPromotions, releasedWithPatches} {
		t.Run(commit, func(t *testing.T) {
			deployRelease(t, commit)
			upgradeUnderClusters(t)
		})
	}
}

func upgradeUnderClusters(t *testing.T) {
	plain := newBusyCluster(t, 3)
	secured := newClusterWithAuth(t, replicas(3), autoTLS, authenticated)
	inMemory := newBusyCluster(t, 3, memory)
	paused := newBusyCluster(t, 3)
	saved := newBucketCluster(t, replicas(1))
	secured.awaitReady(3)
	secured.awaitAuth("True AsDesired")
	saved.awaitReady(1)
	saved.schedule("* * * * *", nil)
	saved.createSnapshot("before", saved.bucket.Location("before", true), nil)
	saved.awaitComplete("before")
	paused.stopAndVerify(paused.load)
	beforePause := paused.identity()
	paused.scale(0)
	paused.await("all Pods of the paused cluster are gone", func() { paused.Expect(paused.pods()).To(gomega.BeEmpty()) })

	running := []*cluster{plain.cluster, secured, inMemory.cluster, saved.cluster}
	var before []clusterIdentity
	var starts []map[string]int32
	for _, c := range running {
		before, starts = append(before, c.identity()), append(starts, c.restartCounts())
	}
	upgradeWithoutRestarts(t, running...)
	for i, c := range running {
		c.awaitReady(*c.get().Spec.Replicas)
		c.Expect(c.identity()).To(gomega.Equal(before[i]))
		c.Expect(c.restartCounts()).To(gomega.Equal(starts[i]))
	}

	victim := follower(plain.cluster)
	plain.expectReplacement(victim, v1alpha2.FailureDataLost, func() { plain.harmVolume(victim, bed.Wipe) })
	plain.scale(4)
	plain.awaitReady(4)
	plain.stopAndVerify(plain.load)
	inMemory.deletePod(follower(inMemory.cluster), false)
	inMemory.awaitReady(3)
	inMemory.stopAndVerify(inMemory.load)
	secured.awaitAuth("True AsDesired")
	secured.deletePod(follower(secured), true)
	secured.awaitReady(3)
	paused.scale(3)
	paused.awaitReady(3)
	paused.Expect(paused.identity()).To(gomega.Equal(beforePause))
	saved.createSnapshot("after", saved.bucket.Location("after", true), nil)
	saved.awaitComplete("after")
	saved.verifySnapshot("before", "Verified")
}
