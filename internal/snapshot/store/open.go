package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// objectStore is a bucket of any cloud. All names are whole keys.
type objectStore interface {
	// object returns an object, or a hidden version of it, which can only be read.
	object(key, hiddenVersion string) ObjectHandle
	put(ctx context.Context, key string, data []byte) error
	remove(ctx context.Context, key string) error
	// scan calls found with each version of the objects until that returns false. It may ignore Listing.After.
	scan(ctx context.Context, l Listing, found func(Object) bool) error
}

func open(at v1alpha2.SnapshotLocation, access Access) (objectStore, error) {
	switch {
	case at.S3 != nil:
		return connect(*at.S3, access)
	case at.Azure != nil:
		return &cloud{location: at, access: access, connect: connectAzure}, nil
	case at.GCS != nil:
		return &cloud{location: at, access: access, connect: connectGoogle}, nil
	}
	return nil, fmt.Errorf("%w: it names no bucket", ErrBadLocation)
}

// OpenObject returns a handle for the object at a location. It sends no request.
func OpenObject(at v1alpha2.SnapshotLocation, access Access) (ObjectHandle, error) {
	if task.KeyOf(at) == "" {
		return nil, fmt.Errorf("%w: %s has no key", ErrBadLocation, task.URI(at))
	}
	bucket, err := open(at, access)
	if err != nil {
		return nil, err
	}
	return bucket.object(task.KeyOf(at), ""), nil
}

// OpenFolder returns the folder that holds the snapshots of a destination. It sends nothing yet.
func OpenFolder(at v1alpha2.SnapshotLocation, access Access) (Folder, error) {
	at = task.FolderOf(at)
	bucket, err := open(at, access)
	if err != nil {
		return nil, err
	}
	return folder{bucket, task.KeyOf(at)}, nil
}

// value returns a value of the credentials in UTF-8, without the line break that Secrets often have at its end.
func (a Access) value(key string) string {
	if a.Secret == nil {
		return ""
	}
	return strings.Trim(textfile.Value(a.Secret(key)), " \t\n\ufeff")
}

// folder implements Folder.
type folder struct {
	bucket objectStore
	prefix string // empty, or with a slash at its end
}

func (f folder) URI() string { return strings.TrimSuffix(f.bucket.object(f.prefix, "").URI(), "/") }

// Put checks whether the object exists after a rejected upload, because error codes are unreliable. Some stores report a conflict for a
// free name. Under Object Lock, others deny the retry of an upload whose response was lost.
func (f folder) Put(ctx context.Context, name string, data []byte) error {
	ctx, last := recordFailures(ctx)
	writeErr := f.bucket.put(ctx, f.prefix+name, data)
	if writeErr == nil || ctx.Err() != nil || errors.Is(writeErr, ErrUnreachable) {
		return last.explain(writeErr)
	}
	object := f.bucket.object(f.prefix+name, "")
	switch stored, err := object.Stat(ctx); {
	case stored != nil:
		return fmt.Errorf("write %s: %w", object.URI(), ErrExists)
	case errors.Is(writeErr, ErrDenied), !errors.Is(writeErr, errPrecondition) && !errors.Is(writeErr, ErrNotFound):
		return writeErr
	case err != nil:
		return last.explain(err)
	}
	return errors.New(writeErr.Error() + "; but nothing is stored there: check the policies of the bucket")
}

func (f folder) Delete(ctx context.Context, name string) error {
	if err := f.bucket.remove(ctx, f.prefix+name); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

func (f folder) Get(ctx context.Context, o Object) (io.ReadCloser, error) {
	ctx, last := recordFailures(ctx)
	body, failure := f.bucket.object(f.prefix+o.Name, o.HiddenVersion).Read(ctx)
	if !errors.Is(failure, ErrNotFound) || o.HiddenVersion != "" {
		return body, last.explain(failure)
	}
	for listed, err := range f.List(ctx, Listing{Prefix: o.Name, Hidden: true}) {
		if err != nil {
			return nil, err
		}
		if listed.Name == o.Name && listed.HiddenVersion != "" {
			return f.Get(ctx, listed)
		}
	}
	return nil, failure
}

func (f folder) List(ctx context.Context, l Listing) iter.Seq2[Object, error] {
	l.Prefix = f.prefix + l.Prefix
	if l.After != "" {
		l.After = f.prefix + l.After
	}
	return func(yield func(Object, error) bool) {
		ctx, last := recordFailures(ctx)
		var best Object // newest version of the current key so far
		more := true
		parent := l.Prefix[:strings.LastIndex(l.Prefix, "/")+1] // skipped: web consoles store a folder as an empty object
		emit := func() {
			if more && best.Name > max(l.After, parent) {
				best.Name = strings.TrimPrefix(best.Name, f.prefix)
				more = yield(best, nil)
			}
		}
		err := f.bucket.scan(ctx, l, func(o Object) bool {
			if o.Name == best.Name && !l.EachVersion {
				best = newerVersion(best, o)
				best.Overwritten = !strings.HasSuffix(o.Name, "/") // a store may repeat a folder
				return more
			}
			emit()
			best = o
			return more
		})
		if err == nil {
			emit()
		} else if more {
			yield(Object{}, last.explain(err))
		}
	}
}

func newerVersion(a, b Object) Object {
	isCurrent := b.HiddenVersion == ""
	isNewerHidden := a.HiddenVersion != "" && b.Modified.After(a.Modified)
	if isCurrent || isNewerHidden {
		return b
	}
	return a
}
