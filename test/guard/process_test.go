package guard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// patience is the timeout for expected events. It is long, because it costs nothing if they happen.
const patience = 3 * time.Minute

// etcdProgram returns the path of etcd in a version.
func etcdProgram(t *testing.T, version string) string {
	t.Helper()
	return etcdtest.Program(t, "etcd-v"+version+"/etcd")
}

// member is a member of a test cluster, with its disk.
type member struct {
	name, client, peer string
	disk               string // has the data, and the marker file in which the launcher records whose data it is
	started            bool
	restore            string   // copy of the data of another member, for the first start
	firstData          string   // file with authentication on, for the first start
	metrics            string   // address for metrics; empty if there is none
	flags              []string // more flags for etcd
	command            *exec.Cmd
	ended              chan struct{}
	joins              bool // it is no initial member
}

// cluster is a cluster on the loopback interface.
type cluster struct {
	t        *testing.T
	etcd     string
	launcher string // path of the launcher; if empty, etcd starts directly
	members  []*member
	// beforeReplay changes the copy of a data directory from which a member starts; nil changes nothing.
	beforeReplay func(dir string) error
}

func newCluster(t *testing.T, etcd, launcher string, names ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, etcd: etcd, launcher: launcher}
	for _, name := range names {
		c.members = append(c.members, &member{
			name: name, client: etcdtest.FreeAddress(t), peer: etcdtest.FreeAddress(t), disk: filepath.Join(t.TempDir(), name),
		})
	}
	for _, m := range c.members {
		c.start(m)
	}
	return c
}

// revisionBump is added to all revisions of restored data.
const revisionBump = 1_000_000_000

// minRevision is the lowest revision of restored data.
const minRevision = 6_000_000_000_000

// commandOf returns the command of a member. The flags are always the same, except that the first start creates the cluster.
func (c *cluster) commandOf(m *member) []string {
	c.t.Helper()
	state, grant := "existing", ""
	if !m.started {
		state, grant = "new", "empty"
	}
	if m.joins {
		state = "existing"
	}
	if err := os.MkdirAll(m.disk, 0o700); err != nil {
		c.t.Fatal(err)
	}
	var all []string
	for _, o := range c.members {
		all = append(all, o.name+"=http://"+o.peer)
	}
	argv := []string{
		c.etcd, "--name=" + m.name, "--data-dir=" + filepath.Join(m.disk, "data"),
		"--listen-peer-urls=http://" + m.peer, "--initial-advertise-peer-urls=http://" + m.peer,
		"--listen-client-urls=http://" + m.client, "--advertise-client-urls=http://" + m.client,
		"--initial-cluster=" + strings.Join(all, ","), "--initial-cluster-token=guard", "--initial-cluster-state=" + state,
		"--log-level=panic",
	}
	if m.metrics != "" {
		argv = append(argv, "--listen-metrics-urls=http://"+m.metrics)
	}
	if c.launcher != "" {
		argv = append([]string{
			c.launcher, "start", "--token=guard", "--member=" + m.name, "--volume=disk-of-" + m.name, "--grant=" + grant,
			"--data-dir=" + filepath.Join(m.disk, "data"), "--marker=" + filepath.Join(m.disk, "member.json"),
			"--state-dir=" + c.t.TempDir(), "--restore=" + m.restore, fmt.Sprintf("--revision-bump=%d", revisionBump),
			fmt.Sprintf("--min-revision=%d", minRevision), "--first-data=" + m.firstData, "--",
		}, argv...)
	}
	return argv
}

// start starts a member as its Pod would.
func (c *cluster) start(m *member) {
	c.t.Helper()
	argv := append(c.commandOf(m), m.flags...)
	m.started, m.command, m.ended = true, exec.Command(argv[0], argv[1:]...), make(chan struct{})
	var output strings.Builder
	m.command.Stderr = &output
	if err := m.command.Start(); err != nil {
		c.t.Fatalf("start %s: %v", m.name, err)
	}
	command, ended := m.command, m.ended
	go func() {
		_ = command.Wait() // the result is in ProcessState
		close(ended)
	}()
	c.t.Cleanup(func() {
		_ = command.Process.Kill() // it may have ended before
		<-ended
		if c.t.Failed() && command.ProcessState.Exited() {
			c.t.Logf("%s has ended with %d: %s", m.name, command.ProcessState.ExitCode(), &output)
		}
	})
}

// kill ends a member like a power failure, except that the kernel still sends the data that it already has.
func (m *member) kill() {
	_ = m.command.Process.Kill() // it may have ended before
	<-m.ended
}

// loseDisk empties the disk of a member that does not run.
func (m *member) loseDisk(t *testing.T) {
	t.Helper()
	if err := os.RemoveAll(m.disk); err != nil {
		t.Fatal(err)
	}
}

// awaitExit returns the exit code of a member if it ends within the limit.
func (m *member) awaitExit(limit time.Duration) (code int, ended bool) {
	select {
	case <-m.ended:
		return m.command.ProcessState.ExitCode(), true
	case <-time.After(limit):
		return 0, false
	}
}

// write writes n keys through some members, and records the acknowledged ones in the journal.
func (c *cluster) write(j *traffic.Journal, prefix string, n int, through ...*member) {
	c.t.Helper()
	client := c.dial(through...)
	for i := range n {
		key := fmt.Sprintf("%s/%03d", prefix, i)
		if err := j.Sending(key, key); err != nil {
			c.t.Fatal(err)
		}
		c.eventually("write "+key, func() error { // repeating the same write changes nothing
			ctx, cancel := context.WithTimeout(c.t.Context(), 20*time.Second)
			defer cancel()
			_, err := client.Put(ctx, key, key)
			return err
		})
		if err := j.Acknowledged(key, time.Now()); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c *cluster) dial(members ...*member) *clientv3.Client {
	c.t.Helper()
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.client)
	}
	client, err := traffic.Dial(endpoints...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { client.Close() })
	return client
}

// eventually repeats try until it succeeds.
func (c *cluster) eventually(what string, try func() error) {
	c.t.Helper()
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if err = try(); err == nil {
			return
		}
	}
	c.t.Fatalf("%s: %v", what, err)
}

// moveLeaderLast reorders c.members so that the current leader is last. It does not change who leads.
func (c *cluster) moveLeaderLast() {
	c.t.Helper()
	client := c.dial(c.members...)
	c.eventually("find the leader", func() error {
		for i, m := range c.members {
			ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
			status, err := client.Status(ctx, m.client)
			cancel()
			if err != nil {
				return err
			}
			if status.Leader == status.Header.MemberId {
				last := len(c.members) - 1
				c.members[i], c.members[last] = c.members[last], c.members[i]
				return nil
			}
		}
		return errors.New("there is no leader")
	})
}

// read returns all keys with a linearizable read. It returns nil if the member does not answer within the limit.
func (c *cluster) read(m *member, limit time.Duration) map[string]string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	client := c.dial(m)
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		got, err := client.Get(ctx, "", clientv3.WithPrefix())
		if err != nil {
			continue
		}
		stored := map[string]string{}
		for _, kv := range got.Kvs {
			stored[string(kv.Key)] = string(kv.Value)
		}
		return stored
	}
	return nil
}
