package remote

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func TestCredentialsComeFromTheKeyThatTheSpecNames(t *testing.T) {
	ref := corev1.LocalObjectReference{Name: "all"}
	auth := &v1alpha2.AuthSpec{RootCredentialsSecretRef: &ref, RootPasswordKey: "r", Users: []v1alpha2.AuthUser{
		{Name: "app", PasswordSecretRef: ref, PasswordKey: "a"},
	}}
	for username, want := range map[string]string{"": "app/a", "root": "root/r", "jane": "jane/"} {
		if name, key := declaredUser(auth, "all", username); name+"/"+key != want {
			t.Errorf("username %q: got %s/%s, want %s", username, name, key, want)
		}
	}
}

func TestAUserIsNotRejectedForLackOfAQuorum(t *testing.T) {
	for answer, rejected := range map[error]bool{etcd.ErrAuthFailed: true, etcd.ErrLoginUnanswered: false} {
		s := &observe.State{Members: []*observe.Member{{Probe: observe.ProbeResult{Err: answer}}}}
		if err := new(Observer).checkUser(userDialer{name: "jane"}, &Observation{State: s}); (err != nil) != rejected {
			t.Errorf("%v: got %v", answer, err)
		}
	}
}
