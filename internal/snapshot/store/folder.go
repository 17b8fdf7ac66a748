package store

import (
	"context"
	"errors"
	"io"
	"iter"
	"net"
	"time"
)

// ErrExists: an object with this name exists, and was left unchanged. An earlier request whose response was lost may have stored it.
// Only Folder.Put returns it, and only after it has seen the object.
var ErrExists = errors.New("an object with this name exists")

// errPrecondition: the store has refused the condition of a request. That does not prove that the object exists, or has changed.
var errPrecondition = errors.New("a precondition has failed")

// Folder holds the objects under a prefix in a bucket. Names are relative to the prefix, and may contain slashes.
type Folder interface {
	// URI returns the folder for messages, without a slash at its end.
	URI() string
	// Put stores a small object atomically. It returns ErrExists if the name is taken, but some stores overwrite the object instead.
	Put(ctx context.Context, name string, data []byte) error
	// Get reads an object of any size, or returns ErrNotFound. If only Name is set, Get falls back to a hidden version.
	Get(ctx context.Context, o Object) (io.ReadCloser, error)
	// List returns each name once, unless Listing.EachVersion is set. Deep listings are in the order of the names.
	// It ends after the first error.
	List(ctx context.Context, l Listing) iter.Seq2[Object, error]
	// Delete deletes an object, or hides it in a bucket with versions. It succeeds if there is none.
	Delete(ctx context.Context, name string) error
}

// Object is an entry of a Folder.
type Object struct {
	Name     string
	Bytes    int64
	Modified time.Time
	// HiddenVersion is the ID of a noncurrent version: the object was deleted or overwritten, but versioning or Object Lock retains it.
	HiddenVersion string
	// Overwritten is set in a listing with Hidden if the name has further versions. Versions returns them.
	Overwritten bool
	// MayBeCold means that its storage class is a cold one in some stores. CheckWarm finds out.
	MayBeCold bool
}

// CheckWarm returns ErrCold if an object must be restored in the store before it can be read. The storage class alone does not tell: S3
// keeps it for a restored object, and other stores serve all classes at once.
func CheckWarm(ctx context.Context, in Folder, o Object) error {
	if !o.MayBeCold {
		return nil
	}
	body, err := in.Get(ctx, o)
	if err == nil {
		_ = body.Close()
	}
	if errors.Is(err, ErrCold) {
		return err
	}
	return nil // the download reports any other failure
}

// Listing selects objects of a Folder.
type Listing struct {
	Prefix string // of the names
	After  string // only names that sort after this one; some stores still send the others, so choose a narrow Prefix too
	// Shallow lists the folders after Prefix as names that end in a slash, instead of their objects.
	Shallow bool
	// Hidden also lists deleted objects that still have a version, if the store has versions and the credentials may list them.
	Hidden bool
	// EachVersion makes a listing with Hidden return all versions of a name, in any order, instead of the newest.
	EachVersion bool
	// NeedsHidden makes a listing with Hidden fail if the credentials may not list versions.
	NeedsHidden bool
	// PageSize limits the objects in each response of the store. 0 leaves that to the store.
	PageSize int
}

// Access is what a program needs besides the location to reach a store.
type Access struct {
	// Secret returns a value of the credentials Secret, or "". It is called again for later requests, to pick up rotations.
	Secret func(key string) string
	// InPod allows the use of the Pod's cloud identity.
	InPod bool
	// CAs are trusted instead of the system CAs (PEM).
	CAs []byte
	// Dial opens the connections to the store if it is set, for example through a forwarded port.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}
