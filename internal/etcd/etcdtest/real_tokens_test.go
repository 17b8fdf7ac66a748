package etcdtest_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// signingCluster has the voter a, which signs tokens with the key "first" and requires a login.
type signingCluster struct {
	*processes
	t      *testing.T
	tokens v1alpha2.SignedTokens
	root   etcd.Saver // the operator's client of a
}

func newSigningCluster(t *testing.T, version string) *signingCluster {
	t.Helper()
	c := &signingCluster{processes: newProcesses(t, version), t: t}
	c.start("a", "first")
	c.root = c.dial("a")
	ctx := within(t, timeout)
	c.await(nil, func() error { return c.root.Read(ctx) })
	must(t, errors.Join(c.root.AddUser(ctx, etcd.Root, etcd.NewSecret("secret")), c.root.GrantRole(ctx, etcd.Root, etcd.Root),
		c.root.EnableAuth(ctx), c.root.Read(ctx)))
	return c
}

// start starts a member with a key. Without one, it has plain tokens.
func (c *signingCluster) start(name, key string) {
	c.t.Helper()
	if c.flags = nil; key != "" {
		file := filepath.Join(c.dir, name+".key")
		must(c.t, os.WriteFile(file, []byte(key), 0o600))
		c.flags = append(c.flags, resource.TokenFlag(c.tokens, file))
	}
	peerURL, clientURL := c.Address(name)
	var initial []string
	for other, p := range c.members {
		initial = append(initial, other+"=http://"+p.peer)
	}
	c.Start(c.t, etcdfake.Args{
		Name: name, PeerURL: peerURL, ClientURL: clientURL, InitialCluster: strings.Join(initial, ","), Token: "signing", Volume: name,
		Version: c.version, Existing: name != "a",
	})
}

func (c *signingCluster) restart(name, key string) {
	c.t.Helper()
	c.Kill(c.t, name)
	c.start(name, key)
}

func (c *signingCluster) dial(name string) etcd.Saver {
	c.t.Helper()
	_, voter := c.Address("a")
	_, url := c.Address(name)
	target := etcd.Target{Endpoint: url, Username: etcd.Root, Password: etcd.NewSecret("secret"), LoginAt: []etcd.Target{{Endpoint: voter}}}
	client, err := etcd.Adapter{}.DialSaver(target)
	must(c.t, err)
	c.t.Cleanup(func() { _ = client.Close() })
	return client
}

// await repeats try until it returns want.
func (c *signingCluster) await(want error, try func() error) {
	c.t.Helper()
	ctx := within(c.t, timeout)
	for err := try(); !errors.Is(err, want); err = try() {
		if c.Pass(pause); ctx.Err() != nil {
			c.t.Fatalf("got %v, want %v", err, want)
		}
	}
}

// logIn returns the context of a client that logs in once.
func (c *signingCluster) logIn() context.Context {
	c.t.Helper()
	c.await(nil, func() error { return c.root.Read(within(c.t, timeout)) })
	answer, err := c.direct(c.t, "a").Authenticate(within(c.t, timeout), etcd.Root, "secret")
	must(c.t, err)
	return metadata.AppendToOutgoingContext(within(c.t, 5*timeout), rpctypes.TokenFieldNameGRPC, answer.Token)
}

// expectRead waits until a member answers a read of such a client with want.
func (c *signingCluster) expectRead(login context.Context, name string, want error) {
	c.t.Helper()
	kv := etcdserverpb.NewKVClient(c.direct(c.t, name).ActiveConnection())
	c.await(want, func() error {
		_, err := kv.Range(login, &etcdserverpb.RangeRequest{Key: []byte("k"), Serializable: true})
		return rpctypes.Error(err)
	})
}

func (c *signingCluster) addLearner(key string) uint64 {
	c.t.Helper()
	peerURL, _ := c.Address("b")
	added, err := c.root.AddLearner(within(c.t, timeout), peerURL)
	must(c.t, err)
	c.start("b", key)
	c.expectRead(within(c.t, timeout), "b", rpctypes.ErrUserEmpty) // it knows that authentication is on
	return added.ID
}

func (c *signingCluster) save() error {
	stream, err := c.root.Snapshot(within(c.t, timeout))
	if err == nil {
		_, err = io.Copy(io.Discard, stream)
	}
	return err
}

func TestRealSignedTokensOutlastRestartsButNoChangeOfUsers(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		c := newSigningCluster(t, version)
		login := c.logIn()
		c.restart("a", "first")
		c.logIn()
		must(t, c.root.Defragment(within(t, timeout)))
		c.addLearner("first")
		c.expectRead(login, "a", nil)
		c.expectRead(login, "b", nil)
		learner := c.dial("b")
		must(t, learner.ReadLocal(within(t, timeout)))

		_, err := c.direct(t, "a").UserAddWithOptions(login, "certified", "", &clientv3.UserAddOptions{NoPassword: true})
		must(t, err)
		c.expectRead(login, "a", rpctypes.ErrAuthOldRevision)
		c.expectRead(login, "b", rpctypes.ErrAuthOldRevision)
		must(t, errors.Join(c.save(), c.root.Read(within(t, timeout)), learner.ReadLocal(within(t, timeout))))
		if _, err = c.direct(t, "a").Authenticate(within(t, timeout), "certified", ""); err == nil {
			t.Error("a user without a password got a token")
		}
	})
}

func TestRealLeasesAndSignedTokensExpire(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		c := newSigningCluster(t, version)
		login, client := c.logIn(), c.direct(t, "a")
		c.await(nil, func() error { // on a slow machine, a lease may expire before the write
			lease, err := client.Grant(login, 1)
			must(t, err)
			_, err = client.Put(login, "leased", "", clientv3.WithLease(lease.ID))
			return err
		})
		c.await(nil, func() error {
			if left, err := client.Get(login, "leased"); err != nil || left.Count > 0 {
				return errors.Join(err, errors.New("the key of the lease still exists"))
			}
			return nil
		})

		c.tokens.Lifetime = &metav1.Duration{Duration: 3 * time.Second}
		c.restart("a", "first")
		c.expectRead(c.logIn(), "a", rpctypes.ErrInvalidAuthToken) // although it is in use
		c.expectRead(login, "a", nil)                              // a token keeps the lifetime that it got

		c.tokens.Lifetime = nil
		for _, key := range []string{"second", "", "third"} {
			c.restart("a", key)
			c.expectRead(login, "a", rpctypes.ErrInvalidAuthToken)
			c.await(nil, c.save) // the stream logs in again
			login = c.logIn()
		}
	})
}

func TestRealLearnerWithOtherTokensShowsItsProgressOnlyInMetrics(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		for _, key := range []string{"second", ""} {
			c := newSigningCluster(t, version)
			id, learner, ctx := c.addLearner(key), c.dial("b"), within(t, 5*timeout)
			c.await(etcd.ErrAuthRequired, func() error { return learner.ReadLocal(ctx) })
			c.await(nil, func() error {
				leader, err := c.root.Status(ctx)
				must(t, err)
				got, err := c.metrics.Progress(ctx, etcd.Target{Endpoint: c.MetricsAddress("b")})
				if want := (etcd.Progress{MemberID: id, HasLeader: true, RaftAppliedIndex: leader.RaftIndex}); err == nil && got != want {
					return fmt.Errorf("progress is %+v, want %+v", got, want)
				}
				return err
			})
			c.await(nil, func() error { return c.root.Promote(ctx, id) })
			c.await(nil, func() error { return errors.Join(learner.Read(ctx), c.root.Read(ctx)) })
		}
	})
}

// etcd lets a signed token of root manage users even after root's password has changed. So that proves no password.
func TestRealOperatorSeesRootsNewPasswordDespiteASignedToken(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		c := newSigningCluster(t, version)
		login, ctx := c.logIn(), within(t, timeout)
		_, url := c.Address("a")
		connection := etcdauth.Connection{
			Dialer:    etcd.NewPool(etcd.Adapter{}, clock.RealClock{}, time.Hour),
			Target:    etcd.Target{Endpoint: url, TLS: &tls.Config{MinVersion: tls.VersionTLS12}}, // unused, but needed for passwords
			Passwords: etcdauth.Passwords{"old": etcd.NewSecret("secret"), "new": etcd.NewSecret("changed")},
		}
		state := auth.State{Record: auth.Record{Users: map[string]string{etcd.Root: "old"}, Next: "new"}}
		_, client, err := connection.Observe(ctx, state)
		must(t, err)
		c.expectRead(login, "a", nil) // reading users and roles ends no login
		must(t, connection.TakeStep(ctx, client, auth.SetPassword{User: etcd.Root, Password: "new"}))
		_, err = c.direct(t, "a").UserList(login)
		must(t, err)
		if observed, _, err := connection.Observe(ctx, state); err != nil || observed.Password != "new" {
			t.Errorf("the operator finds the password %q: %v", observed.Password, err)
		}
	})
}
