package migrate

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// A Secret with the default name exists, but its username is not root. The operator would refuse it after the migration.
func TestRootSecretOfAnotherUserIsRefusedBeforeTheMigration(t *testing.T) {
	w := newAuthWorld(t)
	secret := &corev1.Secret{}
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "etcd-root-credentials"}, secret))
	secret.Data["username"] = []byte("admin")
	kubetest.Must(t, w.Update(t.Context(), secret))
	c := &command{api: apiClient{w.Client, w.etcd}}
	_, reasons, err := c.inspect(t.Context(), shop)
	kubetest.Must(t, err)
	if got := strings.Join(reasons, "\n"); !strings.Contains(got, "etcd-root-credentials") {
		t.Errorf("got %q", got)
	}
}

// The migration turns authentication off for a moment to give root a password. It is interrupted after each write in turn, and undone.
func TestAuthenticationIsOnAfterUndo(t *testing.T) {
	for writes := 1; ; writes++ {
		w := newAuthWorld(t)
		w.writesLeft = writes
		complete := w.plan().run(t.Context()) == nil
		w.writesLeft = -1
		kubetest.Must(t, w.plan().undo(t.Context()))
		if u := w.etcd.users; !u.enabled {
			t.Fatalf("after %d writes and --undo, authentication is still off, and the users are %v", writes, u.passwords)
		}
		if complete {
			return
		}
	}
}

// After the migration, a user turns authentication off with spec.auth.enabled. --undo deletes the EtcdCluster, and is interrupted
// after each of its writes in turn. The annotation annotationRootDone on the Secret of the migration records that root has its
// password. A stored Secret may lack it, so the test runs with and without it.
func TestAuthenticationThatWasTurnedOffStaysOffAfterAnInterruptedUndo(t *testing.T) {
	for _, isRecorded := range []bool{true, false} {
		for writes := 0; ; writes++ {
			w := newAuthWorld(t)
			kubetest.Must(t, w.plan().run(t.Context()))
			w.etcd.users.enabled = false
			if !isRecorded {
				secret := &corev1.Secret{}
				kubetest.Must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "etcd-migration"}, secret))
				delete(secret.Annotations, annotationRootDone)
				kubetest.Must(t, w.Update(t.Context(), secret))
			}
			w.writesLeft = writes
			complete := w.plan().undo(t.Context()) == nil
			w.writesLeft = -1
			if complete {
				break
			}
			kubetest.Must(t, w.plan().undo(t.Context()))
			if w.etcd.users.enabled {
				t.Fatalf("after %d writes and a second --undo, authentication is on again (recorded: %t)", writes, isRecorded)
			}
		}
	}
}

// The Secret has no password. etcd.Client would notice that only after authentication was turned off and root was deleted.
func TestAuthenticationStaysOnIfThePasswordIsUnusable(t *testing.T) {
	w := newAuthWorld(t)
	secret := &corev1.Secret{}
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "etcd-root-credentials"}, secret))
	delete(secret.Data, "password")
	kubetest.Must(t, w.Update(t.Context(), secret))
	if err := w.plan().run(t.Context()); err == nil {
		t.Error("the missing password is not reported")
	}
	if u := w.etcd.users; !u.enabled {
		t.Errorf("authentication is off, and the users are %v", u.passwords)
	}
}

// If no member says whether authentication is on, the migration is refused. If it assumed "off", root would get no
// password, and the operator could not log in.
func TestMigrationIsRefusedIfNoMemberSaysWhetherAuthenticationIsOn(t *testing.T) {
	for silent := range 4 {
		w := newAuthWorld(t)
		w.etcd.users.silent = silent
		s, reasons, err := (&command{api: apiClient{w.Client, w.etcd}}).inspect(t.Context(), shop)
		kubetest.Must(t, err)
		isRefused := strings.Contains(strings.Join(reasons, "\n"), "whether authentication is on")
		if isRefused != (silent == 3) || !isRefused && !s.Authentication {
			t.Errorf("AuthStatus fails for %d of 3 members: authentication is %t, and the reasons are %q", silent, s.Authentication, reasons)
		}
	}
}
