//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// loseQuorum damages two of three volumes with the shell script damage, verifies that the operator replaces nothing, and runs the script
// repair. In both, $1 is the volume and $2 is a folder beside it. While quorum is lost, the condition of type "kind" must contain the text
// "reported".
func loseQuorum(t *testing.T, damage, repair, kind, reported string) {
	t.Helper()
	w := newBusyCluster(t, 3, nodeGrace(shortGrace), volumeTTL(0))
	before, victims := w.identity(), []string{w.leader(), follower(w.cluster)}
	dirs := map[string]string{}
	for _, victim := range victims {
		dirs[victim] = w.volumeDir(victim)
		aside := dirs[victim] + ".aside"
		t.Cleanup(func() { os.RemoveAll(aside) })
	}
	for _, victim := range victims {
		w.harmVolume(victim, func(volume string) error {
			shell(t, damage, volume, volume+".aside")
			return nil
		})
	}
	w.await("status reports the loss of quorum with numbers", func() {
		o := w.get()
		w.Expect(condition(o, v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("False QuorumLost"))
		text := condition(o, kind)
		w.Expect(text).To(gomega.And(gomega.ContainSubstring("QuorumLost"), gomega.ContainSubstring("1 of 3 voters respond; a quorum needs 2"),
			gomega.ContainSubstring("responding: "), gomega.ContainSubstring(reported)))
		for _, victim := range victims {
			w.Expect(text).To(gomega.ContainSubstring(victim))
		}
	})
	w.awaitEvent("QuorumLost")
	w.expectNoReplacement(pastShortGrace, w.namesOnly(), nil)
	w.Expect(w.claims()).To(gomega.HaveLen(3))

	w.change(manualReplacement) // otherwise the first repaired member restores quorum, and the operator replaces the other one
	for _, victim := range victims {
		shell(t, repair, dirs[victim], dirs[victim]+".aside")
		w.deletePod(victim, true)
	}
	w.awaitReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

// TestOperatorWaitsForALostQuorum makes the data of two members unreadable. Their data still exists, so the status must say that they
// could start.
func TestOperatorWaitsForALostQuorum(t *testing.T) {
	parallel(t, 3)
	loseQuorum(t, `chmod 0 "$1/data/member"`, `chmod 700 "$1/data/member"`, v1alpha2.ConditionReady, "down, but may recover: ")
}

// TestPermanentLossOfQuorumIsReportedAndNothingElseIsDeleted empties the volumes of two members. The operator must report that their data
// is lost, and keep all members and PVCs.
func TestPermanentLossOfQuorumIsReportedAndNothingElseIsDeleted(t *testing.T) {
	parallel(t, 3)
	loseQuorum(t, moveDataAway, moveDataBack, v1alpha2.ConditionStalled, "data lost: ")
}

// TestClusterRecoversAfterQuorumReturns loses two of three members and repairs one. The cluster serves again and replaces the
// other one.
func TestClusterRecoversAfterQuorumReturns(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, lost, away := w.identity(), w.leader(), follower(w.cluster)
	data := filepath.Join(w.volumeDir(away), "data", "member")
	w.harmVolume(away, func(string) error { return os.Chmod(data, 0) })
	w.deletePVC(lost)
	w.await("quorum is lost", func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("False QuorumLost"))
	})
	w.expectNoReplacement(3*time.Second, w.namesOnly(), nil)
	w.Expect(os.Chmod(data, 0o700)).To(gomega.Succeed())
	w.awaitReplaced(lost, claimGone)
	w.awaitReady(3)
	w.expectSurvivors(before, lost)
	w.stopAndVerify(w.load)
}
