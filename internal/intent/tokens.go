package intent

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// TokenKeyName returns the name of the Secret with the desired JWT signing key. It is empty if c uses simple tokens.
func TokenKeyName(c *v1alpha2.EtcdCluster) string {
	if tokens := MemberTokens(c, identity.ClusterTokenOf(c)); tokens != nil {
		return tokens.KeySecretName
	}
	return ""
}

// IsTokenKeyName reports whether a name has the form of TokenKeyName.
func IsTokenKeyName(c *v1alpha2.EtcdCluster, name string) bool {
	suffix, ours := strings.CutPrefix(name, c.Name)
	return ours && tokenKeySuffix.MatchString(suffix)
}

var tokenKeySuffix = regexp.MustCompile(`^-token-key-\d+-[0-9a-f]{10}$`)

// MemberTokens returns the JWT settings for members with this initial cluster token. Each recovery has a new cluster token, and so a new
// key: a restore rewinds etcd's auth revision, which would make revoked JWTs valid again.
func MemberTokens(c *v1alpha2.EtcdCluster, clusterToken string) *v1alpha2.MemberSignedTokens {
	if c.Spec.Auth == nil || c.Spec.Auth.SignedTokens == nil {
		return nil
	}
	desired := *c.Spec.Auth.SignedTokens.DeepCopy()
	name := fmt.Sprintf("%s-token-key-%d-%s", c.Name, desired.KeyVersion, identity.Digest(string(c.UID)+clusterToken, 10))
	return &v1alpha2.MemberSignedTokens{SignedTokens: desired, KeySecretName: name}
}

func templateTokens(tokens *v1alpha2.MemberSignedTokens) *v1alpha2.SignedTokens {
	if tokens == nil {
		return nil
	}
	return &tokens.SignedTokens
}

func setTokens(spec *v1alpha2.EtcdClusterSpec, tokens *v1alpha2.SignedTokens) {
	switch {
	case spec.Auth != nil:
		spec.Auth.SignedTokens = tokens
	case tokens != nil:
		spec.Auth = &v1alpha2.AuthSpec{SignedTokens: tokens}
	}
}
