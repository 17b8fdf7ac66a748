package authentication

import (
	"context"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// declareMany declares n users, each with its own role of four permissions.
func (w *world) declareMany(n int) {
	w.putSecret("many", "a-secret")
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) {
		for i := range n {
			role := v1alpha2.AuthRole{Name: fmt.Sprint("r", i)}
			for p := range 4 {
				role.Permissions = append(role.Permissions, v1alpha2.AuthPermission{Prefix: new(fmt.Sprint(i, "/", p)), Access: v1alpha2.AuthRead})
			}
			s.Auth.Roles = append(s.Auth.Roles, role)
			s.Auth.Users = append(s.Auth.Users, v1alpha2.AuthUser{
				Name: fmt.Sprint("u", i), PasswordSecretRef: corev1.LocalObjectReference{Name: "many"}, Roles: []string{role.Name},
			})
		}
	})
}

func TestUsersAndRolesTakeLinearWork(t *testing.T) {
	const users = 63
	w := settledWorld(t)
	patches := 0
	w.Client = kubetest.Intercept(w.Client, func(_ kubetest.Request, send func() error) error {
		before := w.cluster().ResourceVersion
		err := send()
		if c := w.cluster(); c.ResourceVersion != before { // the cluster controller reacts
			patches++
			c.Status.ReadyMembers = int32(patches)
			kubetest.Must(t, w.store.Status().Update(t.Context(), c))
		}
		return err
	})
	for _, change := range []struct {
		name   string
		make   func()
		writes int64
	}{
		{"creating", func() { w.declareMany(users) }, 7 * users},
		{"changing passwords", func() { w.putSecret("many", "another-secret") }, users},
		{"at rest", func() {}, 0},
		{"deleting", func() { w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = fullAuth() }) }, 2 * users},
	} {
		change.make()
		w.calls.Store(0)
		patches = 0
		w.advance()
		w.expectReady(v1alpha2.ReasonAsDesired)
		if calls := w.calls.Load(); calls > 1+10*change.writes || calls > 1500 || patches > 20 {
			t.Errorf("%s: %d calls to etcd and %d patches for %d writes", change.name, calls, patches, change.writes)
		}
	}
}

// onceRecorded calls do right after the status first has a record for which is returns true.
func (w *world) onceRecorded(is func(*v1alpha2.AuthStatus) bool, do func(context.Context, etcd.Client) error) {
	done := false
	w.Client = kubetest.Intercept(w.store, func(_ kubetest.Request, send func() error) error {
		err := send()
		if !done && is(w.cluster().Status.Auth) {
			done = true
			kubetest.Must(w.t, do(w.t.Context(), w.dialAs("root", "first-secret")))
		}
		return err
	})
}

func TestWhatOthersCreateDuringABatchIsNotTakenOver(t *testing.T) {
	hasRole := func(s *v1alpha2.AuthStatus) bool { return slices.Contains(s.Roles, "r1") }
	hasUser := func(s *v1alpha2.AuthStatus) bool {
		return slices.ContainsFunc(s.Users, func(u v1alpha2.AuthUserRecord) bool { return u.Name == "u2" })
	}
	addUser := func(ctx context.Context, c etcd.Client) error {
		return c.AddUser(ctx, "u2", etcd.NewSecret("their-secret"))
	}
	addRole := func(ctx context.Context, c etcd.Client) error { return c.AddRole(ctx, "r1") }
	for name, tc := range map[string]struct {
		when, isRecorded func(*v1alpha2.AuthStatus) bool
		create           func(context.Context, etcd.Client) error
		conflict         string
	}{
		"a user before it is recorded": {hasRole, hasUser, addUser, "user u2"},
		"a user after it is recorded":  {hasUser, hasUser, addUser, "user u2"},
		"a role after it is recorded":  {hasRole, hasRole, addRole, "role r1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := settledWorld(t)
			w.declareMany(4)
			w.onceRecorded(tc.when, tc.create)
			for range 10 {
				_, _ = w.pass() // the batch ends with etcd's refusal
			}
			w.expectReady(v1alpha2.ReasonAuthConflict, "(1): "+tc.conflict)
			w.expectLogin("u3", "a-secret", nil)
			if tc.conflict == "user u2" {
				w.expectLogin("u2", "their-secret", nil)
			}
			if tc.isRecorded(w.cluster().Status.Auth) {
				t.Errorf("the record has %s", tc.conflict)
			}
		})
	}
}
