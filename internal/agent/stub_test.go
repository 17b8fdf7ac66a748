package agent

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/onsi/gomega"
	"go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// stubTest is a new member whose launcher restores with real etcdutl.
type stubTest struct {
	gomega.Gomega
	t        *testing.T
	launcher launcher.Launcher
	from     launcher.Snapshot
	command  []string
}

func newStubTest(t *testing.T, version, agent string) *stubTest {
	root := t.TempDir()
	s := &stubTest{Gomega: gomega.NewWithT(t), t: t}
	s.launcher = launcher.Launcher{
		Marker: launcher.Marker{ClusterToken: "new", Member: "new", VolumeUID: "new"}, Grant: launcher.GrantEmpty, StateDir: t.TempDir(),
		Volume: launcher.Volume{DataDir: filepath.Join(root, "data"), Marker: filepath.Join(root, "member.json")},
	}
	s.from = launcher.Snapshot{File: filepath.Join(t.TempDir(), "fetched"), Agent: filepath.Join(t.TempDir(), "agent"), Bump: 1000}
	s.command = []string{
		etcdtest.Program(t, "etcd-v"+version+"/etcd"), "--name=new", "--initial-cluster-token=new",
		"--initial-cluster=new=http://127.0.0.1:2380", "--initial-advertise-peer-urls=http://127.0.0.1:2380",
	}
	if agent != "" {
		s.must(os.WriteFile(s.from.Agent, []byte("#!/bin/sh\nagent="+os.Args[0]+"\n"+agent+"\n"), 0o755))
	}
	s.must(s.launcher.Admit())
	return s
}

// The agents, as scripts.
const (
	workingAgent = `$agent "$@"`
	// interruptedAgent deletes the restored WAL once, so that the launcher fails after the database has changed and moved.
	interruptedAgent = `$agent "$@" && if [ $2 = replace-stub ] && mkdir $0.once; then rm $(dirname $4)/../wal/*.wal; fi`
	failingAgent     = `[ $2 = write-stub ] && $agent "$@"`
)

func (s *stubTest) must(err error) {
	s.t.Helper()
	s.Expect(err).NotTo(gomega.HaveOccurred())
}

// restore restores the fetched database db, and checks whether it was copied.
func (s *stubTest) restore(db, agent string) {
	s.t.Helper()
	before := orPanic(os.Stat(db))
	if agent == interruptedAgent {
		s.Expect(s.launcher.Restore(s.t.Context(), s.from, s.command)).NotTo(gomega.Succeed())
	}
	s.must(s.launcher.Restore(s.t.Context(), s.from, s.command))
	after := orPanic(os.Stat(memberdata.DatabasePath(s.launcher.Volume.DataDir)))
	s.Expect(os.SameFile(before, after)).To(gomega.Equal(agent == workingAgent || agent == interruptedAgent), "the file is the fetched one")
	s.Expect(os.ReadDir(filepath.Dir(s.from.File))).To(gomega.BeEmpty())
	s.Expect(os.ReadDir(filepath.Dir(s.launcher.Volume.Marker))).To(gomega.HaveLen(2))
}

// content returns a hash of each entry of the restored database, of the WAL, and of the Raft snapshot.
func (s *stubTest) content() map[string][sha256.Size]byte {
	all := map[string][sha256.Size]byte{}
	for _, pattern := range []string{"member/wal/*.wal", "member/snap/*.*"} {
		for _, file := range orPanic(filepath.Glob(filepath.Join(s.launcher.Volume.DataDir, pattern))) {
			opened := orPanic(os.Open(file))
			all[filepath.Base(file)] = sha256.Sum256(orPanic(io.ReadAll(io.LimitReader(opened, 1<<20)))) // the rest is preallocated
			s.must(opened.Close())
		}
	}
	db := orPanic(bbolt.Open(memberdata.DatabasePath(s.launcher.Volume.DataDir), 0, &bbolt.Options{ReadOnly: true, PreLoadFreelist: true}))
	defer db.Close()
	s.must(db.View(func(tx *bbolt.Tx) error {
		s.must(<-tx.Check())
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			all[string(name)] = sha256.Sum256(nil)
			return bucket.ForEach(func(key, value []byte) error {
				all[fmt.Sprintf("%s %q", name, key)] = sha256.Sum256(value)
				return nil
			})
		})
	}))
	return all
}

// sampleSnapshots returns snapshots that end in each way that matters to etcdutl.
func sampleSnapshots(t *testing.T, version string) map[string][]byte {
	ctx, m := t.Context(), startEtcd(t, version)
	save := func(m *member) []byte {
		return orPanic(io.ReadAll(orPanic(m.client.SnapshotWithVersion(ctx)).Snapshot))
	}
	all := map[string][]byte{"no keys": save(m)}
	m.put(t, 200, 1024)
	orPanic(m.client.Put(ctx, "leased", "value", clientv3.WithLease(orPanic(m.client.Grant(ctx, 3600)).ID)))
	orPanic(m.client.UserAdd(ctx, "app", "password"))
	all["a lease and a user"] = save(m)
	deletion := orPanic(m.client.Delete(ctx, "key-0001", clientv3.WithPrefix()))
	all["tombstones"] = save(m)
	orPanic(m.client.Compact(ctx, deletion.Header.Revision, clientv3.WithCompactPhysical()))
	all["a compaction"] = save(m)
	file := filepath.Join(t.TempDir(), "snapshot.db")
	gomega.NewWithT(t).Expect(os.WriteFile(file, all["a compaction"], 0o600)).To(gomega.Succeed())
	all["an earlier restore"] = save(startRestored(t, version, file))
	return all
}

func TestARestoreThroughAStubEqualsThatOfEtcdutl(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		snapshots := sampleSnapshots(t, version)
		for _, tc := range []struct {
			snapshot, agent string
			bump, floor     int64
		}{
			{"no keys", interruptedAgent, 1000, 0},
			{"a lease and a user", workingAgent, 0, 0},
			{"a lease and a user", interruptedAgent, 1000, 5000},
			{"a lease and a user", failingAgent, 1000, 0},
			{"tombstones", workingAgent, 1000, 0},
			{"a compaction", workingAgent, 1000, 5000},
			{"an earlier restore", interruptedAgent, 1000, 0},
		} {
			t.Run(version+" "+tc.snapshot, func(t *testing.T) {
				restore := func(agent string) map[string][sha256.Size]byte {
					s := newStubTest(t, version, agent)
					s.from.Bump, s.from.MinRevision = tc.bump, tc.floor
					s.must(os.WriteFile(s.from.File, snapshots[tc.snapshot], 0o600))
					s.restore(s.from.File, agent)
					return s.content()
				}
				if diff := cmp.Diff(restore(""), restore(tc.agent)); diff != "" {
					t.Error(diff)
				}
			})
		}
	}
}

func TestAnInterruptedRecoveryAppliesWritesThatOnlyTheWALHasOnce(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		w, s := newTestAgent(t), newStubTest(t, version, interruptedAgent)
		dir, peer := filepath.Join(w.agent.Roots.Volume, "data"), "http://"+etcdtest.FreeAddress(t)
		m := startMember(t, version, dir, "--name=m", "--initial-advertise-peer-urls="+peer, "--initial-cluster=m="+peer,
			"--listen-peer-urls="+peer, "--backend-batch-interval=1h")
		m.awaitServing(t)
		m.put(t, 50, 1024)
		s.must(m.process.Process.Kill())
		_ = m.process.Wait()
		s.Expect(orPanic(database.Inspect(memberdata.DatabasePath(dir))).Revision).To(gomega.BeNumerically("<", 51))

		snapDir := filepath.Join(filepath.Dir(s.launcher.Volume.Marker), "fetched")
		at := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{SubPath: "data"}}
		_, copyErr := w.agent.copyMember(t.Context(), task.Task{Location: at, MemberData: true, File: s.from.File, SnapDir: snapDir})
		s.must(copyErr)
		s.restore(filepath.Join(snapDir, "db"), interruptedAgent)
		s.Expect(database.Inspect(memberdata.DatabasePath(s.launcher.Volume.DataDir))).To(gomega.HaveField("Revision", int64(1051)))
	}
}

func TestOnlyKnownVersionsOfEtcdutlGetAStub(t *testing.T) {
	g, dir := gomega.NewWithT(t), t.TempDir()
	db, tool := filepath.Join(dir, "db"), filepath.Join(dir, "etcdutl")
	g.Expect(database.WriteEmpty(db)).To(gomega.Succeed())
	for version, isKnown := range map[string]bool{"3.6.1": true, "3.8.0": false, "custom": false} {
		g.Expect(os.WriteFile(tool, []byte("#!/bin/sh\necho etcdutl version: "+version), 0o755)).To(gomega.Succeed())
		g.Expect(writeStub(t.Context(), db, db+launcher.StubSuffix, tool) == nil).To(gomega.Equal(isKnown), version)
	}
}

// bbolt checks the tree in a goroutine of its own, whose panic nobody can recover.
func TestADamagedTreeFailsAVerificationWithoutACrash(t *testing.T) {
	etcdtest.NeedReal(t)
	g, w, m, dir := gomega.NewWithT(t), newTestAgent(t), startEtcd(t, "3.6.16"), t.TempDir()
	w.agent.Roots.Programs = filepath.Dir(etcdtest.Program(t, "etcd-v3.6.16/etcd"))
	m.put(t, 200, minStubBytes/200) // large enough for a stub
	data := orPanic(io.ReadAll(orPanic(m.client.SnapshotWithVersion(t.Context())).Snapshot))
	for _, revision := range []byte{20, 60, 100} { // these rows get out of order
		data = bytes.ReplaceAll(data, []byte{0, 0, 0, revision, '_'}, []byte{0, 0, 0, 1, '_'})
	}
	file := filepath.Join(dir, "snapshot.db")
	g.Expect(os.WriteFile(file, data, 0o600)).To(gomega.Succeed())
	g.Expect(database.Inspect(file)).To(gomega.HaveField("Revision", int64(201)))
	g.Expect(w.agent.restoreAndCompare(t.Context(), task.Task{}, dir, file)).To(gomega.MatchError(gomega.ContainSubstring("etcdutl cannot")))
}

func TestTheSizeOfAReceivedDatabaseDecidesOnTheStub(t *testing.T) {
	etcdtest.NeedReal(t)
	g, w, scratch := gomega.NewWithT(t), newTestAgent(t), t.TempDir()
	dir, peer := filepath.Join(w.agent.Roots.Volume, "data"), "http://"+etcdtest.FreeAddress(t)
	m := startMember(t, "3.6.16", dir, "--name=m", "--initial-advertise-peer-urls="+peer, "--initial-cluster=m="+peer,
		"--listen-peer-urls="+peer)
	m.awaitServing(t)
	g.Expect(m.process.Process.Kill()).To(gomega.Succeed())
	_ = m.process.Wait()
	g.Expect(os.WriteFile(filepath.Join(dir, "member/snap/00000000000000ff.snap.db"), make([]byte, minStubBytes), 0o600)).To(gomega.Succeed())

	what := task.Task{MemberData: true, File: filepath.Join(scratch, "member"), SnapDir: t.TempDir()}
	what.InstallTo = filepath.Join(scratch, "agent")
	what.Location.PVC = &v1alpha2.PVCLocation{SubPath: "data"}
	orPanic(w.agent.fetchForRestore(t.Context(), what))
	g.Expect(what.InstallTo).To(gomega.BeAnExistingFile())
}

func TestARestoredDatabaseOutlastsTheFileBehindASymbolicLink(t *testing.T) {
	g, dir := gomega.NewWithT(t), t.TempDir()
	moved, link, restored := filepath.Join(dir, "moved"), filepath.Join(dir, "link"), filepath.Join(dir, "restored")
	g.Expect(errors.Join(database.WriteEmpty(moved), database.WriteEmpty(restored), os.Symlink(moved, link))).To(gomega.Succeed())
	g.Expect(errors.Join(replaceStub(link, restored), os.Remove(moved))).To(gomega.Succeed())
	g.Expect(restored).To(gomega.BeARegularFile())
}
