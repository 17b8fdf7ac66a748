package guard

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const ackedWhileDown = 50

// emptyDiskOfVoter reproduces etcd issue 21178 with three members. While a is down, b and the leader acknowledge writes. Then both are
// killed, and the disk of b is emptied. Now a and b start. Together they are a majority, but neither has the writes.
func emptyDiskOfVoter(t *testing.T, etcd, launcher string) (*cluster, *traffic.Journal) {
	t.Helper()
	j, err := traffic.NewJournal(filepath.Join(t.TempDir(), "journal"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.Close() })
	c := newCluster(t, etcd, launcher, "a", "b", "c")
	c.write(j, "before", 20, c.members...)
	c.moveLeaderLast()
	a, b := c.members[0], c.members[1]
	a.kill()
	c.write(j, "while a is down", ackedWhileDown, c.members[1:]...)
	for _, m := range c.members[1:] {
		m.kill()
	}
	b.loseDisk(t)
	c.start(a)
	c.start(b)
	return c, j
}

// TestWithoutTheLauncherAnEmptiedDiskLosesAcknowledgedWrites proves that the next test can fail.
func TestWithoutTheLauncherAnEmptiedDiskLosesAcknowledgedWrites(t *testing.T) {
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c, j := emptyDiskOfVoter(t, etcdProgram(t, version), "")
			a, b := c.members[0], c.members[1]
			stored := c.read(a, 2*time.Second)
			for end := time.Now().Add(patience); stored == nil && time.Now().Before(end); {
				// b reads the member list from a when it starts. a is starting, too, and may not have the whole list yet: then b exits.
				// In a Pod, the container would also be restarted.
				if _, ended := b.awaitExit(0); ended {
					c.start(b)
				}
				stored = c.read(a, 2*time.Second)
			}
			if stored == nil {
				t.Fatal("a and b formed no quorum, so this test shows nothing")
			}
			err := j.Check(j.Acked(), stored)
			if err == nil || !strings.HasPrefix(err.Error(), "50 of 70 acknowledged writes are lost") {
				t.Fatalf("etcd alone kept the writes, so the next test proves nothing: %v", err)
			}
			t.Logf("etcd alone: %v", err)
		})
	}
}

func TestWithTheLauncherAnEmptiedDiskLosesNothing(t *testing.T) {
	program := buildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c, j := emptyDiskOfVoter(t, etcdProgram(t, version), program)
			a, b, leader := c.members[0], c.members[1], c.members[2]
			if code, ended := b.awaitExit(patience); !ended || code != launcher.DataLost.ExitCode() {
				t.Fatalf("the launcher should have refused to start b without its data: ended %t, code %d", ended, code)
			}
			if stored := c.read(a, 3*time.Second); stored != nil {
				t.Fatalf("a answers alone, with %d keys", len(stored))
			}
			c.start(leader)
			stored := c.read(a, patience)
			if stored == nil {
				t.Fatal("a and the member with its disk should have a quorum")
			}
			if err := j.Check(j.Acked(), stored); err != nil {
				t.Error(err)
			}
			if len(stored) != 20+ackedWhileDown {
				t.Errorf("want %d keys, got %d", 20+ackedWhileDown, len(stored))
			}
		})
	}
}
