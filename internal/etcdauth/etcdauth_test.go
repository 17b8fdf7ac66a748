package etcdauth_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const (
	endpoint  = "http://a:2379"
	maxPasses = 200
)

// operator simulates an operator that may restart after every call to etcd. Between two reconcile passes it keeps only auth.Record: its
// notes of the users, roles and passwords that it has set.
type operator struct {
	world       *etcdfake.World
	connection  etcdauth.Connection
	auth        auth.State
	inReconcile bool // false while the test itself calls etcd
	calls       int  // calls in passes
	failAt      int  // the number of the call that fails
	applied     bool // the failing call takes effect in etcd anyway
}

func newOperator(t *testing.T, version string) *operator {
	t.Helper()
	world := etcdfake.New(clocktesting.NewFakePassiveClock(time.Unix(1_700_000_000, 0)))
	_, err := world.Start(etcdfake.Args{
		Name: "a", PeerURL: "http://a:2380", ClientURL: endpoint, InitialCluster: "a=http://a:2380", Token: "t", Volume: "a", Version: version,
	})
	if err != nil {
		t.Fatal(err)
	}
	o := &operator{world: world, auth: auth.State{AllHealthy: true}, failAt: -1}
	o.connection = etcdauth.Connection{
		Dialer: world.Dialer(), Target: etcd.Target{Endpoint: endpoint, TLS: &tls.Config{}}, Passwords: etcdauth.Passwords{},
	}
	world.Inject(func(c etcdfake.Call) etcdfake.Fault {
		if o.inReconcile {
			o.calls++
		}
		if !o.inReconcile || o.calls != o.failAt {
			return etcdfake.Fault{}
		}
		return etcdfake.Fault{Err: fmt.Errorf("%w: %s was cut off", etcd.ErrAmbiguous, c.Method), Done: o.applied}
	})
	return o
}

// password makes a password known to the operator, and returns the fingerprint that stands for it in auth.Want.
func (o *operator) password(text string) string {
	return o.connection.Passwords.Add([]byte("key"), etcd.NewSecret(text))
}

// pass observes once and takes one step. After an error, the next reconcile starts again from the record.
func (o *operator) pass(t *testing.T) (d auth.Decision, err error) {
	t.Helper()
	o.inReconcile = true
	defer func() { o.inReconcile = false }()
	seen, client, err := o.connection.Observe(t.Context(), o.auth)
	if err != nil {
		return d, err
	}
	defer client.Close()
	a := o.auth
	a.Observed = seen
	if !seen.Authenticated {
		t.Fatalf("login failed: %+v", o.auth.Record)
	}
	d = auth.Next(a)
	if _, isDone := d.Step.(auth.Nothing); isDone {
		return d, nil
	}
	record, isRecordOnly := o.auth.Record.With(d.Step)
	if isRecordOnly {
		o.auth.Record = record
		return d, nil
	}
	if err := o.connection.TakeStep(t.Context(), client, d.Step); err != nil {
		return d, err
	}
	if password, known := seen.Acknowledged(d.Step); known {
		o.auth.Record, _ = o.auth.Record.With(password)
	}
	return d, nil
}

// passUntilDone runs passes until there is nothing to do.
func (o *operator) passUntilDone(t *testing.T) auth.Decision {
	t.Helper()
	var last error
	for range maxPasses {
		d, err := o.pass(t)
		if _, isDone := d.Step.(auth.Nothing); isDone && err == nil {
			return d
		}
		if err != nil {
			last = err
		}
	}
	t.Fatalf("there is still something to do after %d passes; the last error is %v", maxPasses, last)
	return auth.Decision{}
}

func (o *operator) expectReady(t *testing.T) {
	t.Helper()
	if d := o.passUntilDone(t); d.Status != progress.Ready {
		t.Fatalf("got %+v", d)
	}
}

func (o *operator) dialAs(t *testing.T, user, password string) etcd.Client {
	t.Helper()
	c, err := o.world.Dialer().Dial(etcd.Target{Endpoint: endpoint, Username: user, Password: etcd.NewSecret(password)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (o *operator) expectLogin(t *testing.T, user, password string, want error) {
	t.Helper()
	if err := o.dialAs(t, user, password).LogIn(t.Context()); !errors.Is(err, want) {
		t.Fatalf("%s logs in: got %v, want %v", user, err, want)
	}
}

// runLifecycle turns authentication on, changes users, roles and passwords, and turns it off and on again. It waits after each change.
func (o *operator) runLifecycle(t *testing.T) {
	t.Helper()
	probe := auth.Permission{Key: etcd.ProbeKey, Access: auth.AccessRead}
	want := auth.Want{
		Enabled: true, Root: o.password("first"),
		Roles: []auth.Role{{Name: "probe", Permissions: []auth.Permission{probe}}},
		Users: []auth.User{{Name: "app", Roles: []string{"probe"}, Password: o.password("app's")}},
	}
	o.auth.Want = want
	o.expectReady(t)
	o.expectLogin(t, "root", "first", nil)
	if err := o.dialAs(t, "app", "app's").Read(t.Context()); err != nil {
		t.Fatalf("app reads: %v", err)
	}
	want.Root = o.password("second")
	want.Users = []auth.User{{Name: "app", Password: o.password("app's new")}}
	o.auth.Want = want
	o.expectReady(t)
	o.expectLogin(t, "root", "first", etcd.ErrAuthFailed)
	o.expectLogin(t, "root", "second", nil)
	o.expectLogin(t, "app", "app's", etcd.ErrAuthFailed)
	if err := o.dialAs(t, "app", "app's new").Read(t.Context()); !errors.Is(err, etcd.ErrPermission) {
		t.Fatalf("app reads without its role: %v", err)
	}
	o.auth.Want = auth.Want{}
	o.expectReady(t)
	o.expectLogin(t, "app", "app's new", etcd.ErrAuthOff)
	want.Root, want.Users = o.password("third"), nil
	o.auth.Want = want
	o.expectReady(t)
	o.expectLogin(t, "root", "third", nil)
	o.expectLogin(t, "app", "app's new", etcd.ErrAuthFailed)
}

func TestUsersRolesAndPasswordsFollowTheSpec(t *testing.T) {
	for _, version := range []string{"3.5.35", "3.6.16", "3.7.3"} {
		t.Run(version, func(t *testing.T) { newOperator(t, version).runLifecycle(t) })
	}
}

// TestOperatorKeepsAccessAfterAnyInterruptedCall runs the lifecycle twice for each of its calls to etcd: that call fails once before and
// once after it takes effect.
func TestOperatorKeepsAccessAfterAnyInterruptedCall(t *testing.T) {
	complete := newOperator(t, "3.6.16")
	complete.runLifecycle(t)
	for n := range complete.calls {
		for _, applied := range []bool{false, true} {
			o := newOperator(t, "3.6.16")
			o.failAt, o.applied = n+1, applied
			o.runLifecycle(t)
		}
	}
	t.Logf("%d calls", complete.calls)
}

// TestUsersAndRolesOfOthersAreNotReadOneByOne checks that a reconcile takes the same number of requests however many unmanaged users etcd
// has.
func TestUsersAndRolesOfOthersAreNotReadOneByOne(t *testing.T) {
	o := newOperator(t, "3.6.16")
	o.auth.Want = auth.Want{
		Enabled: true, Root: o.password("root's"), Roles: []auth.Role{{Name: "role"}},
		Users: []auth.User{{Name: "app", Roles: []string{"role"}, Password: o.password("app's")}},
	}
	o.expectReady(t)
	callsInReconcile := func() int {
		before := o.calls
		if d, err := o.pass(t); err != nil || d.Status != progress.Ready {
			t.Fatalf("got %+v, %v", d, err)
		}
		return o.calls - before
	}
	alone, root := callsInReconcile(), o.dialAs(t, "root", "root's")
	for i := range 300 {
		if err := errors.Join(root.AddUser(t.Context(), fmt.Sprint("user", i), etcd.NewSecret("theirs")),
			root.AddRole(t.Context(), fmt.Sprint("role", i))); err != nil {
			t.Fatal(err)
		}
	}
	if n := callsInReconcile(); n != alone {
		t.Errorf("%d requests with 300 users and roles of others, %d without", n, alone)
	}
}

// TestUserKeepsAccessThatMovesToAnotherRole changes roles so that the permission to read a key moves from role "one" to role "two".
// The user must be able to read that key after every step.
func TestUserKeepsAccessThatMovesToAnotherRole(t *testing.T) {
	probe := func(access auth.Access) []auth.Permission {
		return []auth.Permission{{Key: etcd.ProbeKey, Access: access}}
	}
	for name, c := range map[string]struct {
		before, after []string          // roles of the user
		leftInOne     []auth.Permission // permissions that role "one" has in the end
	}{
		"to a role that the user has":            {before: []string{"one", "two"}, after: []string{"one", "two"}},
		"to a role that the user gets":           {before: []string{"one"}, after: []string{"two"}},
		"while the first role gets write access": {[]string{"one", "two"}, []string{"one", "two"}, probe(auth.AccessWrite)},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOperator(t, "3.6.16")
			declare := func(roles []string, one, two []auth.Permission) {
				o.auth.Want = auth.Want{
					Enabled: true, Root: o.password("root's"), Roles: []auth.Role{{Name: "one", Permissions: one}, {Name: "two", Permissions: two}},
					Users: []auth.User{{Name: "app", Roles: roles, Password: o.password("app's")}},
				}
			}
			declare(c.before, probe(auth.AccessRead), nil)
			o.expectReady(t)
			declare(c.after, c.leftInOne, probe(auth.AccessRead))
			for status := progress.Progressing; status != progress.Ready; {
				d, err := o.pass(t)
				if err != nil {
					t.Fatal(err)
				}
				if err := o.dialAs(t, "app", "app's").Read(t.Context()); err != nil {
					t.Fatalf("after %q, app cannot read: %v", d.Message, err)
				}
				status = d.Status
			}
		})
	}
}

// After a restore, etcd has the users of the snapshot, and the operator has no record of them. It logs in with the root password that
// the spec asks for (Want.Root, from a Secret). If etcd has another password, the operator must see that it is not logged in.
func TestRestoredClusterAcceptsThePasswordInTheSecret(t *testing.T) {
	o := newOperator(t, "3.6.16")
	o.runLifecycle(t)
	o.auth.Record, o.auth.Restored = auth.Record{}, true
	o.expectReady(t)
	if o.auth.Record.Users["root"] != o.auth.Want.Root || !o.auth.Record.Enabled {
		t.Errorf("the record is %+v", o.auth.Record)
	}
	o.auth.Record, o.auth.Want.Root = auth.Record{}, o.password("wrong")
	seen, client, err := o.connection.Observe(t.Context(), o.auth)
	if err != nil || seen.Authenticated || !seen.Enabled {
		t.Fatalf("with a wrong password: got %+v, %v", seen, err)
	}
	_ = client.Close()
}

func TestFingerprintDependsOnPasswordAndKey(t *testing.T) {
	seen := map[string]bool{}
	for _, key := range []string{"one", "two"} {
		for _, password := range []string{"a", "b"} {
			seen[etcdauth.Fingerprint([]byte(key), etcd.NewSecret(password))] = true
		}
	}
	if len(seen) != 4 || etcdauth.Fingerprint([]byte("one"), etcd.Secret{}) != "" {
		t.Errorf("got %v", seen)
	}
	p := etcdauth.Passwords{}
	if p.Add([]byte("one"), etcd.Secret{}); len(p) != 0 {
		t.Errorf("%d empty passwords were stored", len(p))
	}
}
