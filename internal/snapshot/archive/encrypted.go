package archive

import (
	"context"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

// isPlain can go by the name, because no reader accepts plain data under the name of encrypted data.
func isPlain(name string) bool { return name != "" && !strings.HasSuffix(name, encryption.Suffix) }

// PlainIn returns the objects of a plan that the reader uses although they are not encrypted.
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

// CheckEncryption returns an error if a plan needs plain objects that the reader refuses. It reads segments only if one is plain.
func (a Archive) CheckEncryption(ctx context.Context, p Plan) error {
	switch {
	case !a.Reader.RefusesPlain:
	case isPlain(p.Base.Snapshot.Name):
		return refusal(encryption.ErrPlain, "%s", p.Base.Snapshot.Name)
	case slices.ContainsFunc(p.Segments, func(s Segment) bool { return isPlain(s.Name) }):
		return a.Check(ctx, p) // another archiver may have stored the same revisions
	}
	return nil
}
