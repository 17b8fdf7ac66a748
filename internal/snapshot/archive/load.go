package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/unpack"
)

const (
	// parallelRequests hides the latency of the store, because most segments are small.
	parallelRequests = 16
	// aheadBytes limits the memory of the segments that are fetched ahead.
	aheadBytes = 16 << 20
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
			return nil, refusal(ErrDamaged, "%s is larger than %d MiB", o.Name, limit>>20)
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

// fetch reads and decrypts a segment.
func (a Archive) fetch(ctx context.Context, s Segment) ([]byte, error) {
	data, err := a.get(ctx, s.Object, maxStoredBytes)
	if errors.Is(err, store.ErrNothing) {
		return nil, refusal(ErrMissing, "%s was deleted", s.Name)
	}
	if err != nil || s.Key == "" {
		return data, err
	}
	plain, _, err := a.Keys.Decrypt(bytes.NewReader(data))
	if err == nil {
		data, err = readAll(plain, int64(len(data)))
	}
	switch {
	case errors.Is(err, encryption.ErrNoKey) && !a.Keys.Has(s.Key):
		return nil, refusal(encryption.ErrNoKey, "the segment of %s is encrypted for %s", formatTime(s.Time), s.Key)
	case err != nil:
		return nil, refusal(ErrDamaged, "open %s: %v", s.Name, err)
	}
	return data, nil
}

// loaded is a segment with its content, or with the reason why it has none.
type loaded struct {
	Segment
	content
	unusable *TargetError
}

// load reads segments in their order. Its errors are those of the store. It decompresses one segment at a time, to limit the memory.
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
			for len(ahead) < min(parallelRequests, len(segments)-i) && requested-done < aheadBytes {
				next := segments[i+len(ahead)]
				fetch := sync.OnceValues(func() ([]byte, error) { return a.fetch(ctx, next) })
				running.Go(func() { _, _ = fetch() })
				ahead, requested = append(ahead, fetch), requested+next.Bytes
			}
			l := loaded{Segment: s}
			data, err := ahead[0]()
			if err == nil {
				l.content, err = decodeSegment(s, data)
			}
			if errors.As(err, &l.unusable) {
				err = nil
			}
			ahead, done = slices.Delete(ahead, 0, 1), done+s.Bytes
			a.report(StepSegments, done, total)
			if !yield(l, cmp.Or(err, ctx.Err())) {
				return
			}
		}
	}
}

func storedBytes(segments []Segment) (sum int64) {
	for _, s := range segments {
		sum += s.Bytes
	}
	return sum
}

// Download writes the plain snapshot of a plan's base, and compares the stored one with its recorded checksum.
func (a Archive) Download(ctx context.Context, p Plan, to io.Writer) error {
	snapshot := p.Base.Snapshot
	from, err := a.Folder.Get(ctx, snapshot)
	if err != nil {
		return err
	}
	defer from.Close()
	sum := sha256.New()
	stored := io.TeeReader(from, io.MultiWriter(sum, &downloadMeter{archive: a, total: snapshot.Bytes}))
	packed, _, failed := a.Keys.Decrypt(stored)
	if errors.Is(failed, encryption.ErrNoKey) {
		return refusal(failed, "%s is encrypted for %s", snapshot.Name, p.Record.Artifact.EncryptedFor)
	}
	if failed == nil {
		failed = unpack.Snapshot(packed, func(plain io.Reader) error {
			_, err := io.Copy(to, plain)
			return err
		})
	}
	// Only the checksum tells damage from a cut connection or a full disk.
	if _, err = io.Copy(io.Discard, stored); err == nil && fmt.Sprintf("sha256:%x", sum.Sum(nil)) != p.Record.Artifact.Checksum {
		return refusal(ErrDamaged, "%s differs from its recorded checksum", snapshot.Name)
	}
	if err = cmp.Or(err, failed); err != nil {
		return fmt.Errorf("download %s/%s: %w", a.Folder.URI(), snapshot.Name, err)
	}
	return nil
}

// downloadMeter reports how much was written to it.
type downloadMeter struct {
	archive     Archive
	done, total int64
}

func (m *downloadMeter) Write(p []byte) (int, error) {
	m.done += int64(len(p))
	m.archive.report(StepDownload, m.done, m.total)
	return len(p), nil
}
