package etcd

import (
	"crypto/tls"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// Target is a member to connect to, with the credentials to use. Printing it shows neither the password nor a key.
type Target struct {
	Endpoint string // URL of the client port
	Address  string // host and port to connect to instead of those of Endpoint, whose name TLS still verifies
	Pod      Pod    // to connect to instead of the host of Endpoint
	TLS      *tls.Config
	Username string // empty: no user, or the one that the client certificate names
	Password Secret
	// LoginAt are voters, with Endpoint and Pod. A learner issues no tokens, but it accepts the tokens that a voter has issued
	// since the learner joined.
	LoginAt []Target
	// Group is shared by targets whose endpoints come from untrusted input. A Pool keeps only the latest connections of a group.
	Group string
	// MinPingInterval is the shortest interval at which the member allows pings. Zero means etcd's default, 5 s.
	MinPingInterval time.Duration
	// Limits decide how many keys are read at once.
	Limits paging.Limits
}

// Pod names the Pod of a member.
type Pod struct{ Namespace, Name string }

// HasCertificate reports whether the client has a certificate to present.
func (t Target) HasCertificate() bool {
	return t.TLS != nil && (len(t.TLS.Certificates) > 0 || t.TLS.GetClientCertificate != nil)
}

// String implements fmt.Stringer.
func (t Target) String() string {
	text := t.Endpoint
	if t.TLS != nil {
		text += " over TLS"
	}
	if t.Username != "" {
		text += " as " + t.Username
	}
	return text
}

// GoString implements fmt.GoStringer.
func (t Target) GoString() string { return t.String() }

// Secret is text that never appears in logs, errors or encoded data.
type Secret struct {
	text *string // a pointer, because fmt prints unexported fields but does not follow pointers in them
}

// NewSecret returns a Secret with the given text.
func NewSecret(text string) Secret { return Secret{&text} }

// Reveal returns the text, to send or hash it.
func (s Secret) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// Format implements fmt.Formatter. For every verb it prints *** instead of the text.
func (s Secret) Format(f fmt.State, _ rune) {
	if s.Reveal() != "" {
		_, _ = f.Write([]byte("***"))
	}
}
