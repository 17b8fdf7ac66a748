package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"
)

const (
	// partBytes is the usual size of a part. S3 accepts up to maxParts of at least 5 MiB.
	partBytes = 6 << 20
	maxParts  = 10000
	// Above fewParts, the parts grow up to largePartBytes. Scaleway accepts only 1,000 parts, and Versity on ext4 fails with 850.
	fewParts       = 512
	largePartBytes = 12 << 20
	// uploads is how many parts are sent at the same time. Another one is being filled, so they take 18 to 36 MiB in total.
	uploads = 2

	// headerAlgorithm announces the checksum of the parts.
	headerAlgorithm = "x-amz-checksum-algorithm"
)

// partSize returns the size of the parts of data. All except the last have the same size, because some stores require that.
func partSize(data Data) int {
	sized, ok := data.(Sized)
	if !ok {
		return partBytes
	}
	wanted := (sized.MaxSize()/fewParts>>20 + 1) << 20 // whole MiB
	needed := sized.MaxSize()/maxParts + 1
	return int(max(partBytes, min(wanted, largePartBytes), needed))
}

// errTooBig: the data is larger than announced.
var errTooBig = errors.New("the snapshot needs more parts than S3 accepts")

// upload sends an object in parts.
type upload struct {
	*S3Object
	id        string
	partBytes int
	checked   atomic.Bool // the store verifies each part with its CRC32C
	free      chan []byte // unused buffers

	mu    sync.Mutex
	parts []minio.CompletePart
}

// writeParts stores first and then the rest of source with a multipart upload. The object appears only after all parts were sent.
func (b *S3Object) writeParts(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, first []byte, source *dataReader) error {
	// The channel can hold all buffers, so returning one never blocks.
	u := &upload{S3Object: b, partBytes: len(first), free: make(chan []byte, uploads+1)}
	err := withCRC(func(crc bool) error {
		options := b.options()
		options.UserMetadata = b.headersOf(owner)
		if crc {
			options.UserMetadata[headerAlgorithm] = minio.ChecksumCRC32C.String()
		}
		u.checked.Store(crc)
		return b.retryWhileOverloaded(ctx, func() (err error) {
			u.id, err = b.core.NewMultipartUpload(ctx, b.bucket, b.key, options)
			return err
		})
	})
	if err != nil {
		return b.storeError(ctx, "begin the upload of", err)
	}
	for range uploads {
		u.free <- nil // allocated when needed
	}
	if err = u.sendAll(ctx, first, source); err == nil {
		err = b.writeIfUnchanged(ctx, owner, over, func(options minio.PutObjectOptions) error {
			_, err := b.core.CompleteMultipartUpload(ctx, b.bucket, b.key, u.id, u.parts, options)
			return err
		})
	}
	if err != nil {
		b.abort(ctx, u.id)
	}
	return err
}

// sendAll sends first, and then the rest of source, as parts. If it returns nil, u.parts lists all parts in order.
func (u *upload) sendAll(ctx context.Context, first []byte, source *dataReader) error {
	group, sending := errgroup.WithContext(ctx)
	group.SetLimit(uploads)
	part, ended := first, false
	var err error
	for number := 1; ; number++ {
		filled := part
		group.Go(func() error { return u.send(sending, number, filled) })
		if ended {
			break
		}
		if part, ended, err = u.fill(sending, source, number); err != nil || len(part) == 0 {
			break
		}
	}
	if failed := group.Wait(); failed != nil {
		return failed // the real cause: after a failed part, fill only returns "context canceled"
	}
	slices.SortFunc(u.parts, func(a, b minio.CompletePart) int { return cmp.Compare(a.PartNumber, b.PartNumber) })
	return err
}

// fill reads the next part. The last one is not full, and may be empty.
func (u *upload) fill(ctx context.Context, source *dataReader, sent int) (part []byte, last bool, err error) {
	if sent >= maxParts {
		return nil, false, fmt.Errorf("write %s: %w", u.URI(), errTooBig)
	}
	select {
	case part = <-u.free:
	case <-ctx.Done():
		return nil, false, ctx.Err()
	}
	if part == nil {
		part = make([]byte, u.partBytes)
	}
	n, err := io.ReadFull(source, part)
	if source.err != nil {
		return nil, false, source.err
	}
	return part[:n], err != nil, nil
}

// putPart sends a part with its CRC32C, or otherwise with its SHA-256.
func (u *upload) putPart(ctx context.Context, number int, part []byte, crc bool) (sent minio.ObjectPart, err error) {
	options := minio.PutObjectPartOptions{DisableContentSha256: true}
	if crc {
		options.CustomHeader = http.Header{minio.ChecksumCRC32C.Key(): {minio.ChecksumCRC32C.EncodeToString(part)}}
	} else {
		options.Sha256Hex = digest(part)
	}
	err = u.retryWhileUnavailable(ctx, func() (err error) {
		sent, err = u.core.PutObjectPart(ctx, u.bucket, u.key, u.id, number, bytes.NewReader(part), int64(len(part)), options)
		return err
	})
	return sent, err
}

func (u *upload) send(ctx context.Context, number int, part []byte) error {
	crc := u.checked.Load()
	sent, err := u.putPart(ctx, number, part, crc)
	if crc && mightBeCRCRefusal(err) { // the store may have ignored the announcement of checksums
		u.checked.Store(false)
		sent, err = u.putPart(ctx, number, part, false)
	}
	if errorCode(err) == codeNoUpload {
		return fmt.Errorf("send part %d of %s: %w", number, u.URI(), errConcurrentWrite)
	}
	if err != nil {
		return u.storeError(ctx, fmt.Sprintf("send part %d of", number), err)
	}
	u.mu.Lock()
	u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: sent.ETag, ChecksumCRC32C: sent.ChecksumCRC32C})
	u.mu.Unlock()
	u.free <- part[:cap(part)]
	return nil
}
