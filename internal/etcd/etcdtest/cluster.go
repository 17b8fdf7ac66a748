package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

const (
	timeout        = 2 * time.Minute        // timeout for events that are expected; it costs nothing if they happen
	deadline       = time.Second            // for a call that gets no response
	pause          = 100 * time.Millisecond // between two attempts
	maxAttempts    = int(timeout / pause)   // attempts until an expected state must be reached
	healthInterval = 5 * time.Second        // etcd's HealthInterval
)

// cluster is the etcd cluster of one scenario. Its methods start members through the Harness, call them by name, and wait for results.
type cluster struct {
	h     Harness
	token string
	args  map[string]etcdfake.Args // of the members that were started, by name

	nextVersion string // version of etcd for new processes; empty means that of the harness

	checkAtStart, checkAtCompaction bool // enable etcd's corruption checks in new processes
	syncs                           bool // new processes sync their files

	emptyVolumes int // number of empty volumes that restartEmpty has used

	user     string // for connections to members; empty at first
	password etcd.Secret
}

// formCluster starts the initial members of a cluster, and waits until all of them serve.
func (c *cluster) formCluster(t testing.TB, names ...string) {
	t.Helper()
	initial := c.initialCluster(names...)
	for _, name := range names {
		c.start(t, name, initial, false)
	}
	for _, name := range names {
		c.waitServing(t, name)
	}
}

func (c *cluster) initialCluster(names ...string) string {
	var pairs []string
	for _, name := range names {
		peerURL, _ := c.h.Address(name)
		pairs = append(pairs, name+"="+peerURL)
	}
	return strings.Join(pairs, ",")
}

func (c *cluster) start(t testing.TB, name, initial string, existing bool) {
	t.Helper()
	peerURL, clientURL := c.h.Address(name)
	c.args[name] = etcdfake.Args{
		Name: name, PeerURL: peerURL, ClientURL: clientURL, InitialCluster: initial, Token: c.token, Existing: existing,
		Volume: name, Version: c.version(), CheckAtStart: c.checkAtStart, CheckAtCompaction: c.checkAtCompaction, Syncs: c.syncs,
	}
	c.h.Start(t, c.args[name])
}

func (c *cluster) version() string { return cmp.Or(c.nextVersion, c.h.Version()) }

// restart starts a member again with the same arguments.
func (c *cluster) restart(t testing.TB, name string) {
	t.Helper()
	c.h.Start(t, c.args[name])
}

// restartEmpty starts a member again on a new, empty volume.
func (c *cluster) restartEmpty(t testing.TB, name string, existing bool) {
	t.Helper()
	c.emptyVolumes++
	args := c.args[name]
	args.Volume += fmt.Sprint("-empty-", c.emptyVolumes)
	args.Existing = existing
	c.h.Start(t, args)
}

// dial returns a client for a member. It is closed at the end of the test.
func (c *cluster) dial(t testing.TB, name string) etcd.Client {
	t.Helper()
	return c.dialAs(t, name, c.user, c.password)
}

// dialNow is like dial, but connects immediately, so that a short deadline of the next call is not spent on connecting.
func (c *cluster) dialNow(t testing.TB, name string) etcd.Client {
	t.Helper()
	client := c.dial(t, name)
	wantOK(t, "connect to "+name, client.ReadLocal(within(t, timeout)))
	return client
}

// dialAs returns a client with the given credentials. If the member is a learner, the client authenticates at one of the other members.
func (c *cluster) dialAs(t testing.TB, name, user string, password etcd.Secret) etcd.Client {
	t.Helper()
	_, clientURL := c.h.Address(name)
	target := etcd.Target{Endpoint: clientURL, Username: user, Password: password}
	for other, args := range c.args {
		if other != name && user != "" {
			target.LoginAt = append(target.LoginAt, etcd.Target{Endpoint: args.ClientURL})
		}
	}
	client, err := c.h.Dialer().Dial(target)
	if err != nil {
		t.Fatalf("dial %s: %v", name, err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func (c *cluster) status(t testing.TB, name string) etcd.Status {
	t.Helper()
	s, err := c.dial(t, name).Status(within(t, timeout))
	if err != nil {
		t.Fatalf("read status of %s: %v", name, err)
	}
	return s
}

func (c *cluster) list(t testing.TB, from string) etcd.MemberList {
	t.Helper()
	var list etcd.MemberList
	c.eventually(t, "list members from "+from, func() (err error) {
		list, err = c.dial(t, from).Members(within(t, timeout))
		return retryOnly(t, err, etcd.ErrNoLeader)
	})
	return list
}

// member reads the member list from the member "from", and returns the entry with the peer URL of name.
func (c *cluster) member(t testing.TB, from, name string) (etcd.Member, bool) {
	t.Helper()
	peerURL, _ := c.h.Address(name)
	for _, m := range c.list(t, from).Members {
		if slices.Contains(m.PeerURLs, peerURL) {
			return m, true
		}
	}
	return etcd.Member{}, false
}

// id returns the ID of a listed member.
func (c *cluster) id(t testing.TB, from, name string) uint64 {
	t.Helper()
	m, listed := c.member(t, from, name)
	if !listed {
		t.Fatalf("%s does not list %s", from, name)
	}
	return m.ID
}

// roles waits until the named members agree on a leader, and returns the leader and the followers.
func (c *cluster) roles(t testing.TB, names ...string) (leader string, followers []string) {
	t.Helper()
	leader, followers, _ = c.rolesAndTerm(t, names...)
	return leader, followers
}

// rolesAndTerm is like roles, but also returns the term of the election.
func (c *cluster) rolesAndTerm(t testing.TB, names ...string) (leader string, followers []string, term uint64) {
	t.Helper()
	c.eventually(t, "agree on a leader", func() error {
		leader = ""
		followers = nil
		seen := map[uint64]bool{}
		for _, name := range names {
			s, err := c.dial(t, name).Status(within(t, timeout))
			if err != nil {
				return err
			}
			seen[s.Leader] = true
			if s.Leader == s.MemberID {
				leader = name
				term = s.RaftTerm
			} else {
				followers = append(followers, name)
			}
		}
		if len(seen) != 1 || leader == "" {
			return errors.New("the members do not agree")
		}
		return nil
	})
	return leader, followers, term
}

// stepWithLeader runs a step that relies on the current leader. If the step fails and there was an election meanwhile, it is repeated.
func (c *cluster) stepWithLeader(
	t *testing.T, claim string, names []string, run func(t testing.TB, leader string, followers []string),
) {
	t.Helper()
	step(t, claim, func(t *testing.T) {
		for left := 5; ; left-- {
			leader, followers, term := c.rolesAndTerm(t, names...)
			failures := collectFailures(t, func(t testing.TB) { run(t, leader, followers) })
			if len(failures) == 0 {
				return
			}
			if _, _, now := c.rolesAndTerm(t, names...); now == term || left == 0 {
				t.Fatal(strings.Join(failures, "\n"))
			}
			t.Logf("repeating the step, because %s did not stay the leader: %s", leader, strings.Join(failures, "; "))
		}
	})
}

// waitServing waits until a member answers and has a leader.
func (c *cluster) waitServing(t testing.TB, name string) {
	t.Helper()
	client := c.dial(t, name)
	c.eventually(t, name+" serve", func() error {
		s, err := client.Status(within(t, deadline))
		if err == nil && s.Leader == 0 {
			err = etcd.ErrNoLeader
		}
		return err
	})
}

// waitExit waits until a member's process ends.
func (c *cluster) waitExit(t testing.TB, name string) etcdfake.Exit {
	t.Helper()
	var exit *etcdfake.Exit
	c.eventually(t, name+" exit", func() error {
		exit = c.h.Exited(t, name)
		if exit == nil {
			return errors.New("still running")
		}
		return nil
	})
	return *exit
}

// eventually repeats try until it succeeds.
func (c *cluster) eventually(t testing.TB, what string, try func() error) {
	t.Helper()
	var err error
	for range maxAttempts {
		if err = try(); err == nil {
			return
		}
		c.h.Pass(pause)
	}
	t.Fatalf("did not %s: %v", what, err)
}

// join starts a listed learner with the named members in its initial cluster, and waits until it serves.
func (c *cluster) join(t testing.TB, name string, others ...string) {
	t.Helper()
	c.start(t, name, c.initialCluster(append(others, name)...), true)
	c.waitServing(t, name)
}

// change repeats do until it succeeds. It retries after the transient errors, and after an attempt without a response. etcd may have made
// the change in such an attempt, so from then on the error alreadyDone counts as success, such as ErrMemberNotFound for a removal.
func (c *cluster) change(t testing.TB, what string, do func(context.Context) error, alreadyDone error, transient ...error) {
	t.Helper()
	lost := false
	c.eventually(t, what, func() error {
		err := do(within(t, timeout))
		if lost && errors.Is(err, alreadyDone) {
			return nil
		}
		lost = lost || errors.Is(err, etcd.ErrAmbiguous)
		return retryOnly(t, err, append(transient, etcd.ErrAmbiguous)...)
	})
}

// add adds a learner. It retries while etcd refuses because of unhealthy members.
func (c *cluster) add(t testing.TB, via, name string) etcd.Member {
	t.Helper()
	return c.addRetrying(t, via, name, etcd.ErrUnhealthyCluster)
}

// addRetrying adds a learner. It retries only after the transient errors, or if it got no response.
func (c *cluster) addRetrying(t testing.TB, via, name string, transient ...error) etcd.Member {
	t.Helper()
	peerURL, _ := c.h.Address(name)
	var added etcd.Member
	c.change(t, "add "+name, func(ctx context.Context) (err error) {
		added, err = c.dial(t, via).AddLearner(ctx, peerURL)
		return err
	}, etcd.ErrPeerURLExists, transient...)
	if added.ID == 0 { // the response was lost
		added, _ = c.member(t, via, name)
	}
	return added
}

// promote promotes a learner. It retries while the learner lags behind.
func (c *cluster) promote(t testing.TB, via string, id uint64) {
	t.Helper()
	promote := func(ctx context.Context) error { return c.dial(t, via).Promote(ctx, id) }
	c.change(t, "promote the learner", promote, etcd.ErrNotLearner, etcd.ErrLearnerNotReady)
}

// remove removes a member. It retries only after the transient errors, or if it got no response.
func (c *cluster) remove(t testing.TB, via string, id uint64, transient ...error) {
	t.Helper()
	remove := func(ctx context.Context) error { return c.dial(t, via).Remove(ctx, id) }
	c.change(t, "remove the member", remove, etcd.ErrMemberNotFound, transient...)
}

// retryOnly returns err if it is nil or one of the transient errors, and otherwise ends the test.
func retryOnly(t testing.TB, err error, transient ...error) error {
	t.Helper()
	if err != nil && !slices.ContainsFunc(transient, func(p error) bool { return errors.Is(err, p) }) {
		t.Fatalf("got %v, want no error or one of %v", err, transient)
	}
	return err
}

// within returns a context that ends after d, or with the test.
func within(t testing.TB, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// wantErr fails the test unless err is one of the errors wanted.
func wantErr(t testing.TB, what string, err error, wanted ...error) {
	t.Helper()
	if !slices.ContainsFunc(wanted, func(want error) bool { return errors.Is(err, want) }) {
		t.Errorf("%s: got %v, want %v", what, err, wanted)
	}
}

// wantOK fails the test if err is not nil.
func wantOK(t testing.TB, what string, err error) {
	t.Helper()
	if err != nil {
		t.Errorf("%s: %v", what, err)
	}
}
