//go:build e2e

package e2e

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// Shell scripts that move the content of the volume $1 to the folder $2, and back.
const (
	moveDataAway = `mkdir "$2" && mv "$1"/* "$2"`
	moveDataBack = `rm -rf "$1"/* && mv "$2"/* "$1" && rmdir "$2"`
)

// volumeDamage describes how shell scripts damage and repair a volume, and how the launcher, which checks the volume before it starts etcd,
// refuses it. In the scripts, $1 is the volume, $2 is a folder for its content on the same disk, $3 is another member's volume, and $4 is
// an older copy of $3.
type volumeDamage struct {
	claim, damage, repair string
	code                  int32  // exit code of the launcher
	reason                string // failure reason in the status of the member
	words                 string // part of the message, with %s for the name of the other member
}

// TestMemberDoesNotStartOnAForeignVolume verifies that a member does not start without its own data. It would vote again
// although it has forgotten its earlier votes.
func TestMemberDoesNotStartOnAForeignVolume(t *testing.T) {
	parallel(t, 3)
	expectAllRefused(t, []volumeDamage{
		{"emptied", moveDataAway, moveDataBack, 42, v1alpha2.FailureDataLost, "the volume is empty, and the member has run before"},
		{
			"a copy of another member's volume", moveDataAway + ` && cp -a "$3"/* "$1"`, moveDataBack,
			41, v1alpha2.FailureForeignData, "data of member %s",
		},
	})
}

func TestMemberDoesNotStartOnADamagedVolume(t *testing.T) {
	parallel(t, 3)
	expectAllRefused(t, []volumeDamage{
		{
			"without its write-ahead log", `mkdir "$2" && mv "$1/data/member/wal" "$2"`, `mv "$2/wal" "$1/data/member" && rmdir "$2"`,
			42, v1alpha2.FailureDataLost, "WAL is missing",
		},
		{
			"an older copy of another member's volume", moveDataAway + ` && cp -a "$4"/* "$1"`, moveDataBack,
			41, v1alpha2.FailureForeignData, "data of member %s",
		},
		{
			"unreadable", `chmod 0 "$1/data/member"`, `chmod 700 "$1/data/member"`,
			43, v1alpha2.FailureDataUnreadable, "permission denied",
		},
		{
			"owned by another user", `chown -R 0:0 "$1/data"`, `chown -R --reference="$1/member.json" "$1/data"`,
			43, v1alpha2.FailureDataUnreadable, "permission denied",
		},
	})
}

// expectAllRefused damages the volume of one member in several ways. Replacements are manual, so the member continues with the
// same identity after each repair.
func expectAllRefused(t *testing.T, ways []volumeDamage) {
	t.Helper()
	c := newCluster(t, manualReplacement)
	c.awaitReady(3)
	load := c.startLoad()
	before := c.identity()
	names := c.memberNames()
	victim, other := names[0], names[1]
	dir, theirs := c.volumeDir(victim), c.volumeDir(other)
	older := filepath.Join(t.TempDir(), "older")
	shell(t, `cp -a "$1" "$2"`, theirs, older)
	c.awaitAcks(load, 50)

	for _, way := range ways {
		t.Logf("the volume of %s is %s", victim, way.claim)
		aside := dir + ".aside"
		t.Cleanup(func() { os.RemoveAll(aside) })
		shell(t, way.damage, dir, aside, theirs, older)
		// Running processes keep their open files, so only a new start finds the damage.
		c.deletePod(victim, true)
		c.awaitRefusal(victim, way.code, way.reason, strings.ReplaceAll(way.words, "%s", other))
		c.awaitAcks(load, 20)

		shell(t, way.repair, dir, aside)
		c.deletePod(victim, true)
		c.awaitReady(3)
		c.Expect(c.identity()).To(gomega.Equal(before))
	}
	c.stopAndVerify(load)
}

func TestMembersWithSwappedVolumesDoNotStart(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, manualReplacement) // otherwise the first member that starts restores quorum, and the operator replaces the other one
	c.awaitReady(3)
	load := c.startLoad()
	before := c.identity()
	names := c.memberNames()
	a, b := names[0], names[1]
	swap := func() {
		shell(t, `mkdir "$1/swap" && mv "$1"/[dm]* "$1/swap" && mv "$2"/* "$1" && mv "$1"/swap/* "$2" && rmdir "$1/swap"`,
			c.volumeDir(a), c.volumeDir(b))
	}
	swap()
	for _, name := range []string{a, b} {
		c.deletePod(name, true)
	}
	c.awaitRefusal(a, 41, v1alpha2.FailureForeignData, "data of member "+b)
	c.awaitRefusal(b, 41, v1alpha2.FailureForeignData, "data of member "+a)
	c.awaitCondition(v1alpha2.ConditionAvailable, "False")

	swap()
	for _, name := range []string{a, b} {
		c.deletePod(name, true)
	}
	c.awaitReady(3)
	c.Expect(c.identity()).To(gomega.Equal(before))
	c.stopAndVerify(load)
}

// TestVolumeEmptiedDuringTheFirstStartIsRefused empties the volume of an initial member before the cluster has formed. Its
// Pod may start etcd without data, but only once.
func TestVolumeEmptiedDuringTheFirstStartIsRefused(t *testing.T) {
	parallel(t, 3)
	nodes := newNodeSet(t)
	nodes.add("node1")
	c := newCluster(t, nodes.requireSpread) // one initial member gets a node and waits for the others
	var started string
	c.await("etcd runs on the only node", func() {
		started = ""
		for _, p := range c.pods() {
			if pids, err := bed.Processes(&p, "etcd"); err == nil && len(pids) > 0 {
				started = p.Name
			}
		}
		c.Expect(started).NotTo(gomega.BeEmpty())
		c.Expect(filepath.Glob(filepath.Join(c.volumeDir(started), "data", "member", "wal", "*.wal"))).NotTo(gomega.BeEmpty())
	})
	dir, pod := c.volumeDir(started), c.pod(started)
	// Stop etcd first, because it would continue to write while its files are deleted.
	c.Expect(bed.Signal(pod, "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
	shell(t, `rm -rf "$1"/*`, dir)
	c.Expect(bed.Signal(pod, "etcd", syscall.SIGKILL)).To(gomega.Succeed())

	c.awaitRefusal(started, 42, v1alpha2.FailureDataLost, "the volume was emptied")
	c.Expect(c.pod(started).UID).To(gomega.Equal(pod.UID), "the container must restart in the same Pod")
	c.Expect(c.get().Status.ClusterID).To(gomega.BeEmpty())
}

// awaitRefusal waits until the launcher has refused to start a member, and the status of member and cluster report the reason. It
// also verifies that etcd does not run.
func (c *cluster) awaitRefusal(name string, code int32, reason, words string) {
	c.t.Helper()
	c.await("the refusal is reported", func() {
		p := c.pod(name)
		got, message := exitCode(p)
		if isOfEtcd := got == 1 || got == 2; isOfEtcd {
			gomega.StopTrying("etcd has started on a wrong volume: " + message).Now()
		}
		c.Expect(got).To(gomega.Equal(code))
		c.Expect(message).To(gomega.ContainSubstring(words))
		c.Expect(bed.Processes(p, "etcd")).To(gomega.BeEmpty())
		failure := c.member(name).Status.Failure
		c.Expect(failure).NotTo(gomega.BeNil())
		c.Expect(failure.Reason).To(gomega.Equal(reason))
		c.Expect(failure.Message).To(gomega.ContainSubstring(words))
		c.Expect(failure.ExitCode).To(gomega.HaveValue(gomega.Equal(code)))
		c.Expect(condition(c.get(), v1alpha2.ConditionDegraded)).To(gomega.And(
			gomega.HavePrefix("True MembersBroken"), gomega.ContainSubstring(name), gomega.ContainSubstring(words)))
	})
	c.Consistently(func() ([]int, error) { return bed.Processes(c.pod(name), "etcd") }, 2*time.Second, 50*time.Millisecond).
		Should(gomega.BeEmpty(), "etcd must not run on a wrong volume")
}

func (c *cluster) volumeDir(member string) string {
	c.t.Helper()
	dir, err := testbed.VolumeDir(c.ctx, c.namespace, cmp.Or(c.member(member).Spec.ClaimName, "data-"+member))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return dir
}

// shell runs a script on this machine, where all volumes are folders.
func shell(t *testing.T, script string, args ...string) {
	t.Helper()
	cmd := exec.Command("bash", append([]string{"-euc", "shopt -s dotglob nullglob; " + script, "bash"}, args...)...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("run %q: %v: %s", script, err, out)
	}
}
