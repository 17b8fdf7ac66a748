package guard

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const ackedWhileDown = 50

// diskFault destroys the writes that a member has acknowledged while another one was down.
type diskFault struct {
	name   string
	reason launcher.Reason
	harm   func(*member, *testing.T)
}

var diskFaults = []diskFault{
	{"emptied", launcher.DataLost, (*member).loseDisk},
	{"sector of zeros", launcher.CorruptLog, (*member).loseSectorOfLog},
}

// loseSectorOfLog zeroes the sector of the log with one of the first writes while a was down.
func (m *member) loseSectorOfLog(t *testing.T) {
	t.Helper()
	path := filepath.Join(m.disk, "data", "member", "wal", "0000000000000000-0000000000000000.wal")
	log, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const sector = 512
	at := bytes.Index(log, []byte("while a is down/010")) / sector * sector
	clear(log[at : at+sector])
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
}

// forEachDiskFault runs a test for each fault and version of etcd.
func forEachDiskFault(t *testing.T, test func(t *testing.T, etcd string, fault diskFault)) {
	t.Helper()
	for _, version := range etcdtest.Versions(t) {
		for _, fault := range diskFaults {
			t.Run(version+"/"+fault.name, func(t *testing.T) {
				t.Parallel()
				test(t, etcdProgram(t, version), fault)
			})
		}
	}
}

// harmDiskOfVoter reproduces etcd issue 21178 with three members. While a is down, b and the leader acknowledge writes. Then both are
// killed, and the disk of b fails. Now a and b start. Together they are a majority, but neither has all writes.
func harmDiskOfVoter(t *testing.T, etcd, program string, fault diskFault) (*cluster, *traffic.Journal) {
	t.Helper()
	j, err := traffic.NewJournal(filepath.Join(t.TempDir(), "journal"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.Close() })
	c := newCluster(t, etcd, program, "a", "b", "c")
	c.write(j, "before", 20, c.members...)
	c.moveLeaderLast()
	a, b := c.members[0], c.members[1]
	a.kill()
	c.write(j, "while a is down", ackedWhileDown, c.members[1:]...)
	for _, m := range c.members[1:] {
		m.kill()
	}
	fault.harm(b, t)
	c.start(a)
	c.start(b)
	return c, j
}

// TestWithoutTheLauncherAFailedDiskLosesAcknowledgedWrites proves that the next test can fail.
func TestWithoutTheLauncherAFailedDiskLosesAcknowledgedWrites(t *testing.T) {
	forEachDiskFault(t, func(t *testing.T, etcd string, fault diskFault) {
		c, j := harmDiskOfVoter(t, etcd, "", fault)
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
		if err == nil || !strings.Contains(err.Error(), " of 70 acknowledged writes are lost") {
			t.Fatalf("etcd alone kept the writes, so the next test proves nothing: %v", err)
		}
		t.Logf("etcd alone: %v", err)
	})
}

func TestWithTheLauncherAFailedDiskLosesNothing(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	forEachDiskFault(t, func(t *testing.T, etcd string, fault diskFault) {
		c, j := harmDiskOfVoter(t, etcd, program, fault)
		a, b, leader := c.members[0], c.members[1], c.members[2]
		if code, ended := b.awaitExit(patience); !ended || code != fault.reason.ExitCode() {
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
