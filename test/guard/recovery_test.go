package guard

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// recoverFrom starts a cluster of one new member with a copy of the data of a stopped one.
func (c *cluster) recoverFrom(lost *member) *member {
	c.t.Helper()
	dir := filepath.Join(c.t.TempDir(), "copy")
	if err := memberdata.Copy(c.t.Context(), filepath.Join(lost.disk, "data"), dir); err != nil {
		c.t.Fatal(err)
	}
	if c.beforeReplay != nil {
		if err := c.beforeReplay(dir); err != nil {
			c.t.Fatal(err)
		}
	}
	return c.restoreFrom(dir)
}

// restoreFrom starts a cluster of one new member from a snapshot, or from the copy of a data directory.
func (c *cluster) restoreFrom(data string) *member {
	c.t.Helper()
	single := &cluster{t: c.t, etcd: c.etcd, launcher: c.launcher, members: []*member{{
		name: "new", client: etcdtest.FreeAddress(c.t), peer: etcdtest.FreeAddress(c.t), disk: filepath.Join(c.t.TempDir(), "new"), restore: data,
	}}}
	single.start(single.members[0])
	return single.members[0]
}

// withEachEtcd runs a test with a cluster of each version of etcd, and with a journal of its writes.
func withEachEtcd(t *testing.T, members []string, run func(c *cluster, j *traffic.Journal)) {
	t.Helper()
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, etcdProgram(t, version), program, members...)
			j, err := traffic.NewJournal(filepath.Join(t.TempDir(), "journal"))
			if err != nil {
				t.Fatal(err)
			}
			defer j.Close()
			c.write(j, "before", 20, c.members...)
			run(c, j)
		})
	}
}

// TestRecoveryFromOneOfTwoDisksLosesNothing kills a cluster while 16 clients write. The newer of two remaining logs has every acknowledged
// write, although neither member may know yet that the last ones are committed.
func TestRecoveryFromOneOfTwoDisksLosesNothing(t *testing.T) {
	withEachEtcd(t, []string{"a", "b", "c"}, func(c *cluster, j *traffic.Journal) {
		c.writeUntilKilled(j)
		c.moveNewestLast(c.members[:2])
		restored := c.recoverFrom(c.members[1])
		stored := c.read(restored, patience)
		if err := j.Check(j.Acked(), stored); err != nil {
			c.t.Error(err)
		}
	})
}

// The survivor keeps running. It commits its database once an hour, so only its WAL has the last acknowledged writes.
func TestCopyOfARunningSurvivorHasTheWritesOfItsWAL(t *testing.T) {
	withEachEtcd(t, []string{"a", "b"}, func(c *cluster, j *traffic.Journal) {
		m := c.members[0]
		data, dir := filepath.Join(m.disk, "data"), filepath.Join(c.t.TempDir(), "copy")
		m.kill()
		m.flags = []string{"--backend-batch-interval=1h"}
		c.start(m)
		c.write(j, "after", 20, m)
		c.members[1].kill()
		copied, err := memberdata.Unpack(memberdata.Pack(data), dir)
		if err != nil {
			c.t.Fatal(err)
		}
		if db, err := database.InspectHeader(memberdata.DatabasePath(dir)); err != nil || db.Revision >= copied.Revision {
			c.t.Fatalf("the database has revision %d of %d, so the test proves nothing: %v", db.Revision, copied.Revision, err)
		}
		_ = m.command.Process.Signal(os.Interrupt)
		<-m.ended
		if stopped, err := memberdata.InspectLog(data); stopped.Term != copied.Term || stopped.Index != copied.Index {
			c.t.Errorf("the copy ends at %+v, and the stopped member at %+v: %v", copied, stopped, err)
		}
		if err := j.Check(j.Acked(), c.read(c.restoreFrom(dir), patience)); err != nil {
			c.t.Error(err)
		}
	})
}

// etcd applies entries while it saves them, so after a crash its database can be ahead of its log. It forms no cluster from such data.
func TestRecoveryFromADatabaseThatIsAheadOfItsLog(t *testing.T) {
	withEachEtcd(t, []string{"a"}, func(c *cluster, j *traffic.Journal) {
		m := c.members[0]
		log, earlier := filepath.Join(m.disk, "data", "member", "wal"), filepath.Join(c.t.TempDir(), "wal")
		m.kill()
		if err := os.CopyFS(earlier, os.DirFS(log)); err != nil {
			c.t.Fatal(err)
		}
		c.start(m)
		c.write(j, "after", 20, m)
		_ = m.command.Process.Signal(os.Interrupt)
		<-m.ended
		whole, err := memberdata.Inspect(filepath.Join(m.disk, "data"))
		if err := errors.Join(err, os.RemoveAll(log), os.Rename(earlier, log)); err != nil {
			c.t.Fatal(err)
		}
		if got, err := memberdata.Inspect(filepath.Join(m.disk, "data")); got.Term != whole.Term || got.Revision != whole.Revision {
			c.t.Errorf("the data would be ranked as %+v instead of %+v: %v", got, whole, err)
		}
		if err := j.Check(j.Acked(), c.read(c.recoverFrom(m), patience)); err != nil {
			c.t.Error(err)
		}
	})
}

func TestAClusterStartsFromASnapshotWithoutKeys(t *testing.T) {
	withEachEtcd(t, []string{"a"}, func(c *cluster, j *traffic.Journal) {
		file := filepath.Join(c.t.TempDir(), "snapshot.db")
		if err := database.WriteEmpty(file); err != nil {
			c.t.Fatal(err)
		}
		first := c.restoreFrom(file)
		c.write(j, "after", 1, first)
		if stored := c.read(first, patience); len(stored) != 1 {
			c.t.Errorf("the cluster has %v", stored)
		}
	})
}

// A learner can have the newest log, or the only one. etcd alone cannot form a cluster from it: --force-new-cluster leaves no voter.
func TestRecoveryFromTheDiskOfALearner(t *testing.T) {
	withEachEtcd(t, []string{"a"}, func(c *cluster, j *traffic.Journal) {
		learner := c.startLearner()
		c.members[0].kill()
		_ = learner.command.Process.Signal(os.Interrupt)
		<-learner.ended
		if err := j.Check(j.Acked(), c.read(c.recoverFrom(learner), patience)); err != nil {
			c.t.Error(err)
		}
	})
}

// A learner in memory cannot stop, so its data has to come through etcd. It refuses most calls, and has no leader any more.
func TestRecoveryFromALearnerThatStillRuns(t *testing.T) {
	withEachEtcd(t, []string{"a"}, func(c *cluster, j *traffic.Journal) {
		learner := c.startLearner()
		c.members[0].kill()
		saver, err := etcd.Adapter{}.DialSaver(etcd.Target{Endpoint: "http://" + learner.client})
		if err != nil {
			c.t.Fatal(err)
		}
		defer saver.Close()
		file := filepath.Join(c.t.TempDir(), "snapshot")
		c.eventually("the learner sends its database", func() error {
			if status, err := saver.Status(c.t.Context()); err != nil || status.Revision <= int64(j.Acks()) {
				return errors.Join(err, fmt.Errorf("it reports the revision %d", status.Revision))
			}
			stream, err := saver.Snapshot(c.t.Context())
			if err != nil {
				return err
			}
			data, err := io.ReadAll(stream)
			return errors.Join(err, os.WriteFile(file, data, 0o600))
		})
		if err := j.Check(j.Acked(), c.read(c.restoreFrom(file), patience)); err != nil {
			c.t.Error(err)
		}
	})
}

// startLearner adds the learner b, and waits until it has the writes so far.
func (c *cluster) startLearner() *member {
	c.t.Helper()
	learner := &member{
		name: "b", client: etcdtest.FreeAddress(c.t), peer: etcdtest.FreeAddress(c.t), disk: filepath.Join(c.t.TempDir(), "b"), joins: true,
	}
	if _, err := c.dial(c.members[0]).MemberAddAsLearner(c.t.Context(), []string{"http://" + learner.peer}); err != nil {
		c.t.Fatal(err)
	}
	c.members = append(c.members, learner)
	c.start(learner)
	c.eventually("the learner has caught up", func() error {
		ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
		defer cancel()
		_, err := c.dial(learner).Status(ctx, learner.client) // etcd serves once it has applied the entry of its own start
		return err
	})
	return learner
}

// writeUntilKilled writes through all members from many clients, and kills the members in the middle of it.
func (c *cluster) writeUntilKilled(j *traffic.Journal) {
	c.t.Helper()
	ctx, stop := context.WithCancel(c.t.Context())
	var clients sync.WaitGroup
	for n := range 16 {
		client := c.dial(c.members[n%len(c.members)])
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				key := fmt.Sprintf("client-%02d/%05d", n, i)
				if j.Sending(key, key) != nil {
					return
				}
				if _, err := client.Put(ctx, key, key); err == nil && j.Acknowledged(key, time.Now()) != nil {
					return
				}
			}
		})
	}
	c.eventually("write enough", func() error {
		if n := j.Acks(); n < 500 {
			return fmt.Errorf("%d writes are acknowledged", n)
		}
		return nil
	})
	for _, m := range c.members {
		_ = m.command.Process.Kill()
	}
	for _, m := range c.members {
		<-m.ended
	}
	stop()
	clients.Wait()
}

// moveNewestLast sorts members by the ends of their logs, as a recovery does.
func (c *cluster) moveNewestLast(members []*member) {
	c.t.Helper()
	ends := map[*member][]uint64{}
	for _, m := range members {
		found, err := memberdata.Inspect(filepath.Join(m.disk, "data"))
		if err != nil {
			c.t.Fatal(err)
		}
		ends[m] = []uint64{found.Term, found.Index}
	}
	slices.SortFunc(members, func(a, b *member) int { return slices.Compare(ends[a], ends[b]) })
}

// TestARecoveryKeepsTheEndOfTheLog writes through a leader that has just lost its followers. The entry is in its log, but not committed.
// etcd alone would drop it: --force-new-cluster discards all entries that this member does not know to be committed.
func TestARecoveryKeepsTheEndOfTheLog(t *testing.T) {
	withEachEtcd(t, []string{"a", "b", "c"}, func(c *cluster, j *traffic.Journal) {
		c.moveLeaderLast()
		leader := c.members[2]
		client := c.dial(leader)
		before, err := client.Get(c.t.Context(), "before/000")
		if err != nil {
			c.t.Fatal(err)
		}
		c.members[0].kill()
		c.members[1].kill()
		ctx, cancel := context.WithTimeout(c.t.Context(), 300*time.Millisecond)
		defer cancel()
		if _, err := client.Put(ctx, "last", "last"); err == nil {
			c.t.Fatal("a leader without followers acknowledged a write")
		}
		leader.kill()
		restored := c.recoverFrom(leader)
		if stored := c.read(restored, patience); stored["last"] != "last" || stored["before/019"] == "" {
			c.t.Errorf("the recovered data lacks the end of the log: %d keys", len(stored))
		}
		after, err := c.dial(restored).Get(c.t.Context(), "before/000")
		if err != nil {
			c.t.Fatal(err)
		}
		if after.Header.Revision != minRevision {
			c.t.Errorf("the revision was %d and is %d", before.Header.Revision, after.Header.Revision)
		}
	})
}

// TestARecoveryThatSetsRootsPasswordKeepsTheEndOfTheLog recovers a cluster whose spec asks for authentication, although etcd did not have
// it enabled yet. The last log entries name no user, so etcd would reject them if it replayed them with authentication enabled.
func TestARecoveryThatSetsRootsPasswordKeepsTheEndOfTheLog(t *testing.T) {
	withEachEtcd(t, []string{"a"}, func(c *cluster, j *traffic.Journal) {
		c.writeUntilKilled(j)
		c.beforeReplay = func(dir string) error { return database.ReplaceRoot(memberdata.DatabasePath(dir), "secret") }
		restored := c.recoverFrom(c.members[0])
		if err := j.Check(j.Acked(), c.read(restored, patience)); err != nil {
			c.t.Error(err)
		}
	})
}
