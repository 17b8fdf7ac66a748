package etcdtest_test

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

func TestRealAuthRevisionRisesWithEachChange(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		root, ctx := newSigningCluster(t, version).root, within(t, timeout)
		read, write := auth.Permission{Key: "k", Access: auth.AccessRead}, auth.Permission{Key: "k", Access: auth.AccessWrite}
		for _, step := range []auth.Step{
			auth.AddRole{Role: "r"}, auth.GrantPermission{Role: "r", Permission: read}, auth.GrantPermission{Role: "r", Permission: write},
			auth.AddUser{User: "u"}, auth.SetPassword{User: "u"}, auth.GrantRole{User: "u", Role: "r"}, auth.RevokeRole{User: "u", Role: "r"},
			auth.GrantRole{User: "u", Role: "r"}, auth.RevokePermission{Role: "r", Permission: write}, auth.DeleteRole{Role: "r"},
			auth.DeleteUser{User: "u"},
		} {
			before, err := root.AuthStatus(ctx)
			must(t, err)
			switch step.(type) {
			case auth.AddUser: // a Connection sends no password without TLS
				must(t, root.AddUser(ctx, "u", etcd.NewSecret("first")))
			case auth.SetPassword:
				must(t, root.ChangePassword(ctx, "u", etcd.NewSecret("second")))
			default:
				must(t, etcdauth.Connection{}.TakeStep(ctx, root, step))
			}
			after, err := root.AuthStatus(ctx)
			must(t, err)
			if after.Revision <= before.Revision {
				t.Errorf("%#v goes unnoticed", step)
			}
		}
	})
}
