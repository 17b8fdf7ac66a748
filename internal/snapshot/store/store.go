// Package store stores snapshots in a bucket of S3, Azure or Google Cloud, or on a volume. Stored data carries the UID of its EtcdSnapshot,
// and is never overwritten or deleted for another one. A Folder holds the many small objects of an archive.
package store

import (
	"context"
	"errors"
	"io"
	"os"
	"time"
)

// The errors of stores. Compare them with errors.Is.
var (
	// ErrForeign: the name is taken by data of another owner.
	ErrForeign = errors.New("an object or file with this name exists, but does not belong to this EtcdSnapshot")
	// ErrNotFound: nothing is stored under this name.
	ErrNotFound = errors.New("nothing is stored there")
	// ErrNoBucket: the bucket does not exist.
	ErrNoBucket = errors.New("the bucket does not exist")
	// ErrDenied: the credentials are rejected, or lack a permission.
	ErrDenied = errors.New("access is denied")
	// ErrCold: a lifecycle rule has moved the object to a storage class that cannot be read.
	ErrCold = errors.New("the object is in a cold storage class, such as GLACIER or Archive, and must be restored in the store first " +
		"(aws s3api restore-object, az storage blob set-tier)")
	// ErrLocked: a retention policy or a hold forbids the change.
	ErrLocked = errors.New("the object is locked")
	// ErrUnreachable: the store does not respond, or the connection broke.
	ErrUnreachable = errors.New("the store cannot be reached")
	// ErrFull: there is no space left.
	ErrFull = errors.New("no space is left")
)

// OwnerMetadata identifies a snapshot. It is stored with the data: as metadata of an S3 object, or in a file beside the data on a volume.
type OwnerMetadata struct {
	UID         string `json:"uid"`
	Snapshot    string `json:"snapshot,omitempty"`
	Member      string `json:"member,omitempty"`
	EtcdVersion string `json:"etcdVersion,omitempty"`
	ClusterID   string `json:"clusterID,omitempty"`
}

// ObjectInfo describes an existing object. An empty UID means that the owner is unknown.
type ObjectInfo struct {
	OwnerMetadata
	Bytes    int64
	Modified time.Time
	version  string // the store's identifier for this content
}

// Data is the data to store.
type Data interface {
	io.Reader
	// Sum returns the sha256 of all data in hexadecimal, after it was read completely.
	Sum() string
}

// Sized is Data whose largest possible size is known before it is read.
type Sized interface {
	Data
	MaxSize() int64
}

// ObjectHandle gives access to one snapshot: an object in a bucket, or a file on a volume. The snapshot need not exist yet.
type ObjectHandle interface {
	// URI returns the location for messages.
	URI() string
	// Stat returns what is stored, or nil if there is nothing.
	Stat(ctx context.Context) (*ObjectInfo, error)
	// Write stores the data completely or not at all. over is the result of an earlier Stat, and the only object that Write may replace;
	// with nil it replaces nothing. If data returns an error, Write returns the same error and stores nothing.
	Write(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, data Data) error
	// Read reads the stored data.
	Read(ctx context.Context) (io.ReadCloser, error)
	// Delete deletes what Stat has found.
	Delete(ctx context.Context, stored *ObjectInfo) error
	// Clean removes the incomplete data of interrupted writes of this snapshot. In a bucket it also aborts the uploads of others to the same
	// name. So call it only after this snapshot was stored or deleted.
	Clean(ctx context.Context, uid string) error
}

// Local is an ObjectHandle whose data is a local file.
type Local interface {
	ObjectHandle
	// Open opens the file.
	Open() (*os.File, error)
}
