package task

import (
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// Reader describes what a restore can read, given its decryption keys and etcd version. Status, retention and restores all use it to
// decide which stored objects are usable. The zero value can read everything.
type Reader struct {
	// Keys are the names of the available private keys. They are ignored unless KnowsKeys is set.
	Keys      []string `json:"keys,omitempty"`
	KnowsKeys bool     `json:"knowsKeys,omitempty"`
	// RefusesPlain means that the location has requireEncryption.
	RefusesPlain bool `json:"refusesPlain,omitempty"`
	// Version is the etcd version that will run on the data, or empty.
	Version string `json:"version,omitempty"`
	// Avoid names stored snapshots that are damaged, may have wrong values, or are being deleted.
	Avoid []string `json:"avoid,omitempty"`
}

// CanDecrypt reports whether the reader can use data encrypted for key. An empty key means unencrypted data.
func (r Reader) CanDecrypt(key string) bool {
	if key == "" {
		return !r.RefusesPlain
	}
	return !r.KnowsKeys || slices.Contains(r.Keys, key)
}

// SupportsVersion reports whether the reader's etcd can start from a snapshot of a version. An unknown version passes.
func (r Reader) SupportsVersion(etcdVersion string) bool {
	own, knowsOwn := etcdversion.ParseReported(r.Version)
	other, knowsOther := etcdversion.ParseReported(etcdVersion)
	return !knowsOwn || !knowsOther || !own.LessMinor(other)
}

// Obstacle returns why the reader cannot use a snapshot, or "".
func (r Reader) Obstacle(a v1alpha2.SnapshotArtifact) string {
	switch {
	case a.EncryptedFor == "" && r.RefusesPlain:
		return "requireEncryption refuses the data that is not encrypted"
	case !r.CanDecrypt(a.EncryptedFor):
		return "the private key of " + a.EncryptedFor + " is missing"
	case !r.SupportsVersion(a.EtcdVersion):
		return "etcd " + r.Version + " cannot read a snapshot of etcd " + a.EtcdVersion
	}
	return ""
}
