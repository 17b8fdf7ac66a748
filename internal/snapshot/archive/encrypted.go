package archive

import (
	"context"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

// isPlain reports whether an object is unencrypted. The suffix is reliable, because readers reject unencrypted data named *.age.
func isPlain(name string) bool { return name != "" && !strings.HasSuffix(name, encryption.Suffix) }

// PlainIn returns the unencrypted objects that a restore of p would use.
func (a Archive) PlainIn(p Plan) (plain encryption.PlainObjects) {
	add := func(name string, last int64) {
		switch {
		case strings.HasSuffix(name, encryption.Suffix):
			plain.Encrypted = max(plain.Encrypted, min(last, p.Revision))
		case isPlain(name) && !a.Reader.RefusesPlain:
			plain = plain.With(encryption.Plain(name))
		}
	}
	add(p.Base.Snapshot.Name, p.Base.Revision)
	for _, s := range p.Segments {
		add(s.Name, s.Last)
	}
	return plain
}

// CheckEncryption returns an error if the location requires encryption, but p depends on an unencrypted object.
func (a Archive) CheckEncryption(ctx context.Context, p Plan) error {
	if !a.Reader.RefusesPlain {
		return nil
	}
	if isPlain(p.Base.Snapshot.Name) {
		return targetErrorf(encryption.ErrPlain, "%s", p.Base.Snapshot.Name)
	}
	if slices.ContainsFunc(p.Segments, func(s Segment) bool { return isPlain(s.Name) }) {
		// Another archiver may have stored the same revisions encrypted. Only reading the segments shows that.
		return a.Check(ctx, p)
	}
	return nil
}
