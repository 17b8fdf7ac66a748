package archive

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

const (
	// parallelRequests hides the latency of the store, because most segments are small.
	parallelRequests = 16
	// prefetchBytes limits the memory for prefetched segments.
	prefetchBytes = 16 << 20
	// readAttempts keeps one cut connection from failing a restore of thousands of objects.
	readAttempts = 3
)

// get reads a small object.
func (a Archive) get(ctx context.Context, o store.Object, limit int64) ([]byte, error) {
	for attempt := 1; ; attempt++ {
		from, err := a.Folder.Get(ctx, o)
		if err != nil {
			return nil, err
		}
		data, err := readAll(io.LimitReader(from, limit+1), min(o.Bytes, limit))
		_ = from.Close()
		switch {
		case int64(len(data)) > limit:
			return nil, targetErrorf(ErrDamaged, "%s is larger than %s", o.Name, bytesize.Format(limit))
		case err == nil:
			return data, nil
		case attempt == readAttempts:
			return nil, fmt.Errorf("read %s/%s: %w", a.Folder.URI(), o.Name, err)
		}
	}
}

func readAll(from io.Reader, expected int64) ([]byte, error) {
	data := bytes.NewBuffer(make([]byte, 0, max(expected, 0)+bytes.MinRead))
	_, err := data.ReadFrom(from)
	return data.Bytes(), err
}

// readOriginal returns the oldest version of an object that read accepts. Segments and records are immutable, so a later version is a
// retry, a repair, or tampering. If read accepts none, the newest version's error is returned.
func readOriginal[T any](ctx context.Context, in store.Folder, o store.Object, read func(store.Object) (T, error)) (got T, err error) {
	versions, err := store.Versions(ctx, in, o.Name, 0)
	if err != nil {
		return got, err
	}
	if len(versions) == 0 {
		return read(o)
	}
	for _, version := range versions {
		if got, err = read(version); !shouldTryOtherVersion(err) {
			break
		}
	}
	return got, err
}

// shouldTryOtherVersion reports whether another version of the object is worth trying after err. That includes ErrDenied, because
// noncurrent versions need a separate permission.
func shouldTryOtherVersion(err error) bool {
	return errors.As(err, new(*TargetError)) || errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrDenied)
}

// fetch reads and decrypts a segment.
func (a Archive) fetch(ctx context.Context, s Segment) ([]byte, error) {
	if isPlain(s.Name) && a.Reader.RefusesPlain {
		return nil, targetErrorf(encryption.ErrPlain, "%s", s.Name)
	}
	data, err := a.get(ctx, s.Object, MaxSegmentBytes)
	if errors.Is(err, store.ErrNotFound) {
		return nil, targetErrorf(ErrMissing, "%s was deleted", s.Name)
	}
	if err != nil || isPlain(s.Name) {
		return data, err
	}
	return a.decrypt(s, data)
}

func (a Archive) decrypt(s Segment, data []byte) ([]byte, error) {
	stored := bufio.NewReader(bytes.NewReader(data))
	if err := encryption.Admit(s.Name, stored, false); err != nil {
		return nil, targetErrorf(ErrDamaged, "open %s: %v", s.Name, err)
	}
	plain, _, err := a.Keys.Decrypt(stored)
	if err == nil {
		data, err = readAll(plain, int64(len(data)))
	}
	switch {
	case errors.Is(err, encryption.ErrNoKey) && !a.Keys.Has(s.Key):
		return nil, targetErrorf(encryption.ErrNoKey, "the segment of %s is encrypted for %s", formatTime(s.Time), s.Key)
	case err != nil:
		return nil, targetErrorf(ErrDamaged, "open %s: %v", s.Name, err)
	}
	return data, nil
}

// loaded is a segment with its content, or with the reason why it has none.
type loaded struct {
	Segment
	content
	unusable *TargetError
}

// load yields segments in order, and prefetches the next ones. It yields only store errors; a bad segment sets loaded.unusable instead. It
// decompresses one segment at a time, to limit memory.
func (a Archive) load(ctx context.Context, segments []Segment) iter.Seq2[loaded, error] {
	return func(yield func(loaded, error) bool) {
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		var ahead []func() ([]byte, error)
		var requested, done int64
		total := storedBytes(segments)
		for i, s := range segments {
			for len(ahead) < min(parallelRequests, len(segments)-i) && requested-done < prefetchBytes {
				next := segments[i+len(ahead)]
				fetch := sync.OnceValues(func() ([]byte, error) { return a.fetch(ctx, next) })
				running.Go(func() { _, _ = fetch() })
				ahead = append(ahead, fetch)
				requested += next.Bytes
			}
			l := loaded{Segment: s}
			var err error
			if l.content, err = a.decodeOriginal(ctx, s, ahead[0]); errors.As(err, &l.unusable) {
				err = nil
			}
			ahead = slices.Delete(ahead, 0, 1)
			done += s.Bytes
			a.report(StepSegments, done, total)
			if !yield(l, cmp.Or(err, ctx.Err())) {
				return
			}
		}
	}
}

// decodeOriginal decodes a segment, and prefers its oldest valid version if it was overwritten. Not every listing reports overwrites, so
// it also looks for older versions of a segment that fails to decode.
func (a Archive) decodeOriginal(ctx context.Context, s Segment, fetched func() ([]byte, error)) (content, error) {
	decode := func(data []byte, err error) (content, error) {
		if err != nil {
			return content{}, err
		}
		return decodeSegment(s, data)
	}
	c, err := decode(fetched())
	if !s.Overwritten && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewerFormat) {
		return c, err
	}
	original, failure := readOriginal(ctx, a.Folder, s.Object, func(version store.Object) (content, error) {
		other := s
		other.Object = version
		return decode(a.fetch(ctx, other))
	})
	if failure != nil && !s.Overwritten {
		return content{}, err // the decode error, not the store error, so that a merge can skip this segment while the store is down
	}
	return original, failure
}

func storedBytes(segments []Segment) (sum int64) {
	for _, s := range segments {
		sum += s.Bytes
	}
	return sum
}
