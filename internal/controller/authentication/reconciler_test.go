package authentication

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// fullAuth returns a spec with every field set. User app may read the keys below the prefix of the operator's health probe.
func fullAuth() *v1alpha2.AuthSpec {
	return &v1alpha2.AuthSpec{
		Enabled:                  true,
		RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "root"},
		Users: []v1alpha2.AuthUser{
			{Name: "app", PasswordSecretRef: corev1.LocalObjectReference{Name: "app"}, Roles: []string{"probe"}},
		},
		Roles: []v1alpha2.AuthRole{{Name: "probe", Permissions: []v1alpha2.AuthPermission{
			{Prefix: new("etcd-operator/"), Access: v1alpha2.AuthRead}, {Key: new("x"), Access: v1alpha2.AuthReadWrite},
		}}},
	}
}

// settledWorld returns a cluster in which the operator has set up everything that fullAuth declares.
func settledWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, fullAuth())
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	return w
}

func TestAuthenticationIsEnabledAsDeclared(t *testing.T) {
	w := settledWorld(t)
	w.mustHaveAccess()
	status := w.cluster().Status
	if !status.AuthEnabled || !status.Auth.KeptOn || len(status.Auth.Users) != 1 || !slices.Equal(status.Auth.Roles, []string{"probe"}) {
		t.Errorf("status has authEnabled %t and auth %+v", status.AuthEnabled, status.Auth)
	}
	w.expectLogin("root", "first-secret", nil)
	kubetest.Must(t, w.dialAs("app", "apps-secret").Read(t.Context()))
	if err := w.dialAs("", "").Read(t.Context()); !errors.Is(err, etcd.ErrAuthRequired) {
		t.Errorf("a client without a login can read: %v", err)
	}
	w.mustNotLeak("first-secret", "apps-secret")
	w.calls.Store(0)
	if w.settle(); w.calls.Load() > 0 {
		t.Errorf("%d calls to etcd although nothing has changed", w.calls.Load())
	}
}

func TestAuthenticationWaitsForAllMembers(t *testing.T) {
	w := newWorld(t, fullAuth())
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.etcd.Process(clientURL("demo-c")).Stop()
	for range 40 {
		_, err := w.pass()
		kubetest.Must(t, err)
		w.clock.Step(progress.RepairDelay)
	}
	if w.cluster().Status.AuthEnabled {
		t.Fatal("authentication was enabled while a member was down")
	}
	w.expectReady(v1alpha2.ReasonAwaitingWholeCluster)
	w.start("demo-c")
	w.advance()
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.mustHaveAccess()
}

func TestPasswordsFollowTheirSecrets(t *testing.T) {
	w := settledWorld(t)
	w.putSecret("root", "second-secret")
	w.putSecret("app", "apps-second")
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("root", "first-secret", etcd.ErrAuthFailed)
	w.expectLogin("root", "second-secret", nil)
	w.expectLogin("app", "apps-secret", etcd.ErrAuthFailed)
	w.expectLogin("app", "apps-second", nil)
	w.mustHaveAccess()
}

func TestAPasswordIsGeneratedOnceAndOnlyOnRequest(t *testing.T) {
	w := settledWorld(t)
	change := func(edit func(*corev1.Secret)) string {
		secret, err := w.readSecret(t.Context(), demo.Namespace, "app")
		kubetest.Must(t, err)
		edit(secret)
		kubetest.Must(t, w.store.Update(t.Context(), secret))
		w.settle()
		kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKeyFromObject(secret), secret))
		return string(secret.Data["password"])
	}
	if got := change(func(s *corev1.Secret) { s.Data = nil }); got != "" {
		t.Fatal("a Secret that did not ask got a password")
	}
	generated := change(func(s *corev1.Secret) { s.Annotations = map[string]string{v1alpha2.AnnotationGeneratePassword: "true"} })
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("app", generated, nil)
	if later := change(func(s *corev1.Secret) { s.Labels = map[string]string{"a": "b"} }); len(generated) < 20 || later != generated {
		t.Errorf("the password %q became %q", generated, later)
	}
}

// "echo password | base64" adds a line break, and editors on Windows add a byte order mark.
func TestInvisibleCharactersStayInAPasswordAndAreReportedUntilRemoved(t *testing.T) {
	w := settledWorld(t)
	doctorReports := func() bool {
		findings := doctor.Examine(&doctor.Subject{Cluster: w.cluster()})
		return slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Check == "InvisibleInPassword" })
	}
	for password, want := range map[string]string{
		"second\n": "ends with a line break", "second\r": "ends with a line break", "\ufeffsecond": "begins with a byte order mark",
	} {
		w.putSecret("app", password)
		w.settle()
		w.expectReady(v1alpha2.ReasonAsDesired, "the password in Secret app "+want)
		w.expectLogin("app", password, nil)
		if !doctorReports() {
			t.Errorf("doctor does not report %q", password)
		}
	}
	w.putSecret("app", "second")
	w.settle()
	w.expectLogin("app", "second", nil)
	if doctorReports() {
		t.Error("the finding stays after its advice was followed")
	}
}

func TestLineBreakIsNamedIfItMakesASecretUnusable(t *testing.T) {
	w := settledWorld(t)
	w.putSecret("app", strings.Repeat("x", etcd.MaxPasswordLength)+"\n")
	root, err := w.readSecret(t.Context(), demo.Namespace, "root")
	kubetest.Must(t, err)
	root.Data["username"] = []byte("root\n")
	kubetest.Must(t, w.store.Update(t.Context(), root))
	w.settle()
	w.expectReady(v1alpha2.ReasonCredentialsMissing, "username; that value ends with a line break", "Secret app ends with a line break")
}

func TestPasswordInAnotherEncodingIsNamedAndReplacesNothing(t *testing.T) {
	w := settledWorld(t)
	w.putSecret("app", "second")
	w.settle()
	for _, password := range []string{"\xff\xfea\x00", "caf\xe9"} {
		w.putSecret("app", password)
		w.settle()
		w.expectReady(v1alpha2.ReasonCredentialsMissing, "Secret app", "must be valid UTF-8")
		w.expectLogin("app", "second", nil)
	}
}

// TestNoFailedWriteLocksOutTheOperator enables authentication, changes root's password, and disables it again. It repeats that twice for
// each write to the API server or etcd: the write fails once before and once after it takes effect.
func TestNoFailedWriteLocksOutTheOperator(t *testing.T) {
	scenario := func(w *world) {
		w.putSecret("root", "first-secret")
		w.putSecret("app", "apps-secret")
		w.settle()
		w.putSecret("root", "second-secret")
		w.settle()
		w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Users, s.Auth.Roles = nil, nil })
		w.putSecret("root", "third-secret")
		w.settle()
		w.mustHaveAccess()
		w.expectLogin("root", "third-secret", nil)
		w.expectLogin("app", "apps-secret", etcd.ErrAuthFailed)
		w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = nil })
		w.settle()
		w.mustHaveAccess()
		if c := w.cluster(); c.Status.AuthEnabled || c.Status.Auth != nil || w.secret() != nil {
			w.t.Errorf("left after authentication was removed: %+v", c.Status.Auth)
		}
	}
	first := newWorld(t, fullAuth())
	scenario(first)
	for n := range first.writes.Log {
		for _, afterWrite := range []bool{false, true} {
			w := newWorld(t, fullAuth())
			w.writes.FailAt, w.writes.TakesEffect = n+1, afterWrite
			scenario(w)
		}
	}
	t.Logf("%d writes", len(first.writes.Log))
}

// putSecret with an empty password deletes the Secret. The invalid Secret has a password that is too long.
func TestMissingOrInvalidSecretsChangeNoPassword(t *testing.T) {
	w := settledWorld(t)
	w.putSecret("root", "")
	w.putSecret("app", "")
	w.settle()
	w.expectReady(v1alpha2.ReasonCredentialsMissing, "Secret root (auth.rootCredentialsSecretRef) does not exist", "Secret app")
	w.mustHaveAccess()
	w.expectLogin("root", "first-secret", nil)
	w.expectLogin("app", "apps-secret", nil)
	w.putSecret("root", strings.Repeat("long", 20))
	w.settle()
	w.expectReady(v1alpha2.ReasonCredentialsMissing, "has a password of 80 bytes")
	w.putSecret("root", "back-again")
	w.putSecret("app", "apps-secret")
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("root", "back-again", nil)
}

// The operator keeps a copy of root's password in a Secret of its own, demo-operator-root, which w.secret returns.
func TestTheOperatorsSecretIsCreatedAgain(t *testing.T) {
	w := settledWorld(t)
	w.mayBeDenied = true
	kubetest.Must(t, w.store.Delete(t.Context(), w.secret()))
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.mustHaveAccess()
	w.expectLogin("app", "apps-secret", nil)
	if users := w.cluster().Status.Auth.Users; len(users) != 1 {
		t.Errorf("status.auth.users no longer lists exactly the user app, which the operator created: %v", users)
	}
}

// Authentication is enabled by hand, with the root password "theirs". The Secret of the spec is first missing, then wrong, then right.
// After each reconcile, settle checks that no member counts as lost. In the end, the spec enables authentication too and sets a new
// password.
func TestWrongPasswordIsReportedAndNoMemberCountsAsLost(t *testing.T) {
	w := newWorld(t, &v1alpha2.AuthSpec{RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "root"}})
	w.mayBeDenied = true
	w.enableAuth("theirs")
	w.settle()
	w.expectReady(v1alpha2.ReasonAuthRequired, "Secret root", "does not exist")
	w.putSecret("root", "wrong-secret")
	w.settle()
	w.expectReady(v1alpha2.ReasonRootRefused)
	if seen := w.observe(); seen.IsWhole() || !seen.Members[0].AccessDenied() {
		t.Errorf("members are %+v", seen.Members)
	}
	w.putSecret("root", "theirs")
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired, "not enabled by this operator")
	w.mustHaveAccess()

	w.mayBeDenied = false
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Enabled = true })
	w.putSecret("root", "ours-now")
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("root", "ours-now", nil)
	w.mustHaveAccess()
	w.mustNotLeak("theirs", "wrong-secret", "ours-now")
}

// A user app that was created by hand is a conflict until it is deleted. The operator then creates its own, undoes manual changes of that
// user and its role, and deletes the user when it leaves the spec. The user "other" is not in the spec, and stays.
func TestOperatorChangesOnlyUsersAndRolesThatItCreated(t *testing.T) {
	w := newWorld(t, fullAuth())
	kubetest.Must(t, w.dialAs("", "").AddUser(t.Context(), "app", etcd.NewSecret("theirs")))
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.settle()
	w.expectReady(v1alpha2.ReasonAuthConflict, "user app", "authentication stays off")
	if err := w.dialAs("", "").Read(t.Context()); err != nil {
		t.Errorf("the application is locked out, because its user has another password: %v", err)
	}
	root := w.dialAs("root", "first-secret")
	kubetest.Must(t, root.DeleteUser(t.Context(), "app"))
	w.advance()
	w.expectReady(v1alpha2.ReasonAsDesired)

	kubetest.Must(t, root.AddUser(t.Context(), "other", etcd.NewSecret("theirs")))
	kubetest.Must(t, root.RevokeRole(t.Context(), "app", "probe"))
	kubetest.Must(t, root.GrantPermission(t.Context(), "probe", etcd.Permission{Key: "more", Access: etcd.Read}))
	kubetest.Must(t, root.RevokePermission(t.Context(), "probe", etcd.Permission{Key: "x"}))
	w.advance()
	w.expectReady(v1alpha2.ReasonAsDesired)
	kubetest.Must(t, w.dialAs("app", "apps-secret").Read(t.Context()))
	role, err := root.Role(t.Context(), "probe")
	kubetest.Must(t, err)
	want := []etcd.Permission{etcd.Prefix("etcd-operator/", etcd.Read), {Key: "x", Access: etcd.ReadWrite}}
	if !slices.Equal(role.Permissions, want) {
		t.Errorf("role probe has %v", role.Permissions)
	}
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Users, s.Auth.Roles = nil, nil })
	w.settle()
	w.expectLogin("other", "theirs", nil)
	w.expectLogin("app", "apps-secret", etcd.ErrAuthFailed)
}

func TestForeignSecretWithTheNameOfTheOperatorsSecretIsNotChanged(t *testing.T) {
	w := newWorld(t, fullAuth())
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.putSecret("demo-operator-root", "theirs")
	w.settle()
	w.expectReady(v1alpha2.ReasonNameTaken, "demo-operator-root")
	if string(w.secret().Data["password"]) != "theirs" || w.cluster().Status.AuthEnabled {
		t.Error("the operator has changed the Secret")
	}
}

// A backup tool has restored the operator's Secret of an earlier cluster with the same name: it has another cluster UID and no owner.
func TestSecretFromABackupIsReplaced(t *testing.T) {
	w := newWorld(t, fullAuth())
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.putSecret("demo-operator-root", "former")
	left := w.secret()
	left.Labels = identity.Labels("demo", "u0", "authentication")
	kubetest.Must(t, w.store.Update(t.Context(), left))
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired)
	if now := w.secret(); string(now.Data["password"]) != "first-secret" || !identity.ControlledBy(now, w.cluster().UID) {
		t.Errorf("the Secret is %v", now)
	}
}

func TestClustersWithNothingToManageAreIdle(t *testing.T) {
	for name, change := range map[string]func(*v1alpha2.EtcdCluster){
		"a paused cluster":                func(c *v1alpha2.EtcdCluster) { c.Spec.Replicas = new(int32(0)) },
		"a cluster that has not formed":   func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "" },
		"a cluster without spec.auth":     func(c *v1alpha2.EtcdCluster) { c.Spec.Auth = nil },
		"a cluster that is being deleted": func(c *v1alpha2.EtcdCluster) { c.DeletionTimestamp = &metav1.Time{Time: noon} },
	} {
		c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Auth: fullAuth()}, Status: v1alpha2.EtcdClusterStatus{ClusterID: "c1"}}
		if isIdle(c) {
			t.Fatal("the cluster is idle before the change")
		}
		if change(c); !isIdle(c) {
			t.Errorf("%s is not idle", name)
		}
	}
}
