package etcdauth

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Passwords are the passwords that the operator has, by their fingerprints.
type Passwords map[string]etcd.Secret

// Fingerprint returns an HMAC of a password. It reveals nothing to readers that lack the key, so it may be stored outside a Secret, such as
// in a status. If the key is replaced, no fingerprint matches any more, and the operator sets all passwords again.
func Fingerprint(key []byte, password etcd.Secret) string {
	if password.Reveal() == "" {
		return ""
	}
	hash := hmac.New(sha256.New, key)
	_, _ = hash.Write([]byte(password.Reveal()))
	return hex.EncodeToString(hash.Sum(nil)[:16])
}

// KeyID identifies an HMAC key. It is the fingerprint of a text that is too long for an etcd password, so it matches no real password.
func KeyID(key []byte) string {
	return Fingerprint(key, etcd.NewSecret(strings.Repeat("-", etcd.MaxPasswordLength+1)))[:8]
}

// Add stores a password and returns its fingerprint.
func (p Passwords) Add(key []byte, password etcd.Secret) string {
	fingerprint := Fingerprint(key, password)
	if fingerprint != "" {
		p[fingerprint] = password
	}
	return fingerprint
}

// AddUndisclosed derives and stores a password for a user that authenticates with a certificate, and returns its fingerprint, or "" without
// a key. Only the holder of the key can compute the password. A user that etcd creates without any password could never get one later.
func (p Passwords) AddUndisclosed(key []byte, user string) string {
	if len(key) == 0 {
		return ""
	}
	hash := hmac.New(sha512.New512_256, key) // not the hash of Fingerprint, whose results are public
	_, _ = hash.Write([]byte(user))
	return p.Add(key, etcd.NewSecret(hex.EncodeToString(hash.Sum(nil))))
}
