//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestVersionThatCannotStartReachesNoMember upgrades to a version that cannot start. The startup check, which tries the version in a
// separate Pod without data, must detect that before any member changes. The API calls this check a rehearsal.
func TestVersionThatCannotStartReachesNoMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	w.Expect(testbed.Retag(t, "3.5.35", "3.7.97")).To(gomega.Succeed()) // etcd 3.5 does not know the flags of 3.7
	w.expectVersionStalled("3.7.97", "RehearsalFailed", "flag provided but not defined", w.restartCounts())
	w.stopAndVerify(w.load)
}

// TestVersionThatCannotReadTheDataAffectsOneMember upgrades to a version that passes the startup check but crashes with the first
// member's data. The operator must roll it back.
func TestVersionThatCannotReadTheDataAffectsOneMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	w.Expect(testbed.Break(t, "3.7.5", "3.7.9")).To(gomega.Succeed())
	before, starts, stopped := w.identity(), w.restartCounts(), w.watchStopped()
	w.change(withVersion("3.7.9"))
	failed := w.awaitRolledBack(v1alpha2.FailureCrashing)
	w.expectOthersUntouched(failed, starts)
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.change(withVersion("3.6.16"))
	w.awaitReady(3)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// TestUpgradeIsRolledBackOnAFullVolume fills the volume of the first member that is upgraded. The operator must
// roll back the upgrade.
func TestUpgradeIsRolledBackOnAFullVolume(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withStorageClass("fixed", "300Mi"))
	before, nodes := w.identity(), map[string]string{}
	for _, p := range w.pods() {
		nodes[p.Name] = p.Spec.NodeName
	}
	w.change(withVersion("3.7.5"))
	var victim string
	w.await("the first member gets the new version", func() {
		for _, m := range w.members() {
			if m.Spec.Version == "3.7.5" {
				victim = m.Name
			}
		}
		w.Expect(victim).NotTo(gomega.BeEmpty())
	})
	node, dir := nodes[victim], w.volumeDir(victim)
	w.withoutPod(victim, func() { // etcd frees and allocates space when it stops and starts
		w.Expect(testbed.FillVolume(w.ctx, node, dir)).To(gomega.Succeed())
		// A failed start can free the unused 64 MB of a log segment. Log and database together need more than that for 40 MiB.
		w.growDatabase()
		w.growDatabase()
	})
	w.await("the version is rolled back", func() {
		w.Expect(w.get().Status.Rollout).To(gomega.HaveField("Failed.Reason", v1alpha2.FailureDiskFull))
		for _, m := range w.members() {
			w.Expect(m.Spec.Version).To(gomega.Equal("3.6.16"))
		}
	})
	w.Expect(testbed.EmptyVolume(w.ctx, node, dir)).To(gomega.Succeed())
	w.Expect(w.awaitRolledBack(v1alpha2.FailureDiskFull)).To(gomega.Equal(victim))
	w.change(withVersion("3.6.16"))
	w.awaitReady(3)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// awaitRolledBack waits until all members are ready with their previous settings, and status reports which member failed and why.
// It returns the name of that member.
func (w *busyCluster) awaitRolledBack(reason string) (failed string) {
	w.t.Helper()
	w.await("all members have their previous settings", func() {
		o := w.get()
		w.Expect(o.Status.Rollout).NotTo(gomega.BeNil())
		w.Expect(o.Status.Rollout.Failed).NotTo(gomega.BeNil())
		failed = o.Status.Rollout.Failed.Member
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.And(gomega.HavePrefix("False RolloutFailed"),
			gomega.ContainSubstring(failed+": "+reason+": "+o.Status.Rollout.Failed.Message)))
		w.Expect(o.Status.Rollout.Failed.Message).NotTo(gomega.BeEmpty())
		w.Expect(o.Status.ReadyMembers).To(gomega.BeEquivalentTo(3))
		w.Expect(o.Status.Version).To(gomega.Equal(o.Status.Template.Version))
	})
	w.t.Log(condition(w.get(), v1alpha2.ConditionReady))
	return failed
}

// expectOthersUntouched verifies that no other member was restarted.
func (w *busyCluster) expectOthersUntouched(member string, starts map[string]int32) {
	w.t.Helper()
	for _, p := range w.pods() {
		if p.Name != member {
			w.Expect(starts).To(gomega.HaveKeyWithValue(string(p.UID)+" etcd", int32(0)), p.Name+" was restarted")
		}
	}
}
