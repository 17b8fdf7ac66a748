package guard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

const rootPassword = "a \"$(word)\" with ü\n"

// TestMembersWithFirstDataNeverTakeAnAnonymousWrite starts members in different ways, while a client tries all their ports.
func TestMembersWithFirstDataNeverTakeAnAnonymousWrite(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := &cluster{t: t, etcd: etcdProgram(t, version), launcher: program}
			a, b, third := c.addWatched("a"), c.addWatched("b"), c.addWatched("c")
			late, torn := c.addWatched("late"), c.addWatched("torn")
			c.enableAuth(a, "", false)
			c.start(a)
			if code, _ := a.awaitExit(patience); code != 44 {
				t.Fatalf("without its first data, the launcher ends with %d", code)
			}
			a.started = false
			c.enableAuth(a, "of an attempt before a crash", true)
			for _, m := range []*member{a, b, third} {
				c.enableAuth(m, rootPassword, true)
				c.start(m)
			}
			c.expectOnlyRoot(a, b)

			c.restoreHalf(torn)
			for _, m := range []*member{late, torn} {
				m.joins, m.firstData = true, "" // its Pod was created after the cluster had formed
				c.start(m)
				c.expectOnlyRoot(m) // with etcd 3.5, two members that join in the same moment wait for each other's version for ever
			}

			a.kill()
			c.enableAuth(a, "", true) // after a restart of the node, the password may be gone
			c.start(a)
			c.expectOnlyRoot(a, c.joinAsLearner(b))
		})
	}
}

// addWatched adds a member that does not run yet, and tries anonymous writes on all its ports until the test ends.
func (c *cluster) addWatched(name string) *member {
	m := &member{
		name: name, client: etcdtest.FreeAddress(c.t), peer: etcdtest.FreeAddress(c.t), metrics: etcdtest.FreeAddress(c.t),
		disk: filepath.Join(c.t.TempDir(), name), firstData: filepath.Join(c.t.TempDir(), "first.db"),
	}
	c.members = append(c.members, m)
	var clients sync.WaitGroup
	c.t.Cleanup(clients.Wait)
	for _, address := range []string{m.client, m.peer, m.metrics} {
		clients.Go(func() {
			for tick := time.Tick(200 * time.Millisecond); c.t.Context().Err() == nil; <-tick {
				if c.callAs("", address, time.Second, putAnonymous) == nil {
					c.t.Errorf("%s has taken an anonymous write at %s", name, address)
					return
				}
			}
		})
	}
	return m
}

func putAnonymous(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Put(ctx, "anonymous", "x")
	return err
}

func (c *cluster) callAs(user, address string, limit time.Duration, call func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	config := clientv3.Config{Endpoints: []string{address}, Context: ctx, Logger: zap.NewNop()}
	if user != "" {
		config.Username, config.Password = user, rootPassword
	}
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	defer client.Close()
	return call(ctx, client)
}

// asRoot repeats a call until it succeeds.
func (c *cluster) asRoot(m *member, call func(context.Context, *clientv3.Client) error) {
	c.t.Helper()
	c.eventually("call "+m.name+" as root", func() error { return c.callAs("root", m.client, 20*time.Second, call) })
}

// enableAuth runs the init container of a member.
func (c *cluster) enableAuth(m *member, password string, succeeds bool) {
	c.t.Helper()
	argv := slices.Insert(c.commandOf(m), 2, "--enable-auth=Password")
	container := exec.Command(argv[0], argv[1:]...)
	container.Env = append(os.Environ(), "ROOT_PASSWORD="+password)
	if out, err := container.CombinedOutput(); (err == nil) != succeeds || strings.Contains(string(out), "$(word)") {
		c.t.Fatalf("enable authentication in %s: %v\n%s", m.name, err, out)
	}
}

// restoreHalf leaves a volume as a crash does just before the launcher moves the restored log into place.
func (c *cluster) restoreHalf(m *member) {
	c.t.Helper()
	c.enableAuth(m, rootPassword, true)
	args := slices.DeleteFunc(c.commandOf(m), func(arg string) bool {
		return !strings.HasPrefix(arg, "--initial-") || strings.HasPrefix(arg, "--initial-cluster-state")
	})
	args = append(args, "snapshot", "restore", m.firstData, "--name="+m.name, "--data-dir="+m.disk+"/restore")
	out, err := exec.Command(c.etcd+"utl", args...).CombinedOutput()
	if err = errors.Join(err, os.Rename(m.disk+"/restore/member/snap", m.disk+"/data/member/snap")); err != nil {
		c.t.Fatalf("%v: %s", err, out)
	}
}

// expectOnlyRoot requires that members refuse anonymous writes, serve root, and have the same revision of their users.
func (c *cluster) expectOnlyRoot(members ...*member) {
	c.t.Helper()
	for _, m := range members {
		c.eventually(m.name+" refuses an anonymous write", func() error {
			err := c.callAs("", m.client, 20*time.Second, putAnonymous)
			if err == nil {
				c.t.Fatalf("%s has taken an anonymous write", m.name)
			}
			if errors.Is(err, rpctypes.ErrUserEmpty) {
				return nil
			}
			return err
		})
		c.asRoot(m, func(ctx context.Context, client *clientv3.Client) error {
			got, err := client.Txn(ctx).Then(clientv3.OpGet("anonymous"), clientv3.OpPut(m.name, "x")).Commit()
			if err != nil {
				return err
			}
			status, err := client.AuthStatus(ctx)
			if err == nil && (status.AuthRevision != 4 || got.Responses[0].GetResponseRange().Count > 0) {
				return fmt.Errorf("got %v and %v", status, got)
			}
			return err
		})
	}
}

// joinAsLearner adds a member as the operator does. No entry of the log turns authentication on, so it must get a snapshot.
func (c *cluster) joinAsLearner(through *member) *member {
	c.t.Helper()
	m := c.addWatched("learner")
	m.joins, m.firstData = true, ""
	c.asRoot(through, func(ctx context.Context, client *clientv3.Client) error {
		if _, err := client.MemberAddAsLearner(ctx, []string{"http://" + m.peer}); !errors.Is(err, rpctypes.ErrPeerURLExist) {
			return err
		}
		return nil
	})
	c.expectOnlyRoot(c.members[:len(c.members)-1]...) // all have applied the change now
	c.start(m)
	c.asRoot(through, func(ctx context.Context, client *clientv3.Client) error {
		list, err := client.MemberList(ctx)
		for i := 0; err == nil && i < len(list.Members); i++ {
			if list.Members[i].IsLearner {
				_, err = client.MemberPromote(ctx, list.Members[i].ID)
			}
		}
		return err
	})
	return m
}
