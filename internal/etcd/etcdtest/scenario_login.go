package etcdtest

import (
	"context"
	"errors"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// enableAuth creates the users root and app with a role each, and enables authentication. From then on clients log in as root.
func (c *cluster) enableAuth(t testing.TB, via string) {
	t.Helper()
	client := c.dial(t, via)
	wantOK(t, "add root", client.AddUser(within(t, timeout), etcd.Root, rootPassword))
	wantOK(t, "add role root", client.AddRole(within(t, timeout), etcd.Root))
	wantOK(t, "grant role root", client.GrantRole(within(t, timeout), etcd.Root, etcd.Root))
	wantOK(t, "add app", client.AddUser(within(t, timeout), "app", appPassword))
	wantOK(t, "add role app", client.AddRole(within(t, timeout), "app"))
	wantOK(t, "grant role app", client.GrantRole(within(t, timeout), "app", "app"))
	wantOK(t, "grant prefix app/", client.GrantPermission(within(t, timeout), "app", etcd.Prefix("app/", etcd.ReadWrite)))
	wantOK(t, "enable", client.EnableAuth(within(t, timeout)))
	c.user = etcd.Root
	c.password = rootPassword
	for name := range c.args { // wait until each member has applied it
		c.wantAuth(t, name, true)
	}
}

func (c *cluster) wantAuth(t testing.TB, via string, on bool) {
	t.Helper()
	status, err := c.dial(t, via).AuthStatus(within(t, timeout))
	if err != nil || status.Enabled != on {
		t.Errorf("%s says %+v, %v, want enabled %t", via, status, err, on)
	}
}

// requiredRight is the right that a call requires while authentication is on. A higher value includes all lower ones.
type requiredRight int

const (
	noRight requiredRight = iota
	anyUser
	readRight // read access to etcd.ProbeKey
	root
)

// authRequest is a call, the right that it requires, and its result for a client with this right.
type authRequest struct {
	name   string
	needs  requiredRight
	make   func(context.Context, etcd.Client) error
	answer error
}

// requests returns calls that leave members, users and roles as they are, even with all rights. For example, Remove names an unknown ID.
func (c *cluster) requests() []authRequest {
	ofStatus := root
	if featuresOf(c.h.Version()).statusOfAuth {
		ofStatus = noRight
	}
	return []authRequest{
		{"read status", anyUser, func(ctx context.Context, e etcd.Client) error { _, err := e.Status(ctx); return err }, nil},
		{"list members", anyUser, func(ctx context.Context, e etcd.Client) error { _, err := e.Members(ctx); return err }, nil},
		{"list alarms", anyUser, func(ctx context.Context, e etcd.Client) error { _, err := e.Alarms(ctx); return err }, nil},
		{"read", readRight, func(ctx context.Context, e etcd.Client) error { return e.Read(ctx) }, nil},
		{"read locally", readRight, func(ctx context.Context, e etcd.Client) error { return e.ReadLocal(ctx) }, nil},
		{"defragment", root, func(ctx context.Context, e etcd.Client) error { return e.Defragment(ctx) }, nil},
		{"hash", root, func(ctx context.Context, e etcd.Client) error { _, err := e.HashKV(ctx, 0); return err }, nil},
		{"hash a page", root, func(ctx context.Context, e etcd.Client) error {
			_, err := e.HashPage(ctx, paging.Page{Limit: 1, Revision: 1, Stream: true})
			return err
		}, nil},
		{"move leader", root, func(ctx context.Context, e etcd.Client) error { return e.MoveLeader(ctx, unknownID) }, etcd.ErrBadTransferee},
		{"disarm", root, func(ctx context.Context, e etcd.Client) error {
			return e.Disarm(ctx, etcd.Alarm{MemberID: unknownID, Type: etcd.AlarmNoSpace})
		}, nil},
		{"validate a downgrade", root, func(ctx context.Context, e etcd.Client) error {
			return e.ValidateDowngrade(ctx, "3.1.0")
		}, etcd.ErrDowngradeTarget},
		{"enable a downgrade", root, func(ctx context.Context, e etcd.Client) error {
			return e.EnableDowngrade(ctx, "3.1.0")
		}, etcd.ErrDowngradeTarget},
		{"cancel a downgrade", root, func(ctx context.Context, e etcd.Client) error { return e.CancelDowngrade(ctx) }, nil},
		{"add a learner", root, func(ctx context.Context, e etcd.Client) error {
			url, _ := c.h.Address("a")
			_, err := e.AddLearner(ctx, url)
			return err
		}, etcd.ErrPeerURLExists},
		{"promote", root, func(ctx context.Context, e etcd.Client) error { return e.Promote(ctx, unknownID) }, etcd.ErrMemberNotFound},
		{"update a peer URL", root, func(ctx context.Context, e etcd.Client) error {
			return e.UpdatePeerURL(ctx, unknownID, "http://127.0.0.1:1")
		}, etcd.ErrMemberNotFound},
		{"remove", root, func(ctx context.Context, e etcd.Client) error { return e.Remove(ctx, unknownID) }, etcd.ErrMemberNotFound},
		{"read auth status", ofStatus, func(ctx context.Context, e etcd.Client) error { _, err := e.AuthStatus(ctx); return err }, nil},
		{"list users", root, func(ctx context.Context, e etcd.Client) error { _, err := e.Users(ctx); return err }, nil},
		{"read user", root, func(ctx context.Context, e etcd.Client) error { _, err := e.User(ctx, etcd.Root); return err }, nil},
		{"list roles", root, func(ctx context.Context, e etcd.Client) error { _, err := e.Roles(ctx); return err }, nil},
		{"read role", root, func(ctx context.Context, e etcd.Client) error { _, err := e.Role(ctx, etcd.Root); return err }, nil},
		{"enable", root, func(ctx context.Context, e etcd.Client) error { return e.EnableAuth(ctx) }, nil},
		{"add user", root, func(ctx context.Context, e etcd.Client) error { return e.AddUser(ctx, "app", appPassword) }, etcd.ErrUserExists},
		{"delete user", root, func(ctx context.Context, e etcd.Client) error { return e.DeleteUser(ctx, etcd.Root) }, etcd.ErrRootProtected},
		{"delete role", root, func(ctx context.Context, e etcd.Client) error { return e.DeleteRole(ctx, etcd.Root) }, etcd.ErrRootProtected},
		{"revoke role", root, func(ctx context.Context, e etcd.Client) error {
			return e.RevokeRole(ctx, etcd.Root, etcd.Root)
		}, etcd.ErrRootProtected},
		{"grant a permission", root, func(ctx context.Context, e etcd.Client) error {
			return e.GrantPermission(ctx, "nothing", etcd.Prefix("", etcd.Read))
		}, etcd.ErrRoleNotFound},
	}
}

// checkRights makes all requests with a client that has the given right. Requests that need a higher right must fail with refusal.
func (c *cluster) checkRights(t testing.TB, client etcd.Client, has requiredRight, refusal error) {
	t.Helper()
	for _, r := range c.requests() {
		want := r.answer
		if r.needs > has {
			want = refusal
		}
		if err := r.make(within(t, timeout), client); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", r.name, err, want)
		}
	}
}

// rightsOfUsers is the scenario that checks on a single member which right each call requires, and how passwords affect logins.
func rightsOfUsers(t *testing.T, c *cluster) {
	c.formCluster(t, "a")
	c.waitVersion(t, "a", clusterVersion(c.version())) // some requests are about a downgrade
	early := c.dialAs(t, "a", etcd.Root, rootPassword)
	anonymous := c.dialAs(t, "a", "", etcd.Secret{})
	wantOK(t, "read while authentication is off", early.Read(within(t, timeout)))
	wantErr(t, "log in while authentication is off", early.LogIn(within(t, timeout)), etcd.ErrAuthOff)
	c.h.AddUserWithoutPassword(t, "a", "certified")
	c.enableAuth(t, "a")
	app := c.dialAs(t, "a", "app", appPassword)

	step(t, "root has all rights, also over a connection from before authentication was enabled", func(t *testing.T) {
		c.checkRights(t, early, root, nil)
		c.checkRights(t, c.dial(t, "a"), root, nil)
	})
	step(t, "an anonymous client has no permissions", func(t *testing.T) { c.checkRights(t, anonymous, noRight, etcd.ErrAuthRequired) })
	step(t, "a client with a wrong password has no permissions", func(t *testing.T) {
		c.checkRights(t, c.dialAs(t, "a", etcd.Root, appPassword), noRight, etcd.ErrAuthFailed)
		c.checkRights(t, c.dialAs(t, "a", "unknown", appPassword), noRight, etcd.ErrAuthFailed)
	})
	step(t, "logging in shows whether a password is right", func(t *testing.T) {
		wantOK(t, "root", c.dial(t, "a").LogIn(within(t, timeout)))
		wantOK(t, "app", app.LogIn(within(t, timeout)))
		wantErr(t, "app as root", c.dialAs(t, "a", etcd.Root, appPassword).LogIn(within(t, timeout)), etcd.ErrAuthFailed)
		wantErr(t, "no username", anonymous.LogIn(within(t, timeout)), etcd.ErrAuthFailed)
	})
	c.checkUserWithoutPassword(t)
	step(t, "every user can read the state of members", func(t *testing.T) { c.checkRights(t, app, anyUser, etcd.ErrPermission) })
	step(t, "a user can read the keys that its role permits", func(t *testing.T) {
		probe := etcd.Permission{Key: etcd.ProbeKey, Access: etcd.Read}
		wantOK(t, "permit", c.dial(t, "a").GrantPermission(within(t, timeout), "app", probe))
		c.checkRights(t, app, readRight, etcd.ErrPermission)
	})
	step(t, "a new password ends logins with the old one", func(t *testing.T) {
		wantOK(t, "change", early.ChangePassword(within(t, timeout), etcd.Root, newPassword))
		wantErr(t, "read with the old password", early.Read(within(t, timeout)), etcd.ErrAuthFailed)
		_, err := early.Status(within(t, timeout))
		wantErr(t, "read status with the old password", err, etcd.ErrAuthFailed)
		c.password = newPassword
		c.checkRights(t, c.dial(t, "a"), root, nil)
		wantOK(t, "read as another user", app.Read(within(t, timeout)))
	})
	step(t, "a deleted user cannot log in", func(t *testing.T) {
		wantOK(t, "delete", c.dial(t, "a").DeleteUser(within(t, timeout), "app"))
		wantErr(t, "read", app.Read(within(t, timeout)), etcd.ErrAuthFailed)
	})
	step(t, "only root can disable authentication; users and roles remain", func(t *testing.T) {
		wantErr(t, "disable", anonymous.DisableAuth(within(t, timeout)), etcd.ErrAuthRequired)
		wantOK(t, "disable", c.dial(t, "a").DisableAuth(within(t, timeout)))
		c.wantAuth(t, "a", false)
		wantOK(t, "read", anonymous.Read(within(t, timeout)))
		wantOK(t, "read with an old password", early.Read(within(t, timeout)))
		wantUsers(t, anonymous, etcd.User{Name: etcd.Root, Roles: []string{etcd.Root}})
	})
	step(t, "when authentication is enabled again, root has the same password as before", func(t *testing.T) {
		root := c.dial(t, "a")
		wantOK(t, "read", root.Read(within(t, timeout)))
		wantOK(t, "enable", anonymous.EnableAuth(within(t, timeout)))
		wantOK(t, "read", root.Read(within(t, timeout)))
		wantErr(t, "read with an old password", early.Read(within(t, timeout)), etcd.ErrAuthFailed)
	})
}

// loginsOfACluster uses authentication in a cluster whose members restart, join and fail.
func loginsOfACluster(t *testing.T, c *cluster) {
	voters := []string{"a", "b", "c"}
	c.formCluster(t, voters...)
	c.enableAuth(t, "b")
	via, others := c.roles(t, voters...)
	clients := map[string]etcd.Client{}
	for _, name := range voters {
		clients[name] = c.dial(t, name)
		wantOK(t, "read", clients[name].Read(within(t, timeout)))
	}
	c.h.Pass(healthInterval)

	step(t, "a restarted member still requires a login, and does not know older tokens", func(t *testing.T) {
		c.h.Kill(t, others[0])
		c.restart(t, others[0])
		c.waitServing(t, others[0])
		wantOK(t, "read", clients[others[0]].Read(within(t, timeout)))
		wantErr(t, "read without a username", c.dialAs(t, others[0], "", etcd.Secret{}).ReadLocal(within(t, timeout)), etcd.ErrAuthRequired)
	})
	step(t, "a learner accepts no logins, but accepts the tokens of voters", func(t *testing.T) {
		added := c.add(t, via, "d")
		c.join(t, "d", voters...)
		_, clientURL := c.h.Address("d")
		alone, err := c.h.Dialer().Dial(etcd.Target{Endpoint: clientURL, Username: etcd.Root, Password: rootPassword})
		wantOK(t, "dial", err)
		defer alone.Close()
		_, err = alone.Status(within(t, timeout))
		wantErr(t, "read status", err, etcd.ErrAuthRequired)
		wantErr(t, "log in", alone.LogIn(within(t, timeout)), etcd.ErrLearnerRefuses)
		learner := c.dial(t, "d")
		wantOK(t, "log in at a voter", learner.LogIn(within(t, timeout)))
		// A token names the raft entry before its login. The learner waits only for that one, so it may not know a new token yet.
		c.eventually(t, "read locally", func() error { return learner.ReadLocal(within(t, timeout)) })
		if s, err := learner.Status(within(t, timeout)); err != nil || !s.Learner {
			t.Errorf("it says %+v, %v", s, err)
		}
		c.promote(t, via, added.ID)
		c.waitServing(t, "d")
		wantOK(t, "read", c.dial(t, "d").Read(within(t, timeout)))
	})
	step(t, "without a quorum new logins fail, and existing ones remain valid", func(t *testing.T) {
		last := others[1]
		wantOK(t, "read", clients[last].Read(within(t, timeout)))
		for _, name := range []string{via, others[0], "d"} {
			c.h.Kill(t, name)
		}
		c.h.Pass(noticeTime)
		wantOK(t, "read locally", clients[last].ReadLocal(within(t, timeout)))
		_, err := clients[last].Status(within(t, timeout))
		wantOK(t, "read status", err)
		_, err = c.dial(t, last).Status(within(t, deadline))
		wantErr(t, "read status over a new connection", err, etcd.ErrLoginUnanswered)
	})
}

// checkUserWithoutPassword checks that the user "certified", which has no password, cannot log in. Then it deletes the user.
func (c *cluster) checkUserWithoutPassword(t *testing.T) {
	step(t, "a user that was created without a password never gets one", func(t *testing.T) {
		certified := c.dialAs(t, "a", "certified", appPassword)
		wantErr(t, "log in", certified.LogIn(within(t, timeout)), etcd.ErrNoPassword)
		wantOK(t, "change", c.dial(t, "a").ChangePassword(within(t, timeout), "certified", appPassword))
		wantErr(t, "log in after the change", certified.LogIn(within(t, timeout)), etcd.ErrNoPassword)
		wantOK(t, "delete", c.dial(t, "a").DeleteUser(within(t, timeout), "certified"))
	})
}
