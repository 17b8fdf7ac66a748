package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// Auth holds etcd's bbolt buckets for users and roles, by bucket name. Their changes emit no watch events, so they come from snapshots.
type Auth map[string][]database.Entry

var authBuckets = []string{"auth", "authUsers", "authRoles"}

// ReadAuth reads the users and roles of a snapshot file.
func ReadAuth(file string) (a Auth, err error) {
	err = database.Read(file, func(db *database.Reader) error {
		a = authOf(db)
		return nil
	})
	return a, err
}

// AuthAfter returns the users and roles that result from applying segments to auth.
func (a Archive) AuthAfter(ctx context.Context, auth Auth, segments []Segment) (Auth, error) {
	withAuth := slices.DeleteFunc(slices.Clone(segments), func(s Segment) bool { return !s.HasAuth })
	for segment, err := range a.load(ctx, withAuth) {
		if err != nil {
			return nil, err
		}
		if segment.unusable != nil {
			return nil, segment.unusable
		}
		for _, sample := range segment.samples {
			if sample.auth.isNewerThan(auth) {
				auth = sample.auth
			}
		}
	}
	return auth, nil
}

func authOf(db *database.Reader) Auth {
	a := Auth{}
	for _, bucket := range authBuckets {
		a[bucket] = db.Entries(bucket)
	}
	return a
}

func (a Auth) setting(name string) []byte {
	for _, entry := range a["auth"] {
		if string(entry.Key) == name {
			return entry.Value
		}
	}
	return nil
}

// Revision counts the changes of users and roles.
func (a Auth) Revision() uint64 {
	if value := a.setting("authRevision"); len(value) == 8 {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

// IsEnabled reports whether clients must authenticate.
func (a Auth) IsEnabled() bool { return bytes.Equal(a.setting("authEnabled"), []byte{1}) }

// isNewerThan compares auth revisions. Enabling authentication is the only change that does not increment the revision.
func (a Auth) isNewerThan(other Auth) bool {
	if a.Revision() != other.Revision() {
		return a.Revision() > other.Revision()
	}
	return a.IsEnabled() && !other.IsEnabled()
}

// The fields of an entry of Auth in a segment.
const (
	entryBucket protowire.Number = iota + 1
	entryKey
	entryValue
)

func (a Auth) appendTo(record []byte) []byte {
	for _, bucket := range authBuckets {
		for _, e := range a[bucket] {
			entry := appendBytes(nil, entryBucket, []byte(bucket))
			entry = appendBytes(entry, entryKey, e.Key)
			record = appendBytes(record, partAuthEntry, appendBytes(entry, entryValue, e.Value))
		}
	}
	return record
}

func (a Auth) addEntry(data []byte) error {
	fields := map[protowire.Number][]byte{}
	m := message{rest: data}
	for m.scan() && m.field <= entryValue {
		fields[m.field] = bytes.Clone(m.text)
	}
	bucket := string(fields[entryBucket])
	if !slices.Contains(authBuckets, bucket) || len(fields[entryKey]) == 0 {
		return errors.New("an entry of users and roles has no valid bucket and key")
	}
	a[bucket] = append(a[bucket], database.Entry{Key: fields[entryKey], Value: fields[entryValue]})
	return m.err
}
