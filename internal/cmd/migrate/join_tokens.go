package migrate

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// JWT lifetimes: etcd's default, and the limits of auth.signedTokens.
const (
	defaultLifetime = 5 * time.Minute
	minLifetime     = 10 * time.Second
	maxLifetime     = 87600 * time.Hour
)

// signedTokens translates the flag --auth-token to auth.signedTokens. It returns nil unless the flag selects JWT.
func (s *settings) signedTokens() *v1alpha2.SignedTokens {
	parts := strings.Split(s.flags["auth-token"], ",")
	if parts[0] != "jwt" {
		return nil
	}
	lifetime := defaultLifetime
	for _, part := range parts {
		text, isLifetime := strings.CutPrefix(part, "ttl=")
		if ttl, err := time.ParseDuration(text); isLifetime && err == nil {
			lifetime = min(max(ttl.Round(time.Second), minLifetime), maxLifetime)
		}
	}
	return &v1alpha2.SignedTokens{Lifetime: &metav1.Duration{Duration: lifetime}}
}

// keepSignedTokens enables JWT if the old members use it, so that tokens still survive member restarts.
func (j *joiner) keepSignedTokens(spec *v1alpha2.EtcdClusterSpec) {
	if auth := spec.Auth; auth != nil && auth.Enabled && auth.SignedTokens == nil {
		auth.SignedTokens = j.old.first().signedTokens()
	}
}

// noteReauthentication warns that clients with a password must re-authenticate. There is no warning if root has no password:
// all clients are then assumed to use certificates.
func (j *joiner) noteReauthentication() {
	const whichClients = "etcd's Go client and etcdctl do so automatically. Others, such as APISIX, get \"invalid auth token\" until they do"
	switch auth := j.cluster.Spec.Auth; {
	case auth == nil, auth.RootCredentialsSecretRef == nil:
	case auth.SignedTokens != nil:
		j.note("clients with a password must re-authenticate during --finish, because the new members sign tokens with another key. %s",
			whichClients)
	default:
		j.note("clients with a password must re-authenticate when they reach a new member. %s", whichClients)
	}
}

// withoutTokenFlag removes --auth-token from the flags that are not carried over: new members support both simple tokens and JWT.
func withoutTokenFlag(lost []string) []string {
	return slices.DeleteFunc(lost, func(flag string) bool { return flag == "--auth-token" })
}
