//go:build e2e

package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const sampleSnapshot = "nightly-20261221-020000"

// takeSnapshot saves the present data, and then lets the application write "later".
func (r *reader) takeSnapshot(name string) {
	r.t.Helper()
	r.runPlugin("snapshot", "create", r.name, "--name", name, "--wait")
	r.write("later")
}

// loseMajority empties the volumes of the followers.
func (r *reader) loseMajority() *v1alpha2.QuorumLossStatus {
	r.t.Helper()
	w, harm := &busyCluster{cluster: r.cluster}, map[string]func(string) error{}
	for _, name := range r.memberNames() {
		harm[name] = bed.Wipe
	}
	delete(harm, r.leader())
	w.breakVolumes(harm)
	return w.awaitQuorumLoss()
}

// expectNoTraceOf waits until a temporary cluster has no volume left.
func (r *reader) expectNoTraceOf(name string) {
	r.t.Helper()
	r.await("the volumes of "+name+" are gone", func() {
		r.Expect(r.enter("kubectl get pvc -o name -l " + v1alpha2.LabelCluster + "=" + name)).To(gomega.BeEmpty())
	})
}

func TestRecipeRecoversFromALostQuorum(t *testing.T) {
	parallel(t, 4)
	r := newReader(t, 3).start()
	r.loseMajority()
	r.Expect(r.runRecipe("recovery.md#when-the-cluster-does-not-serve", "")).To(gomega.ContainSubstring("QuorumLost"))
	r.runRecipe("recovery.md#members-that-could-come-back", "Manual")
	r.runRecipe("recovery.md#recover-from-a-lost-quorum", "")
	r.expectData("first")
	r.runRecipe("recovery.md#members-that-could-come-back", "Automatic")

	r.write("second")
	r.words["quorum-858ec223-ce83-49d6-a4f7-88e8321c9e3d-1797931554"] = r.loseMajority().Token
	r.edit("EtcdCluster", r.manifestOf("recovery.md#in-a-manifest"))
	r.enter("kubectl apply -f etcd.yaml")
	r.expectData("second")
}

func TestRecipeTriesARecoveryOnACopy(t *testing.T) {
	parallel(t, 7)
	r := newReader(t, 3).start()
	pods := r.podUIDs()
	r.runRecipe("recovery.md#try-a-recovery", "")
	r.expectData("first")
	r.Expect(r.podUIDs()).To(gomega.Equal(pods))
}

func TestRecipeGoesBackToASnapshotAndUndoesThat(t *testing.T) {
	parallel(t, 2)
	r := newReader(t, 1).start()
	r.takeSnapshot(sampleSnapshot)
	r.runRecipe("recovery.md#go-back-to-a-snapshot", "nightly")
	r.expectData("first")
	r.runRecipe("protection.md", "delete pvc -l") // must spare the way back
	r.runRecipe("recovery.md#go-back-to-a-snapshot", "previous")
	r.expectData("later")
	r.runRecipe("recovery.md#set-roots-password-again", "")
	r.expectData("later")

	r.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Recovery = &v1alpha2.RecoverySpec{
			Token:  intent.RecoveryToken(intent.RestoreToken, o.UID, intent.LastRecoveryNumber(o)+1),
			Source: &v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "absent", SubPath: "saved.db"}},
		}
	})
	r.awaitRecoveryPhase(v1alpha2.RecoveryChecking)
	r.runRecipe("recovery.md#withdraw-a-request", "")
	r.awaitRecoveryPhase(v1alpha2.RecoveryFailed)
	r.expectData("later")
}

func TestRecipeBringsBackDeletedKeys(t *testing.T) {
	parallel(t, 2)
	r := newReader(t, 1).start()
	r.takeSnapshot(sampleSnapshot)
	r.request(clientv3.OpDelete(applicationKey))
	r.runRecipe("recovery.md#bring-back-deleted-keys", "")
	r.expectData("first")
	r.expectNoTraceOf("demo-old")
}

func TestRecipeStartsFromAStoredSnapshot(t *testing.T) {
	parallel(t, 1)
	r := newReader(t, 1).start()
	r.takeSnapshot(sampleSnapshot)
	r.replaceNamespace()
	r.edit("EtcdCluster", r.manifestOf("recovery.md#start-from-a-stored-snapshot"))
	r.runRecipe("recovery.md#start-from-nothing", "")
	r.expectData("first")
}

func TestRecipeRestoresAPointInTime(t *testing.T) {
	parallel(t, 3)
	r := newReader(t, 1).withArchive().start()
	r.runRecipe("continuous-backup.md", "")
	r.awaitArchiving()
	r.words["1012"] = fmt.Sprint(r.write("good"))
	r.awaitArchived("--until-revision", r.words["1012"])
	point := time.Now().Add(time.Second).Truncate(time.Second)
	time.Sleep(time.Until(point) + time.Second) // a point in time has whole seconds
	r.awaitArchived("--until-revision", fmt.Sprint(r.request(clientv3.OpDelete(applicationKey)).Del().Header.Revision))
	r.Expect(r.runRecipe("continuous-backup.md#see-what-can-be-restored", "")).To(gomega.ContainSubstring("Restorable"))
	r.Expect(r.runRecipe("continuous-backup.md#bring-keys-back", "")).To(gomega.ContainSubstring(applicationKey))
	r.runRecipe("continuous-backup.md#when-archiving-fails", "")

	for _, sample := range []string{"10m ago", "2026-12-27T09:41:07Z"} {
		r.words[sample] = point.UTC().Format(time.RFC3339)
	}
	r.runRecipe("continuous-backup.md#restore-a-point-in-time", "--until ")
	r.copyNamed("demo-old").expectData("good")
	r.expectData("good")

	r.awaitArchiving()
	r.words["48211"] = fmt.Sprint(r.write("better"))
	r.awaitArchived("--until-revision", fmt.Sprint(r.write("bad")))
	r.runRecipe("continuous-backup.md#restore-a-point-in-time", "--until-revision")
	r.expectData("better")
}

func TestRecipeRestoresFromTheBucketAlone(t *testing.T) {
	parallel(t, 1)
	r := newReader(t, 1).withArchive().start()
	r.awaitArchiving()
	r.awaitArchived("--until-revision", fmt.Sprint(r.write("last")))
	r.replaceNamespace()
	r.createSecrets()
	r.runRecipe("continuous-backup.md#from-the-bucket-alone", "")
	r.copyNamed("demo").expectData("last")
}
