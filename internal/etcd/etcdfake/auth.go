package etcdfake

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// authStore holds the users and their rights (etcd: auth/store.go). It is never modified.
type authStore struct {
	on       bool
	changes  uint64 // number of changes to users, roles and permissions
	disabled int    // how often authentication was disabled; that invalidates all tokens
	users    map[string]user
	roles    map[string][]etcd.Permission
}

type user struct {
	password       string // empty if the user was created without one; then it never gets one
	passwordChange uint64 // authority.changes when the password was set; a new password invalidates the user's tokens
	roles          []string
}

// token is the result of a login at a member. All members that have replicated the login accept it.
type token struct {
	user           string
	key            string // Args.TokenKey of the member that issued it
	loggedIn       *entry // the log entry of the login
	disabled       int    // authority.disabled at that time
	passwordChange uint64 // user.passwordChange at that time
}

// clone returns a copy that may be modified, and counts one change in it.
func (a authStore) clone() authStore {
	a.users = maps.Clone(a.users)
	a.roles = maps.Clone(a.roles)
	if a.users == nil {
		a.users = map[string]user{}
		a.roles = map[string][]etcd.Permission{}
	}
	a.changes++
	return a
}

// TokenKey returns Args.TokenKey.
func (p *Process) TokenKey() string { return p.args.TokenKey }

// acceptsToken reports whether p has replicated the login of t and t is still valid (etcd: auth/simple_token.go).
func (p *Process) acceptsToken(t *token) bool {
	if t == nil || t.key != p.args.TokenKey || p.data.log.lastIndex() < t.loggedIn.lastIndex() || !p.data.log.continues(t.loggedIn) ||
		p.tokensValidAfter.lastIndex() >= t.loggedIn.lastIndex() {
		return false
	}
	a := p.state().auth
	u, known := a.users[t.user]
	return known && u.passwordChange == t.passwordChange && a.disabled == t.disabled
}

// caller returns the name of the user that the client is authenticated as at p, and authenticates if necessary. Without a username, it is
// the common name of the client's certificate, or empty.
func (c *client) caller(p *Process) (string, error) {
	if c.target.Username == "" {
		if secure := c.target.TLS; secure != nil && len(secure.Certificates) > 0 && secure.Certificates[0].Leaf != nil {
			return secure.Certificates[0].Leaf.Subject.CommonName, nil
		}
		return "", nil
	}
	if p.acceptsToken(c.token) {
		return c.token.user, nil
	}
	if err := c.login(p); err != nil {
		return "", err
	}
	if !p.acceptsToken(c.token) {
		return "", fmt.Errorf("%w: invalid auth token", etcd.ErrAuthRequired)
	}
	return c.token.user, nil
}

// login authenticates at the member. If that is a learner, it tries the voters in turn.
func (c *client) login(p *Process) error {
	if !p.state().isLearner(p.data.memberID) {
		return c.loginAt(p)
	}
	err := fmt.Errorf("%w: authenticate: %w", etcd.ErrAuthRequired, etcd.ErrLearnerRefuses)
	for _, voter := range c.target.LoginAt {
		q := c.world.find(func(p *Process) bool { return p.args.ClientURL == voter.Endpoint })
		if c.world.checkAnswers(q) != nil || q.state().isLearner(q.data.memberID) {
			continue
		}
		if err = c.loginAt(q); err == nil {
			break
		}
	}
	return err
}

// LogIn implements etcd.AuthClient.
func (c *client) LogIn(ctx context.Context) error {
	return c.call(ctx, "LogIn", false, func(p *Process) error {
		if p.state().auth.on {
			return c.login(p)
		}
		if p.state().isLearner(p.data.memberID) {
			return etcd.ErrLearnerRefuses
		}
		if err := c.world.checkRead(p); err != nil {
			return err
		}
		return etcd.ErrAuthOff
	})
}

// HideLogins leaves logins out of the reported indexes of logs. Otherwise, what a caller sees who asks several members at once depends on
// the order of its goroutines.
func (w *World) HideLogins() { w.change(func() { w.hidesLogins = true }) }

// loginAt authenticates at one voter. The token goes through the Raft log (etcd: v3_server.go, Authenticate).
func (c *client) loginAt(p *Process) error {
	name := c.target.Username
	u, known := p.state().auth.users[name]
	switch {
	case c.world.checkRead(p) != nil:
		return fmt.Errorf("%w: %w", etcd.ErrLoginUnanswered, errNoAnswer)
	case known && u.password == "":
		return fmt.Errorf("%w: authenticate", etcd.ErrNoPassword)
	case !known || u.password != c.target.Password.Reveal():
		return fmt.Errorf("%w: authenticate", etcd.ErrAuthFailed)
	}
	next := *p.state()
	if c.world.hidesLogins {
		next.hiddenLogins++
	}
	if err := c.world.commit(p, &next, ""); err != nil {
		return fmt.Errorf("%w: %w", etcd.ErrLoginUnanswered, err)
	}
	c.token = &token{user: name, loggedIn: p.data.log, disabled: p.state().auth.disabled, passwordChange: u.passwordChange}
	c.token.key = p.args.TokenKey
	return nil
}

// withRight wraps do, so that it runs only if check accepts the caller. While authentication is off, every caller is accepted.
func (c *client) withRight(check func(a authStore, caller string) error, do func(p *Process) error) func(p *Process) error {
	return func(p *Process) error {
		if a := p.state().auth; a.on {
			caller, err := c.caller(p)
			if err == nil {
				err = check(a, caller)
			}
			if err != nil {
				return err
			}
		}
		return do(p)
	}
}

// asUser, asRoot and asReader wrap do, so that it requires any user, the role root, or read access to etcd.ProbeKey.
func (c *client) asUser(do func(p *Process) error) func(p *Process) error {
	return c.withRight(anyUser, do)
}

func (c *client) asRoot(do func(p *Process) error) func(p *Process) error {
	return c.withRight(authStore.requireRoot, do)
}

func (c *client) asReader(do func(p *Process) error) func(p *Process) error {
	return c.withRight(authStore.requireProbeRight, do)
}

// anyUser accepts every user (etcd: v3_server.go, requireAuthInfo).
func anyUser(_ authStore, caller string) error {
	if caller == "" {
		return fmt.Errorf("%w: user name is empty", etcd.ErrAuthRequired)
	}
	return nil
}

// requireRoot accepts users with the role root (etcd: auth/store.go, IsAdminPermitted).
func (a authStore) requireRoot(caller string) error {
	u, known := a.users[caller]
	switch {
	case caller == "":
		return anyUser(a, caller)
	case !known:
		return etcd.ErrUserNotFound
	case !slices.Contains(u.roles, etcd.Root):
		return etcd.ErrPermission
	}
	return nil
}

// requireProbeRight accepts users that may read etcd.ProbeKey (etcd: auth/store.go, isOpPermitted).
func (a authStore) requireProbeRight(caller string) error {
	u, known := a.users[caller]
	switch {
	case caller == "":
		return anyUser(a, caller)
	case !known:
		return etcd.ErrPermission
	case slices.Contains(u.roles, etcd.Root):
		return nil
	}
	for _, role := range u.roles {
		if slices.ContainsFunc(a.roles[role], readsProbe) {
			return nil
		}
	}
	return etcd.ErrPermission
}

func readsProbe(p etcd.Permission) bool {
	inside := p.Key == etcd.ProbeKey
	if p.RangeEnd != "" {
		inside = p.Key <= etcd.ProbeKey && (p.RangeEnd == "\x00" || etcd.ProbeKey < p.RangeEnd)
	}
	return inside && p.Access != etcd.Write
}

func before37(version string) bool {
	return before36(version) || strings.HasPrefix(version, "3.6.")
}
