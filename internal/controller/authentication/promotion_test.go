package authentication

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// promotedWorld has the users of a primary that has since changed a password, removed a user, added one, and granted a prefix.
func promotedWorld(t *testing.T) (w *world, present *v1alpha2.AuthSpec) {
	t.Helper()
	older, present := fullAuth(), fullAuth()
	secret := corev1.LocalObjectReference{Name: "other"}
	older.Users = append(older.Users, v1alpha2.AuthUser{Name: "gone", PasswordSecretRef: secret, Roles: []string{"probe"}})
	present.Users = append(present.Users, v1alpha2.AuthUser{Name: "added", PasswordSecretRef: secret, Roles: []string{"probe"}})
	granted := v1alpha2.AuthPermission{Prefix: new("new/"), Access: v1alpha2.AuthRead}
	present.Roles[0].Permissions = append(present.Roles[0].Permissions, granted)
	w = settledWorld(t)
	w.putSecret("other", "other-secret")
	w.putSecret("app", "present-secret")
	w.applyAuth(present)

	w.markRestored()
	c := w.cluster()
	c.Status.Auth, c.Status.AuthHistory, c.Status.Promotion = nil, nil, &v1alpha2.PromotionStatus{KeepsAccess: true}
	kubetest.Must(t, w.store.Status().Update(t.Context(), c))
	w.putSecret("app", "older-secret")
	w.writes.Log = nil
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = older })
	w.advance()
	return w, present
}

func TestAnOlderSpecChangesNothingAfterAPromotion(t *testing.T) {
	w, _ := promotedWorld(t)
	w.advance()
	w.expectReady(v1alpha2.ReasonAccessKept, "role probe has permissions that differ", "user app has a password that differs",
		"user gone is declared")
	if w.changedEtcd() {
		t.Errorf("etcd was changed: %v", w.writes.Log)
	}
	w.expectLogin("app", "present-secret", nil)
	w.expectLogin("app", "older-secret", etcd.ErrAuthFailed)
	w.expectLogin("gone", "other-secret", etcd.ErrAuthFailed)
	w.expectLogin("added", "other-secret", nil)
	w.mustNotLeak("present-secret", "older-secret")
}

func TestTheSpecCountsAgainOnceItChanges(t *testing.T) {
	w, present := promotedWorld(t)
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = present })
	w.advance()
	w.expectReady(v1alpha2.ReasonAccessKept, "kept: user app has a password that differs from its Secret;")
	w.putSecret("app", "present-secret")
	w.advance()
	w.expectReady(v1alpha2.ReasonAsDesired)
	if w.changedEtcd() {
		t.Errorf("etcd was changed for a spec that it had already: %v", w.writes.Log)
	}
	w.putSecret("app", "next-secret")
	w.applyAuth(fullAuth())
	w.expectLogin("app", "next-secret", nil)
	w.expectLogin("added", "other-secret", etcd.ErrAuthFailed)
}

func TestAHoldOutlastsTheLossOfSecrets(t *testing.T) {
	w, _ := promotedWorld(t)
	w.putSecret("app", "")
	w.advance()
	w.putSecret("app", "older-secret")
	w.advance()
	w.expectLogin("app", "present-secret", nil)
	w.mayBeDenied = true
	kubetest.Must(t, w.store.Delete(t.Context(), w.secret()))
	w.advance()
	w.expectReady(v1alpha2.ReasonAccessKept, "user app has a password that differs")
	w.expectLogin("app", "present-secret", nil)
}

func TestTheOlderSpecIsAppliedOnRequest(t *testing.T) {
	w, _ := promotedWorld(t)
	c := w.cluster()
	request := intent.OverwriteRequest(c, v1alpha2.OverwriteAll)
	for _, value := range []string{"all-another-uid", request} {
		w.expectReady(v1alpha2.ReasonAccessKept, v1alpha2.AnnotationOverwriteAccess+"="+request)
		c = w.cluster()
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationOverwriteAccess, value)
		kubetest.Must(t, w.store.Update(t.Context(), c))
		w.advance()
	}
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("app", "older-secret", nil)
	w.expectLogin("gone", "other-secret", nil)
}

// Running standby Pods read this text, so its form must stay.
func TestAStandbyGetsTheDeclaredAccess(t *testing.T) {
	w := restoredWorld(t)
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Standby = true })
	w.settle()
	got := string(resource.ParseRoot(w.secret()).Declared)
	for _, want := range []string{
		`"Root":"first-secret"`, `"Users":[{"Name":"app","Roles":["probe"],"Password":"apps-secret"`, `"ByCertificate":false`,
		`"Roles":[{"Name":"probe","Permissions":[{"Key":"etcd-operator/","RangeEnd":"etcd-operator0","Access":"read"}`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}
