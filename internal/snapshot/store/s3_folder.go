package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
)

// at returns a handle for another object in the same bucket.
func (b *S3Object) at(key, hiddenVersion string) *S3Object {
	other := *b
	other.key = key
	other.hiddenVersion = hiddenVersion
	return &other
}

func (b *S3Object) object(key, hiddenVersion string) ObjectHandle { return b.at(key, hiddenVersion) }

// unsupported caches the features for which the store returned NotImplemented, so that each is tried only once.
type unsupported struct{ conditions, versions atomic.Bool }

func (b *S3Object) put(ctx context.Context, key string, data []byte) error {
	b = b.at(key, "")
	err := b.retryWhileOverloaded(ctx, func() error {
		if !b.unsupported.conditions.Load() {
			if err := b.putObject(ctx, OwnerMetadata{}, data, b.matchCondition(nil)); !b.lacksConditions(ctx, nil, err) {
				return err
			}
			b.unsupported.conditions.Store(true)
		}
		return b.putObject(ctx, OwnerMetadata{}, data, b.options())
	})
	if errorCode(err) == "PreconditionFailed" {
		return fmt.Errorf("write %s: %w", b.URI(), errPrecondition)
	}
	return b.storeError(ctx, "write", err)
}

func (b *S3Object) remove(ctx context.Context, key string) error {
	err := b.retryWhileOverloaded(ctx, func() error { return b.core.RemoveObject(ctx, b.bucket, key, minio.RemoveObjectOptions{}) })
	return b.at(key, "").storeError(ctx, "delete", err)
}

func (b *S3Object) scan(ctx context.Context, l Listing, found func(Object) bool) error {
	began := false
	l.Hidden = l.Hidden && !b.unsupported.versions.Load()
	err := b.scanOnce(ctx, l, func(o Object) bool {
		began = true
		return found(o)
	})
	// Stores without versioning reject the request with various codes. Never fall back after a transient error: the archive would look
	// shorter than it is.
	isRefused := err != nil && !began && !isOverloaded(err) && !isUnavailable(err)
	isDenied := errors.Is(errorKind(minio.ToErrorResponse(err)), ErrDenied)
	if l.Hidden && isRefused && (!l.NeedsHidden || !isDenied) {
		b.unsupported.versions.Store(isNotImplemented(err)) // a permission may still be granted
		l.Hidden = false
		err = b.scanOnce(ctx, l, found)
	}
	return b.at(l.Prefix, "").storeError(ctx, "list", err)
}

func (b *S3Object) scanOnce(ctx context.Context, l Listing, found func(Object) bool) error {
	options := minio.ListObjectsOptions{Prefix: l.Prefix, Recursive: !l.Shallow, WithVersions: l.Hidden, MaxKeys: l.PageSize}
	if !l.Hidden && !l.Shallow { // in other listings, stores differ in what follows a key that does not exist
		options.StartAfter = l.After
	}
	for info := range b.core.ListObjectsIter(ctx, b.bucket, options) {
		o := Object{Name: info.Key, Bytes: info.Size, Modified: info.LastModified}
		o.MayBeCold = info.StorageClass == "GLACIER" || info.StorageClass == "DEEP_ARCHIVE"
		if l.Hidden && !info.IsLatest && !strings.HasSuffix(o.Name, "/") {
			o.HiddenVersion = cmp.Or(info.VersionID, "null")
		}
		if info.Err != nil {
			return info.Err
		}
		if !info.IsDeleteMarker && !found(o) {
			return nil
		}
	}
	return ctx.Err() // the library ends a canceled listing as if it were complete
}
