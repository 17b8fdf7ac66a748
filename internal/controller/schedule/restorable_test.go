package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func (w *archiveWorld) keys() *corev1.Secret {
	secret := &corev1.Secret{}
	w.Expect(w.store.Get(w.t.Context(), client.ObjectKey{Namespace: "ns", Name: "keys"}, secret)).To(Succeed())
	return secret
}

func TestAReplacedKeyIsReportedAndGetsANewBase(t *testing.T) {
	w, archiver := followingWorld(t)
	lost, secret := w.key[:62], w.keys()
	secret.Data = nil
	w.Expect(w.store.Update(t.Context(), secret)).To(Succeed())
	w.rotateKey()
	w.now = w.now.Add(time.Minute)
	w.Expect(w.expect("SnapshotNeeded", 1).RestorableSince).To(BeNil())
	ready := meta.FindStatusCondition(w.schedule().Status.Conditions, v1alpha2.ConditionReady)
	w.Expect(ready).To(And(HaveField("Reason", "KeyMissing"), HaveField("Message", ContainSubstring(lost))))
	w.Expect(resource.OrdersOf(w.newest()).Reader.Keys).To(ConsistOf(w.key[:62]))

	w.run(10 * time.Second)
	w.answer(archiver, caughtUp)
	w.expect("Following", 1)
	w.Expect(w.snapshots()[1].Annotations).To(HaveKey(v1alpha2.AnnotationExtraBase))
}

func TestTheStatusPromisesOnlyWhatTheStoreLists(t *testing.T) {
	w, archiver := followingWorld(t)
	newest := resource.OrdersOf(w.newest()).Newest
	w.Expect(newest).To(Equal(w.snapshots()[0].Name + ".db.age"))
	w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 9, Surveyed: true, NeedsSnapshot: 9, Unlisted: newest})
	w.Expect(w.expect("SnapshotNotListed", 1).RestorableSince).To(BeNil())
	clear(w.responses) // as after a restart of the operator
	w.Expect(w.expect("SnapshotNotListed", 1).RestorableSince).To(BeNil())

	since := w.now.Truncate(time.Second)
	earlier := []v1alpha2.ArchiveKey{{PublicKey: "age1earlier", Timeline: "ff"}}
	w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 9, Surveyed: true, Since: since, Keys: earlier, OtherWriter: "timeline 7"})
	w.Expect(w.expect("PrefixShared", 1).RestorableSince.Time).To(BeTemporally("==", since))
	w.now = w.now.Add(time.Hour)
	clear(w.responses)
	w.settle()
	w.Expect(w.schedule().Status.NeededKeys).To(ContainElement("age1earlier"))
}

func TestOlderSnapshotsFollowRenamedSecrets(t *testing.T) {
	w, _ := followingWorld(t)
	login := map[string][]byte{task.S3AccessKey: []byte("a"), task.S3SecretKey: []byte("b")}
	w.create(&corev1.Secret{Namespace: "ns", Name: "s3-2", Data: login})
	w.create(&corev1.Secret{Namespace: "ns", Name: "keys-2", Data: w.keys().Data})
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Destination.S3.CredentialsSecretRef = &corev1.LocalObjectReference{Name: "s3-2"}
		spec.Destination.EncryptionSecretRef.Name = "keys-2"
	})
	w.settle()
	w.Expect(task.SecretsOf(w.snapshots()[0].Spec.Destination)).To(ConsistOf("s3-2", "keys-2"))

	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Destination.S3.Endpoint, spec.Destination.S3.CredentialsSecretRef = "https://other.example.org", nil
	})
	w.settle()
	w.Expect(task.SecretsOf(w.snapshots()[0].Spec.Destination)).To(ConsistOf("s3-2", "keys-2"))
}

func TestASuspendedArchiveRecordsItsEnd(t *testing.T) {
	w, archiver := followingWorld(t)
	w.answer(archiver, caughtUp)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Suspend = true })
	w.Expect(w.expect("Suspended", 0).End).To(HaveField("Revision", caughtUp.Stored))
}

func TestAnArchiveEndsWithItsBucket(t *testing.T) {
	w, _ := followingWorld(t)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Continuous, spec.Destination = nil, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backup"}}
	})
	w.settle()
	w.Expect(w.pods(resource.IsPruner)).To(BeEmpty())
	w.Expect(w.schedule().Status.Continuous).To(BeNil())
}

func TestTheArchiverGetsTheSpecWithTheGrownSize(t *testing.T) {
	w, _ := followingWorld(t)
	w.changeCluster("QuorumHealthy", func(c *v1alpha2.EtcdCluster) {
		c.Spec.Storage.Size, c.Spec.Storage.MaxSize = quantity.MustParse("1Gi"), new(quantity.MustParse("8Gi"))
		c.Status.GrownVolumeSize = new(quantity.MustParse("4Gi"))
	})
	w.expect("Following", 1)
	w.Expect(string(resource.OrdersOf(w.newest()).Spec)).To(ContainSubstring(`"size":"4Gi"`))
}

// After a restore in place to an older version, the newest base of the earlier timeline is of no use.
func TestTheWindowNeverBeginsWithAnUnreadableBase(t *testing.T) {
	w, _ := followingWorld(t)
	base := w.snapshots()[0]
	base.Status.Artifact.EtcdVersion = "3.7.4"
	w.Expect(w.store.Status().Update(t.Context(), &base)).To(Succeed())
	w.changeCluster("QuorumHealthy", func(c *v1alpha2.EtcdCluster) { c.Spec.Version, c.Status.ClusterID = "3.6.16", "2" })
	s, err := w.archives.readArchive(t.Context(), w.store, nightly)
	w.Expect(err).To(Succeed())
	w.Expect(w.archives.write(t.Context(), s, backup.StartPruner{})).To(Succeed())
	w.Expect(w.taskOf(w.pods(resource.IsPruner)[0]).Archive.Avoid).To(ConsistOf(storedName(&base)))
}

func TestTheNewestSnapshotNamesTheKeysOfAnEarlierLife(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "* * * * *", nil)
	w.run(90 * time.Second)
	first := w.snapshots()[0]
	first.Status.PrefixKeys = []string{"age1earlier"}
	g.Expect(w.store.Status().Update(t.Context(), &first)).To(Succeed())
	w.pass()
	g.Expect(w.schedule().Status.NeededKeys).To(ConsistOf("age1earlier"))
	w.run(time.Minute)
	g.Expect(w.schedule().Status.NeededKeys).To(BeEmpty())
}

func TestAllKeysAreNeededUntilTheFirstSnapshot(t *testing.T) {
	w := newArchiveWorld(t)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Continuous = nil })
	w.rotateKey()
	w.settle()
	w.Expect(w.schedule().Status.NeededKeys).To(HaveLen(2))
}

// A recovery promises all writes before this time.
func TestTheEndIsNoLaterThanTheAnswerProves(t *testing.T) {
	w, archiver := followingWorld(t)
	w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 9, Lag: 2 * time.Second})
	proven := w.now.Add(-2 * time.Second)
	w.now = w.now.Add(2 * time.Second)
	w.changeCluster("QuorumLost", func(*v1alpha2.EtcdCluster) {})
	w.Expect(w.expect("Following", 1).End.Time.Time).To(BeTemporally("==", proven))
}

// A gap grows when retention deletes the snapshot that has closed it.
func TestAGapThatGrowsIsNews(t *testing.T) {
	closedAt := func(at time.Time) string {
		return fingerprint(Observation{State: &task.ArchiverState{Gaps: []v1alpha2.ArchiveGap{{ResumedAt: 9, ClosedAt: &metav1.Time{Time: at}}}}})
	}
	NewWithT(t).Expect(closedAt(eight)).To(And(Equal(closedAt(eight)), Not(Equal(closedAt(eight.Add(time.Hour))))))
}

func TestASuspendedArchivePromisesNothingAfterADowngrade(t *testing.T) {
	w, archiver := followingWorld(t)
	w.answer(archiver, caughtUp)
	w.snapshotDuration = time.Hour
	w.run(8 * time.Hour)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Suspend = true })
	w.Expect(w.expect("Suspended", 0).RestorableSince).NotTo(BeNil())
	newest := w.snapshots()[1]
	newest.Status.Artifact.EtcdVersion = "3.7.4"
	w.Expect(w.store.Status().Update(t.Context(), &newest)).To(Succeed())
	w.changeCluster("QuorumHealthy", func(c *v1alpha2.EtcdCluster) { c.Spec.Version = "3.6.16" })
	w.Expect(w.expect("Suspended", 0).RestorableSince).To(BeNil())
}

func TestAllKeysAreNeededAfterASnapshotOfAnOlderOperator(t *testing.T) {
	w, _ := followingWorld(t)
	old := w.snapshots()[0]
	old.Status.PrefixKeys = nil
	w.Expect(w.store.Status().Update(t.Context(), &old)).To(Succeed())
	w.rotateKey()
	w.rotateKey()
	w.settle()
	w.Expect(w.schedule().Status.NeededKeys).To(HaveLen(3))
}
