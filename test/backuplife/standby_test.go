package backuplife

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/crypto/bcrypt"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/agent"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// declaredPassword is what the Secrets of the standby have for root and app. They are never updated.
const declaredPassword = "first"

// standby is the real agent of a standby. Its site gets the keys, the version and the store of the primary from the same Git.
type standby struct {
	dir      string // its volume and its mounts
	settings standbySettings
	keys     string
	timeline string       // to begin with
	agent    *agent.Agent // nil while it has no Pod
	end      func()
}

type standbySettings struct{ version, host, login string }

func (s *standby) stop() {
	if s != nil && s.agent != nil {
		s.end()
		s.agent = nil
	}
}

func (l *life) createStandby() {
	l.standby.stop()
	l.standby = &standby{dir: l.t.TempDir(), timeline: l.present.id}
	want := auth.Want{Root: declaredPassword, Users: []auth.User{{Name: "app", Password: declaredPassword}}}
	l.must(launcher.WriteRecord(filepath.Join(l.standby.dir, task.DeclaredAccessFile), want))
	l.hasNews.Store(true)
}

// playStandby updates the mounted keys, and starts a new Pod if the settings have changed.
func (w *world) playStandby() {
	s := w.standby
	var all v1alpha2.EtcdClusterList
	if w.must(w.kube.List(w.ctx, &all)); s == nil || len(all.Items) == 0 {
		return
	}
	if keys := w.keys(); keys != s.keys {
		synctest.Wait()
		w.must(os.WriteFile(filepath.Join(s.dir, task.KeysFile), []byte(keys), 0o600))
		s.keys = keys
	}
	at := w.destination()
	settings := standbySettings{all.Items[0].Spec.Version, task.HostOf(at), at.S3.CredentialsSecretRef.Name}
	if s.agent != nil && settings == s.settings {
		return
	}
	s.stop()
	s.settings = settings
	fetcher, t := s.newAgent(s.dir, w.stores.connect(at))
	ctx, cancel := context.WithCancel(w.ctx)
	done := make(chan struct{})
	w.running.Go(func() {
		defer close(done)
		fetcher.Run(ctx, task.Fetch, t)
	})
	s.agent, s.end = fetcher, func() {
		cancel()
		<-done
	}
}

func (s *standby) newAgent(dir string, bucket *connection) (*agent.Agent, task.Task) {
	fetcher := &agent.Agent{
		Roots: agent.Roots{Keys: dir, Promoted: filepath.Join(dir, "promoted")}, Bucket: bucket,
		Now: time.Now, Log: logr.Discard(), Progress: &agent.Progress{},
	}
	return fetcher, task.Task{
		File: filepath.Join(dir, "snapshot.db"), DataDir: filepath.Join(dir, "data"),
		Until:       &task.Until{Standby: true, Target: v1alpha2.ArchiveTarget{Timeline: s.timeline}},
		EtcdVersion: s.settings.version, InitialAuth: v1alpha2.RootWithPassword,
	}
}

// checkStandby promotes copies of a standby that is ready: one that has lost the bucket, and one that has not.
func (l *life) checkStandby() {
	l.playStandby()
	l.wait(3 * tick) // for a poll with the present settings
	synctest.Wait()
	announced := l.standby.agent.Progress.State().Standby
	if announced == nil || announced.Reached == nil || announced.Problem != "" {
		l.note("the standby is not ready: %+v", announced)
		if announced == nil || announced.Reached == nil || announced.Reached.Timeline != l.present.id && announced.Lag > 10*time.Minute {
			l.createStandby() // as the manual says
		}
		return
	}
	l.note("the standby is ready at %v", *announced.Reached)
	point, password := l.promoteCopy(true)
	if point.Timeline != announced.Reached.Timeline || point.Revision != announced.Reached.Revision {
		l.fail("without the bucket, the promotion gives %v", point)
	}
	if differs := len(announced.Primary.OtherAccess) > 0; differs != (password != declaredPassword) || !announced.Primary.RootAccepted {
		l.fail("app has the password %q, but the standby has announced %+v", password, announced.Primary)
	}
	l.checkCurrent(point, password)
	later, _ := l.promoteCopy(false)
	if later.Timeline == point.Timeline && later.Revision < point.Revision {
		l.fail("with the bucket, the promotion gives only %v", later)
	}
}

// checkCurrent requires that a standby has what the primary had a while ago, if the archive has it.
func (l *life) checkCurrent(point v1alpha2.ArchivePoint, password string) {
	const delay = 3 * time.Minute
	archiving, then := l.archiving(), time.Now().Add(-delay)
	if point.Timeline != l.present.id || archiving.Status != metav1.ConditionTrue || archiving.LastTransitionTime.After(then) {
		return
	}
	if revision := l.present.atTime(then).revision; point.Revision < revision {
		l.fail("the standby is ready, but lacks revision %d", revision)
	}
	if last := l.present.logins[len(l.present.logins)-1]; last.since.Before(then) && password != last.password {
		l.fail("app has had the password %q since %s, but the promotion gives %q", last.password, last.since.UTC(), password)
	}
}

// promoteCopy returns the promoted point, and the password of app there. It fails the test if the data differs from that of the source.
func (l *life) promoteCopy(isBucketLost bool) (v1alpha2.ArchivePoint, string) {
	dir, bucket := l.t.TempDir(), l.stores.connect(l.destination())
	defer func() { _ = os.RemoveAll(dir) }()
	l.must(os.CopyFS(dir, os.DirFS(l.standby.dir)))
	bucket.isKilled.Store(isBucketLost)
	fetcher, t := l.standby.newAgent(dir, bucket)
	l.must(os.WriteFile(fetcher.Roots.Promoted, []byte("true"), 0o600))
	report := fetcher.Run(l.ctx, task.Fetch, t)
	if !report.Succeeded {
		l.fail("the promotion fails (bucket lost: %t): %s", isBucketLost, report.Message)
	}
	source := l.timeline(report.Point.Timeline)
	if diff := cmp.Diff(source.atRevision(report.Point.Revision).keys, archivetest.KeysIn(l.t, t.File), cmpopts.EquateEmpty()); diff != "" {
		l.fail("the promotion gives wrong data at %v: %s", report.Point, diff)
	}
	_, hashes := database.DecodeAccess(must(archive.ReadAuth(t.File)))
	isAccepted := func(in login) bool {
		return bcrypt.CompareHashAndPassword([]byte(hashes["app"]), []byte(in.password)) == nil
	}
	i := slices.IndexFunc(source.logins, isAccepted)
	return *report.Point, source.logins[i].password
}

// checkStandbyRecovered requires that a standby in the present timeline follows again once all faults have ended.
func (l *life) checkStandbyRecovered() {
	l.wait(time.Minute)
	announced := l.standby.agent.Progress.State().Standby
	if announced.Problem != "" && (announced.Reached == nil || announced.Reached.Timeline == l.present.id) {
		l.fail("the standby has not recovered: %s", announced.Problem)
	}
}
