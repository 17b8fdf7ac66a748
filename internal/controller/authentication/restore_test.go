package authentication

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// restoredWorld returns a cluster whose members have started from a snapshot that was taken with authentication on. The operator has
// recorded neither the cluster ID nor any users or passwords yet.
func restoredWorld(t *testing.T) *world {
	t.Helper()
	w := settledWorld(t)
	c := w.cluster()
	formed := c.Status.ClusterID
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{}}
	kubetest.Must(t, w.store.Update(t.Context(), c))
	c.Status = v1alpha2.EtcdClusterStatus{InitialMembers: initialMembers, TLS: c.Status.TLS}
	kubetest.Must(t, w.store.Status().Update(t.Context(), c))
	kubetest.Must(t, w.store.Delete(t.Context(), w.secret()))
	var members v1alpha2.EtcdMemberList
	kubetest.Must(t, w.store.List(t.Context(), &members))
	for _, m := range members.Items {
		m.Spec.Bootstrap = true
		kubetest.Must(t, w.store.Update(t.Context(), &m))
		m.Status = v1alpha2.EtcdMemberStatus{Grant: &v1alpha2.StartGrant{State: v1alpha2.GrantUsed, VolumeUID: "volume-of-" + m.Name}}
		kubetest.Must(t, w.store.Status().Update(t.Context(), &m))
	}
	w.mayBeDenied, w.writes.Log = true, nil
	if seen := w.observe(); seen.ClusterID != 0 || seen.ObservedID != 0 || !seen.IsAccessDenied() {
		t.Fatalf("wrong state before the test: %+v, formed as %s", seen, formed)
	}
	return w
}

func (w *world) changedEtcd() bool {
	return slices.ContainsFunc(w.writes.Log, func(what string) bool { return strings.HasPrefix(what, "etcd ") })
}

// TestOperatorLogsInToARestoredClusterBeforeItHasFormed checks that the login does not wait for status.clusterID. The ID is recorded only
// after a member has answered, and the members answer only after a login.
func TestOperatorLogsInToARestoredClusterBeforeItHasFormed(t *testing.T) {
	w := restoredWorld(t)
	w.putSecret("root", "another-secret")
	w.settle()
	w.expectReady(v1alpha2.ReasonRootRefused, "put root's current password into the Secret")
	w.putSecret("root", "first-secret")
	w.settle()
	if seen := w.observe(); seen.ObservedID == 0 || seen.IsAccessDenied() {
		t.Fatalf("no member answers the operator: %+v", seen)
	}
	if w.changedEtcd() {
		t.Errorf("etcd was changed before the cluster had formed: %v", w.writes.Log)
	}
	w.mustNotLeak("first-secret", "another-secret", "apps-secret")
}

// The snapshot has a user that etcd accepts only with a certificate, although the spec declares a password. While authentication is on, the
// operator reports that until the user is deleted. While it is off, the user gets the declared password without manual help.
func TestRestoredUserWithoutAPasswordIsReportedOrRepaired(t *testing.T) {
	for _, authEnabled := range []bool{true, false} {
		w := newWorld(t, &v1alpha2.AuthSpec{})
		w.markRestored()
		kubetest.Must(t, w.etcd.Process(clientURL("demo-a")).AddUserWithoutPassword("app"))
		w.putSecret("root", "first-secret")
		w.putSecret("app", "apps-secret")
		w.mayBeDenied = authEnabled
		if authEnabled {
			w.enableAuth("first-secret")
		}
		w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = fullAuth() })
		w.advance()
		if authEnabled {
			w.expectReady(v1alpha2.ReasonAuthConflict, "user app was created without a password", "delete the user in etcd")
			kubetest.Must(t, w.dialAs("root", "first-secret").DeleteUser(t.Context(), "app"))
			w.advance()
		}
		w.expectReady(v1alpha2.ReasonAsDesired)
		w.expectLogin("app", "apps-secret", nil)
	}
}

// A cluster is unformed until status.clusterID is recorded. Each half of the test removes one of the two conditions.
func TestUnformedClusterGetsNoWritesUnlessItIsRestoredAndRequiresALogin(t *testing.T) {
	w := restoredWorld(t)
	c := w.cluster()
	c.Spec.Bootstrap = nil
	kubetest.Must(t, w.store.Update(t.Context(), c))
	if w.settle(); len(w.writes.Log) > 0 {
		t.Errorf("the cluster does not come from a snapshot, but the operator wrote %v", w.writes.Log)
	}
	w = restoredWorld(t)
	w.putSecret(identity.OperatorRootName(demo.Name), "") // delete the operator's Secret
	kubetest.Must(t, w.dialAs("root", "first-secret").DisableAuth(t.Context()))
	w.writes.Log = nil
	if w.settle(); len(w.writes.Log) > 0 {
		t.Errorf("no login is required, but the operator wrote %v", w.writes.Log)
	}
}

// A restored cluster keeps a record without spec.auth. That must not pass for the end of the work while the condition is still there.
func TestNothingIsLeftOfTheAuthenticationOfARestoredCluster(t *testing.T) {
	w := newWorld(t, &v1alpha2.AuthSpec{})
	w.markRestored()
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	w.applyAuth(fullAuth())
	w.applyAuth(nil)
	if left := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionAuthReady); left != nil {
		t.Errorf("the condition is left: %+v", left)
	}
}
