package agent

import (
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// encrypt gives the location a key, and encrypts the objects that follow.
func (p *pointTest) encrypt() {
	key, err := age.GenerateHybridIdentity()
	p.must(err)
	p.must(os.WriteFile(filepath.Join(p.Roots.Keys, task.KeysFile), []byte(key.String()), 0o600))
	p.task.Location.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
	p.primary.Key = encryption.PublicKey(key.Recipient().String())
}

// newEncryptedTest has an encrypted snapshot of revision 5, and an encrypted segment with revision 6.
func newEncryptedTest(t *testing.T) *pointTest {
	p := newPointTest(t)
	p.encrypt()
	p.write("fifth")
	p.primary.Snapshot()
	p.write("sixth")
	return p
}

func (p *pointTest) writePlain(value string) (name string) {
	key := p.primary.Key
	defer func() { p.primary.Key = key }()
	p.primary.Key = ""
	return p.write(value).Name
}

func TestARestoreNamesThePlainObjectsOfALocationWithKeys(t *testing.T) {
	g, p := NewWithT(t), newPointTest(t)
	g.Expect(p.run(t.Context())).To(HaveField("Message", ""))
	p.encrypt()
	g.Expect(p.run(t.Context())).To(HaveField("Message", ContainSubstring(`"a-1.db"`)))

	g.Expect(newEncryptedTest(t).run(t.Context())).To(HaveField("Message", ""))
	p = newEncryptedTest(t)
	plain := p.writePlain("seventh")
	g.Expect(p.run(t.Context())).To(HaveField("Message", ContainSubstring(plain)))
}

func TestRequiredEncryptionRefusesThePlainObjectsOfAnArchive(t *testing.T) {
	g, p := NewWithT(t), newEncryptedTest(t)
	p.task.Location.RequireEncryption = true
	plain := p.writePlain("seventh")
	g.Expect(p.run(t.Context())).Error().To(MatchError(And(ContainSubstring(plain), ContainSubstring("you can restore revision 6"))))
	p.task.Until.Target.Revision = 2
	g.Expect(p.run(t.Context())).Error().To(MatchError(ContainSubstring("a-1.db: the data is not encrypted")))
	p.task.Until.Target.Revision = 6
	p.fetches(6, "sixth")
}

func TestAPlainSnapshotIsNamedOrRefusedWhereKeysExist(t *testing.T) {
	g, p := NewWithT(t), newPointTest(t)
	p.encrypt()
	p.task.Until, p.task.Expect.Revision = nil, 4
	run := func(kind task.Kind, name string) task.Report {
		p.must(os.WriteFile(filepath.Join(p.Roots.Volume, name), read(t, p.primary.File()), 0o600))
		p.task.Location.PVC = &v1alpha2.PVCLocation{ClaimName: "c", SubPath: name}
		return p.Run(t.Context(), kind, p.task)
	}
	g.Expect(run(task.Fetch, "old.db")).To(And(HaveField("Succeeded", true), HaveField("Message", ContainSubstring("old.db"))))
	g.Expect(run(task.Fetch, "old.db.age")).To(HaveField("Reason", task.SnapshotDamaged))
	p.task.Location.RequireEncryption = true
	for _, kind := range []task.Kind{task.Fetch, task.Verify} {
		g.Expect(run(kind, "old.db")).To(And(HaveField("Reason", task.BadTask), HaveField("Message", ContainSubstring("requireEncryption"))))
	}
}

func TestAPromotionNamesPlainSegmentsAlsoAfterTheyWereMerged(t *testing.T) {
	s := standbyOf(newEncryptedTest(t))
	s.reaches(6, "")
	plain := s.writePlain("seventh")
	s.reaches(7, "")
	from, err := s.open(&s.standby.local)
	s.must(err)
	s.standby.startMerge(t.Context(), from)
	s.standby.merging.done <- <-s.standby.merging.done
	s.must(s.standby.keepMerged(t.Context()))
	NewWithT(t).Expect(s.standby.local.segments).To(BeEmpty())
	s.must(os.WriteFile(s.Roots.Promoted, []byte("true"), 0o600))
	NewWithT(t).Expect(s.run(t.Context())).To(HaveField("Message", ContainSubstring(plain)))
}

func TestAStandbyThatRequiresEncryptionDropsThePlainDataOfItsCopy(t *testing.T) {
	s := standbyOf(newEncryptedTest(t))
	s.writePlain("seventh")
	s.reaches(7, "")
	s.task.Location.RequireEncryption = true
	s = standbyOf(s.pointTest)
	s.reaches(6, "not encrypted")
	s.serves(6, "sixth")
}

// The standby began before the archive got its key. The revision that only its copy still has came from an encrypted segment.
func TestRequiringEncryptionCostsAStandbyNoEncryptedRevision(t *testing.T) {
	s := newStandbyTest(t)
	s.encrypt()
	s.write("sixth")
	s.primary.Snapshot()
	s.write("seventh")
	last := s.write("eighth")
	s.reaches(8, "")
	s.must(s.memory.Delete(t.Context(), last.Name))
	s.task.Location.RequireEncryption = true
	s = standbyOf(s.pointTest)
	err := s.standby.follow(t.Context())
	if got := s.standby.local.Reached; got.Revision != 8 || err == nil {
		t.Errorf("the only copy of revision 8 was replaced by %s, with the problem %v", got, err)
	}
}
