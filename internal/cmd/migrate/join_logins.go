package migrate

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Lifetimes of signed tokens: the default of etcd, and the limits of auth.signedTokens.
const defaultLifetime, leastLifetime, mostLifetime = 5 * time.Minute, 10 * time.Second, 87600 * time.Hour

// signedTokens returns the counterpart of the flag --auth-token, or nil if that does not ask for JWT.
func (s *settings) signedTokens() *v1alpha2.SignedTokens {
	parts := strings.Split(s.flags["auth-token"], ",")
	if parts[0] != "jwt" {
		return nil
	}
	lifetime := defaultLifetime
	for _, part := range parts {
		text, isLifetime := strings.CutPrefix(part, "ttl=")
		if ttl, err := time.ParseDuration(text); isLifetime && err == nil {
			lifetime = min(max(ttl.Round(time.Second), leastLifetime), mostLifetime)
		}
	}
	return &v1alpha2.SignedTokens{Lifetime: &metav1.Duration{Duration: lifetime}}
}

// keepSignedTokens lets logins outlast restarts, if they did so with the old members.
func (j *joining) keepSignedTokens(spec *v1alpha2.EtcdClusterSpec) {
	if auth := spec.Auth; auth != nil && auth.Enabled && auth.SignedTokens == nil {
		auth.SignedTokens = j.old.first().signedTokens()
	}
}

// noteLogins says what clients with a password notice. Where root has only a certificate, the others are taken to have one too.
func (j *joining) noteLogins() {
	const byThemselves = "etcd's Go client and etcdctl do so by themselves. Others, such as APISIX, get \"invalid auth token\" until they do"
	switch auth := j.cluster.Spec.Auth; {
	case auth == nil, auth.RootCredentialsSecretRef == nil:
	case auth.SignedTokens != nil:
		j.note("clients with a password have to log in again during --finish, because the new members sign tokens with another key. %s",
			byThemselves)
	default:
		j.note("clients with a password have to log in again when they reach a new member. %s", byThemselves)
	}
}

// withoutTokenFlag removes --auth-token from the settings that the new members lack: they have both kinds of tokens.
func withoutTokenFlag(lost []string) []string {
	return slices.DeleteFunc(lost, func(flag string) bool { return flag == "--auth-token" })
}
