package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// S3Object is a handle for one object in an S3-compatible store.
type S3Object struct {
	core          *minio.Core
	identity      *podIdentity
	bucket, key   string
	hiddenVersion string       // of a deleted object that is to be read
	pauses        wait.Backoff // between retries while the store is overloaded or unreachable
	unsupported   *unsupported
	encryption    v1alpha2.S3Encryption
}

var _ ObjectHandle = (*S3Object)(nil)

// The names of an object's metadata. Some stores return them in another case.
const (
	metaPrefix   = "etcd-operator-"
	metaUID      = metaPrefix + "snapshot-uid"
	metaSnapshot = metaPrefix + "snapshot"
	metaMember   = metaPrefix + "member"
	metaVersion  = metaPrefix + "etcd-version"
	metaCluster  = metaPrefix + "cluster-id"
	// metaLegacyUID is the name with which version 0.5 of the operator stored the UID.
	metaLegacyUID = "etcd-snapshot-uid"
)

func metadata(m OwnerMetadata) map[string]string {
	all := map[string]string{}
	for name, value := range map[string]string{
		metaUID: m.UID, metaSnapshot: m.Snapshot, metaMember: m.Member, metaVersion: m.EtcdVersion, metaCluster: m.ClusterID,
	} {
		if value != "" {
			all[name] = value
		}
	}
	return all
}

func parseOwner(metadata map[string]string) OwnerMetadata {
	found := map[string]string{}
	for name, value := range metadata {
		found[strings.ToLower(name)] = value
	}
	return OwnerMetadata{
		UID: cmp.Or(found[metaUID], found[metaLegacyUID]), Snapshot: found[metaSnapshot], Member: found[metaMember],
		EtcdVersion: found[metaVersion], ClusterID: found[metaCluster],
	}
}

// URI implements ObjectHandle.
func (b *S3Object) URI() string { return "s3://" + b.bucket + "/" + b.key }

// Stat implements ObjectHandle.
func (b *S3Object) Stat(ctx context.Context) (*ObjectInfo, error) {
	info, err := b.core.StatObject(ctx, b.bucket, b.key, minio.StatObjectOptions{})
	if err == nil {
		return &ObjectInfo{OwnerMetadata: parseOwner(info.UserMetadata), Bytes: info.Size, Modified: info.LastModified, version: info.ETag}, nil
	}
	failure := b.storeError(ctx, "read the metadata of", err)
	switch {
	case errors.Is(failure, ErrNotFound):
		return nil, b.confirmMissing(ctx)
	case minio.ToErrorResponse(err).StatusCode != 0:
		// A HEAD response has no body, and so no error code. A listing fails for the same reason, and reports the code.
		_, err = b.list(ctx)
		return nil, cmp.Or(err, failure)
	}
	return nil, failure
}

// explainReadError returns the reason why an object cannot be read.
func (b *S3Object) explainReadError(ctx context.Context, err error) error {
	err = b.storeError(ctx, "read", err)
	if errors.Is(err, ErrNotFound) {
		return cmp.Or(b.confirmMissing(ctx), err)
	}
	return err
}

// confirmMissing checks with a listing that the object does not exist, because a 404 alone may come from a proxy in front of the store.
func (b *S3Object) confirmMissing(ctx context.Context) error {
	listed, err := b.list(ctx)
	if listed {
		return fmt.Errorf("read the metadata of %s: %w", b.URI(), errListedButNotFound)
	}
	return err
}

// list reports whether the store lists the object.
func (b *S3Object) list(ctx context.Context) (bool, error) {
	for o := range b.core.ListObjectsIter(ctx, b.bucket, minio.ListObjectsOptions{Prefix: b.key, Recursive: true, MaxKeys: 1}) {
		return o.Err == nil && o.Key == b.key, b.storeError(ctx, "list", o.Err)
	}
	return false, nil
}

var errListedButNotFound = errors.New("the store lists the object, but returns \"not found\" for it: check for a proxy in front of it")

// Delete implements ObjectHandle.
func (b *S3Object) Delete(ctx context.Context, stored *ObjectInfo) error {
	now, err := b.Stat(ctx)
	if err != nil || now == nil {
		return err
	}
	if now.UID == "" || now.UID != stored.UID {
		return fmt.Errorf("%s: %w", b.URI(), ErrForeign)
	}
	err = b.storeError(ctx, "delete", b.core.RemoveObject(ctx, b.bucket, b.key, minio.RemoveObjectOptions{}))
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// Clean implements ObjectHandle. S3 does not reveal who began an incomplete upload, so Clean aborts the uploads to this key, whoever began
// them.
func (b *S3Object) Clean(ctx context.Context, _ string) error {
	const most = 100
	found, err := b.core.ListMultipartUploads(ctx, b.bucket, b.key, "", "", "", most)
	if err != nil {
		return b.storeError(ctx, "list incomplete uploads of", err)
	}
	for _, upload := range found.Uploads {
		if upload.Key != b.key {
			continue
		}
		err := b.storeError(ctx, "abort an incomplete upload of", b.core.AbortMultipartUpload(ctx, b.bucket, b.key, upload.UploadID))
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	return nil
}

// Write implements ObjectHandle.
func (b *S3Object) Write(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, data Data) error {
	source := &dataReader{Reader: contextReader{ctx, data}}
	first := make([]byte, partSize(data))
	n, err := io.ReadFull(source, first)
	switch {
	case source.err != nil:
		return source.err
	case err != nil:
		return b.writeSmall(ctx, owner, over, first[:n])
	}
	return b.writeParts(ctx, owner, over, first, source)
}

func (b *S3Object) writeSmall(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, data []byte) error {
	return b.writeIfUnchanged(ctx, owner, over, func(options minio.PutObjectOptions) error { return b.putObject(ctx, owner, data, options) })
}

// headersOf returns the metadata of a new object, and the headers for its encryption. S3 refuses those when an upload is completed.
func (b *S3Object) headersOf(owner OwnerMetadata) map[string]string {
	all := metadata(owner)
	if b.encryption.Algorithm != "" {
		all[encrypt.SseGenericHeader] = b.encryption.Algorithm
	}
	if b.encryption.KMSKeyID != "" {
		all[encrypt.SseKmsKeyID] = b.encryption.KMSKeyID
	}
	return all
}

func (b *S3Object) putObject(ctx context.Context, owner OwnerMetadata, data []byte, options minio.PutObjectOptions) error {
	return withCRC(func(crc bool) error {
		options.UserMetadata = b.headersOf(owner)
		if crc {
			options.UserMetadata[minio.ChecksumCRC32C.Key()] = minio.ChecksumCRC32C.EncodeToString(data)
		}
		_, err := b.core.PutObject(ctx, b.bucket, b.key, bytes.NewReader(data), int64(len(data)), "", digest(data), options)
		return err
	})
}

// withCRC lets the store verify the data with its CRC32C, because buckets with Object Lock require a checksum. If the store does not
// support that, withCRC repeats the request without it. Some stores ignore the checksum silently.
func withCRC(write func(crc bool) error) error {
	err := write(true)
	if mightBeCRCRefusal(err) {
		return write(false)
	}
	return err
}

// mightBeCRCRefusal reports whether a store may have refused a request for having a checksum. Stores use many codes for that.
func mightBeCRCRefusal(err error) bool {
	response := minio.ToErrorResponse(err)
	isBadRequest := response.StatusCode == http.StatusBadRequest && response.Code != "BadDigest"
	return isNotImplemented(err) || isBadRequest
}

// isNotImplemented reports whether the store lacks a feature of the request. Some stores have their own code for status 501.
func isNotImplemented(err error) bool {
	response := minio.ToErrorResponse(err)
	return response.StatusCode == http.StatusNotImplemented || response.Code == "NotImplemented"
}

// writeIfUnchanged calls write only if the store still holds the object to replace (over), or no object if over is nil. It checks that just
// before the write, and also sends a condition, so that the store refuses the write if the object changes in between. Some stores
// reject or silently ignore such conditions. Then only the check protects other objects.
func (b *S3Object) writeIfUnchanged(
	ctx context.Context, owner OwnerMetadata, over *ObjectInfo, write func(minio.PutObjectOptions) error,
) error {
	var now *ObjectInfo
	err := b.retryWhileUnavailable(ctx, func() (err error) {
		now, err = b.Stat(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if !sameContent(now, over) {
		return conflict(b, now, owner)
	}
	err = b.retryWhileUnavailable(ctx, func() error { return write(b.matchCondition(over)) })
	if b.lacksConditions(ctx, over, err) {
		err = b.retryWhileUnavailable(ctx, func() error { return write(b.options()) })
	}
	switch errorCode(err) {
	case "PreconditionFailed", "ConditionalRequestConflict", codeNoUpload:
		now, failed := b.Stat(ctx)
		if failed != nil {
			return failed
		}
		return conflict(b, now, owner)
	}
	return b.storeError(ctx, "write", err)
}

// lacksConditions reports whether a write failed only because the store does not support preconditions. Some stores always fail
// If-Match, even for an unchanged object.
func (b *S3Object) lacksConditions(ctx context.Context, over *ObjectInfo, writeErr error) bool {
	if over != nil && errorCode(writeErr) == "PreconditionFailed" {
		now, err := b.Stat(ctx)
		return err == nil && sameContent(now, over)
	}
	return isNotImplemented(writeErr)
}

// codeNoUpload is the error code for an upload that was completed or aborted.
const codeNoUpload = "NoSuchUpload"

// errConcurrentWrite: a response of the store was lost, or another process writes the same snapshot. The next attempt
// finds out what is stored.
var errConcurrentWrite = errors.New("the object was written or deleted at the same time")

// conflict returns the error for a write that found another object than expected.
func conflict(b ObjectHandle, now *ObjectInfo, owner OwnerMetadata) error {
	if now != nil && now.UID != owner.UID {
		return fmt.Errorf("write %s: %w", b.URI(), ErrForeign)
	}
	return fmt.Errorf("write %s: %w", b.URI(), errConcurrentWrite)
}

func sameContent(a, b *ObjectInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.version == b.version && a.UID == b.UID
}

func (b *S3Object) options() minio.PutObjectOptions {
	return minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: true, DisableContentSha256: true}
}

// matchCondition returns the options for a write that replaces only the object over, or no object at all if over is nil.
func (b *S3Object) matchCondition(over *ObjectInfo) minio.PutObjectOptions {
	options := b.options()
	if over == nil {
		options.SetMatchETagExcept("*")
	} else {
		options.SetMatchETag(over.version)
	}
	return options
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

const (
	// abortTimeout limits the last requests of an agent that was asked to stop.
	abortTimeout = 10 * time.Second
	// abortSettle is the pause before an upload is aborted again, because a part that was in transit may have recreated it.
	abortSettle = time.Second
)

// abort aborts a multipart upload to free its space, even after the context has ended. If that fails, the next attempt removes the parts.
func (b *S3Object) abort(ctx context.Context, upload string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	_ = b.core.AbortMultipartUpload(ctx, b.bucket, b.key, upload)
	<-time.After(abortSettle)
	_ = b.core.AbortMultipartUpload(ctx, b.bucket, b.key, upload)
}

func errorCode(err error) string {
	if err == nil {
		return ""
	}
	return minio.ToErrorResponse(err).Code
}

// storeError describes an error of the store. It contains no details of the request except its URL, which contains no signature.
func (b *S3Object) storeError(ctx context.Context, action string, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	response := minio.ToErrorResponse(err)
	if status := strconv.Itoa(response.StatusCode) + " "; strings.HasPrefix(response.Code, status) {
		// The response is not from an S3 store. Its text may be confidential, and would end up in a Kubernetes status that others can read.
		response.Message = "the response is not in the format of S3"
		err = response
	}
	object := fmt.Sprintf("%s %s at %s", action, b.URI(), b.core.EndpointURL().Host)
	kind := errorKind(response)
	if failure := b.identity.identityError(); failure != nil && errors.Is(kind, ErrDenied) {
		return fmt.Errorf("%s: %w: %w; the cloud provides no credentials for this Pod: %w", object, kind, err, failure)
	}
	if kind != nil {
		return fmt.Errorf("%s: %w: %w", object, kind, err)
	}
	if response.Code == "" && response.StatusCode == 0 {
		return fmt.Errorf("%s: %w: %w", object, ErrUnreachable, err)
	}
	return fmt.Errorf("%s: the store responded with %s: %w", object, response.Code, err)
}

// errClock: the store rejects the time in a request.
var errClock = errors.New("the clocks of the node and of the store differ")

// lockMessage matches the refusals of a locked object, which have no code of their own in Amazon S3, Ceph and MinIO.
var lockMessage = regexp.MustCompile(`(?i)(protected|forbidden) by object lock|WORM protected`)

// errorKind returns the sentinel for a response of the store, or nil.
func errorKind(response minio.ErrorResponse) error {
	switch {
	case response.Code == "ObjectLockedByBucketPolicy", lockMessage.MatchString(response.Message):
		return ErrLocked
	case strings.HasPrefix(response.Code, "KMS.") && response.Code != "KMS.ThrottlingException": // the key is disabled or gone
		return ErrDenied
	}
	switch response.Code {
	case "InvalidObjectState":
		return ErrCold
	case "RequestTimeTooSkewed":
		return errClock
	case "NoSuchBucket":
		return ErrNoBucket
	case "NoSuchKey", codeNoUpload, "NoSuchVersion":
		return ErrNotFound
	case "XMinioStorageFull", "QuotaExceeded", "InsufficientStorage", "XMinioAdminBucketQuotaExceeded", "StorageFull":
		return ErrFull
	case "AccessDenied", "AllAccessDisabled", "InvalidAccessKeyId", "XAdminUserNotFound", "SignatureDoesNotMatch", "ExpiredToken",
		"InvalidToken", "AccountProblem", "NotSignedUp", "InvalidSecurity", "Unauthorized", "Forbidden", "ExpiredTokenException",
		"TokenRefreshRequired":
		return ErrDenied
	}
	switch response.StatusCode {
	case http.StatusInsufficientStorage:
		return ErrFull
	case http.StatusForbidden, http.StatusUnauthorized:
		return ErrDenied
	case http.StatusNotFound:
		return ErrNotFound
	}
	return nil
}
