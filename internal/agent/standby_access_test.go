package agent

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func (s *standbyTest) declare(want auth.Want) {
	s.task.InitialAuth = v1alpha2.RootWithPassword
	s.must(launcher.WriteRecord(filepath.Join(filepath.Dir(s.Roots.Promoted), task.DeclaredAccessFile), want))
}

func (s *standbyTest) setUsers(revision uint64, logins ...string) {
	s.primary.SetAuth(revision, true, logins...)
	s.primary.Flush()
}

// acceptsRoot reports whether root has a password in the promoted data.
func (s *standbyTest) acceptsRoot(password string) bool {
	have, err := archive.ReadAuth(s.task.File)
	s.must(err)
	return accessCheck{}.compare(auth.Want{Root: password}, have).acceptsRoot
}

func TestAStandbyComparesItsSecretsWithThePrimary(t *testing.T) {
	g, s := NewWithT(t), newStandbyTest(t)
	s.declare(auth.Want{Root: "root-1", Users: []auth.User{{Name: "app", Password: "app-1"}, {Name: "gone", Password: "gone-1"}}})
	g.Expect(s.reaches(5, "").Primary.AuthEnabled).To(BeFalse())
	s.setUsers(2, "root:root-1", "app:app-1", "gone:gone-1")
	g.Expect(s.reaches(5, "").Primary).To(And(HaveField("RootAccepted", true), HaveField("OtherAccess", BeEmpty())))
	s.setUsers(3, "root:root-2", "app:app-2")
	g.Expect(s.reaches(5, "").Primary).To(And(HaveField("RootAccepted", false), HaveField("OtherAccess", HaveExactElements(
		"user app has a password that differs from its Secret", "user gone is declared, but does not exist"))))
	s.declare(auth.Want{Root: "root-2", Users: []auth.User{{Name: "app", Password: "app-2"}}})
	g.Expect(s.reaches(5, "").Primary).To(And(HaveField("RootAccepted", true), HaveField("OtherAccess", BeEmpty())))
	s.serves(5, "fifth")
	g.Expect(s.acceptsRoot("root-2")).To(BeTrue())
}

// The password changes after the operator has last asked.
func TestAnOlderPasswordOfRootNeverReplacesThePrimarysUnasked(t *testing.T) {
	g, s := NewWithT(t), newStandbyTest(t)
	s.declare(auth.Want{Root: "root-1"})
	s.setUsers(2, "root:root-2")
	s.must(os.WriteFile(s.Roots.Promoted, []byte("true"), 0o600))
	g.Expect(s.run(t.Context())).Error().To(MatchError(ContainSubstring("root's password differs")))
	g.Expect(s.task.File).NotTo(BeAnExistingFile())
	s.must(os.WriteFile(s.Roots.Promoted, []byte(task.PromotedWithNewRoot), 0o600))
	s.fetches(5, "fifth")
	g.Expect(s.acceptsRoot("root-1")).To(BeTrue())
}

func TestAStandbyWithoutTLSDoesNotStartWithAuthentication(t *testing.T) {
	s := newStandbyTest(t)
	s.task.Until.NoClientTLS = true
	s.setUsers(2, "root:root-1")
	s.must(os.WriteFile(s.Roots.Promoted, []byte("true"), 0o600))
	NewWithT(t).Expect(s.run(t.Context())).Error().To(MatchError(ContainSubstring("set spec.tls.client")))
}

func TestAStandbyKnowsTheSpecOfItsPrimary(t *testing.T) {
	g, p := NewWithT(t), newPointTest(t)
	p.primary.SetVersion("3.6.16") // a stored archive may record nothing else
	p.primary.Snapshot()
	s := standbyOf(p)
	g.Expect(s.reaches(4, "").Primary.Spec.Version).To(Equal("3.6.16"))
	spec := json.RawMessage(`{"version": "3.7.4", "env": [{"name": "TOKEN", "value": "secret"}], "auth": {"users": [{"name": "new"}]}}`)
	s.must(archive.Archive{Folder: s.memory}.PutSpec(t.Context(), s.write("fifth").Point(), spec))
	primary := s.reaches(5, "").Primary
	g.Expect(primary.Spec).To(Equal(&v1alpha2.EtcdClusterSpec{Version: "3.7.4", Auth: &v1alpha2.AuthSpec{}}))
	g.Expect(primary.OtherAccess).To(ConsistOf("spec.auth also declares user new"))
}

func TestAStandbyNamesANewerTimelineBesideAnEndRecord(t *testing.T) {
	s := newStandbyTest(t)
	paused := s.primary
	s.beginTimeline(archive.Timeline{ID: "b", UID: "other"}, 100)
	paused.Now = s.primary.Now
	paused.Writer.MarkEnd()
	paused.Flush()
	NewWithT(t).Expect(s.reaches(5, "")).To(And(HaveField("Ended", true), HaveField("Primary.Newer", ConsistOf(HaveField("Timeline", "b")))))
}

func TestASplitBrainDetectorFindsTheClusterThatWrites(t *testing.T) {
	now := time.Date(2026, 12, 27, 9, 0, 0, 0, time.UTC)
	timeline := func(uid string, age time.Duration, hasEnded bool) archive.TimelineSummary {
		end := archive.Point{Timeline: uid, Time: now.Add(-age)}
		return archive.TimelineSummary{UID: uid, End: end, Ended: hasEnded}
	}
	own, paused, lost := timeline("own", 0, false), timeline("paused", 0, true), timeline("lost", time.Hour, false)
	g := NewWithT(t)
	g.Expect(latestActivity([]archive.TimelineSummary{own}, "own", now)).To(BeZero())
	g.Expect(latestActivity([]archive.TimelineSummary{lost, paused, own}, "own", now).Writing).To(BeFalse())
	g.Expect(latestActivity([]archive.TimelineSummary{lost, timeline("running", time.Minute, false), paused, own}, "own", now)).To(
		And(HaveField("Writing", true), HaveField("End.Timeline", "running")))
}

func TestAUserThatWasRemovedDuringALongOutageStaysRemoved(t *testing.T) {
	s := newStandbyTest(t)
	s.declare(auth.Want{Root: "root-1", Users: []auth.User{{Name: "gone", Password: "gone-1"}}})
	s.setUsers(2, "root:root-1", "gone:gone-1")
	s.reaches(5, "")
	s.setUsers(3, "root:root-1")
	s.primary.Now = s.primary.Now.Add(2 * time.Hour)
	s.write("sixth")
	NewWithT(t).Expect(s.reaches(6, "").Primary.OtherAccess).To(ConsistOf("user gone is declared, but does not exist"))
}
