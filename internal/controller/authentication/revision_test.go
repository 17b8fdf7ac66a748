package authentication

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// Every write of a user or role ends all logins with signed tokens, even if it changes nothing.
func TestNoUserOrRoleIsWrittenWithoutNeed(t *testing.T) {
	for name, event := range map[string]func(*world){
		"time passes":           func(*world) {},
		"the operator restarts": func(w *world) { w.idle.forget(demo) },
		"Secrets are created again": func(w *world) {
			w.putSecret("root", "")
			w.putSecret("app", "")
			w.advance()
			w.putSecret("root", "first-secret")
			w.putSecret("app", "apps-secret")
		},
		"the spec says the same in other words": func(w *world) {
			w.putSecret("renamed", "apps-secret")
			w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) {
				s.Auth.Users[0].PasswordSecretRef.Name, s.Auth.SignedTokens = "renamed", &v1alpha2.SignedTokens{}
				slices.Reverse(s.Auth.Roles[0].Permissions)
			})
		},
		"the operator's Secret is deleted": func(w *world) {
			w.mayBeDenied = true
			kubetest.Must(w.t, w.store.Delete(w.t.Context(), w.secret()))
		},
		"a password changes in etcd first": func(w *world) {
			kubetest.Must(w.t, w.dialAs("root", "first-secret").ChangePassword(w.t.Context(), "app", etcd.NewSecret("apps-second")))
			w.putSecret("app", "apps-second")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := settledWorld(t)
			w.writes.Log = nil
			event(w)
			w.advance()
			w.advance()
			w.expectReady(v1alpha2.ReasonAsDesired)
			if slices.ContainsFunc(w.writes.Log, func(write string) bool { return strings.HasPrefix(write, "etcd ") }) {
				t.Errorf("the operator wrote %q", w.writes.Log)
			}
		})
	}
}

// An upgraded operator has to recognize the passwords in status.auth.
func TestDigestsOfPasswordsStayAsReleased(t *testing.T) {
	if got := etcdauth.Fingerprint([]byte("key"), etcd.NewSecret("password")); got != "4d42fb9ffc8d7d0a245429438b4bc73d" {
		t.Errorf("the digest is %s", got)
	}
}

// While many users change, each signed token may be outdated before its first use.
func TestMembersStayHealthyWhileUsersKeepChanging(t *testing.T) {
	w := settledWorld(t)
	w.etcd.Inject(func(c etcdfake.Call) etcdfake.Fault {
		if c.Method == "Read" {
			return etcdfake.Fault{Err: etcd.ErrAuthChanged}
		}
		return etcdfake.Fault{}
	})
	w.mustHaveAccess()
}
