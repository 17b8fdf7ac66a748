package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

var (
	// ErrOutOfOrder: a watch has lost or repeated a revision.
	ErrOutOfOrder = errors.New("revisions must rise by exactly one")
	// ErrTooLarge: no reader would accept the segment. The Writer is unchanged.
	ErrTooLarge = errors.New("the data is too large for a segment")
)

// Writer builds the consecutive segments of one archiver. Their timestamps never decrease. It is not safe for concurrent use.
type Writer struct {
	open          Segment   // the segment being built; its Time is the timestamp of the last change or sealed segment
	sealedTime    time.Time // of the previous segment
	completeUntil time.Time // no write from before this time is missing
	records       []byte
	items         int
	encoder       *zstd.Encoder
}

// NewWriter returns a Writer that continues after a point. name must be alphanumeric, and unique among writers.
func NewWriter(from Point, name string) *Writer {
	return &Writer{open: Segment{Timeline: from.Timeline, After: from.Revision, Last: from.Revision, Time: from.Time, Writer: name},
		sealedTime: from.Time, completeUntil: from.CompleteUntil()}
}

// Last returns the last revision.
func (w *Writer) Last() int64 { return w.open.Last }

// IsEmpty reports whether nothing was added since the last segment.
func (w *Writer) IsEmpty() bool { return len(w.records) == 0 }

// IsFull reports whether the segment should be sealed now.
func (w *Writer) IsFull() bool { return len(w.records) >= fullBytes }

// EndLifetime is how long an end record proves that the cluster is still stopped. It spans a few heartbeats, and clock skew.
const EndLifetime = 2 * time.Minute

// MarkEnd makes the next segment an end record, which says that the cluster has stopped. Any later unmarked segment withdraws it.
func (w *Writer) MarkEnd() { w.open.End = true }

// SkipTo records that the revisions up to this one were missed. The Writer must be empty.
func (w *Writer) SkipTo(revision int64) error {
	switch {
	case !w.IsEmpty():
		return fmt.Errorf("cannot resume archiving after revision %d: the previous segment is still open", revision)
	case revision < w.open.Last:
		return fmt.Errorf("skip from revision %d to %d: %w", w.open.Last, revision, ErrOutOfOrder)
	case revision > w.open.Last:
		w.open.After = revision
		w.open.Last = revision
		w.open.AfterGap = true
	}
	return nil
}

// Add copies the next revision into the segment.
func (w *Writer) Add(c Change) error {
	switch err := c.check(); {
	case c.Revision != w.open.Last+1:
		return fmt.Errorf("add revision %d after %d: %w", c.Revision, w.open.Last, ErrOutOfOrder)
	case c.Time.IsZero():
		return fmt.Errorf("add revision %d: its time is missing", c.Revision)
	case err != nil:
		return err
	}
	at, kind := later(c.Time, w.open.Time), recordChange
	if c.Delayed {
		kind = recordDelayedChange
	}
	if err := w.addChange(kind, at, c.Rows); err != nil {
		return fmt.Errorf("add revision %d: %w", c.Revision, err)
	}
	w.open.Last = c.Revision
	w.open.Time = at
	if !c.Delayed {
		w.completeUntil = at
	}
	return nil
}

// AddLeases adds leases that are new, or without a TTL, that have ended. A new one belongs into the segment with its first key, or into
// the next one.
func (w *Writer) AddLeases(at time.Time, changed ...Lease) error {
	return w.addRecord(recordLease, leaseRecord(at, changed), len(changed))
}

// AddLeaseList adds the full list of active leases. All other leases count as expired.
func (w *Writer) AddLeaseList(at time.Time, all []Lease) error {
	return w.addRecord(recordLeaseList, leaseRecord(at, all), len(all))
}

func leaseRecord(at time.Time, leases []Lease) []byte {
	record := newRecord(at)
	for _, l := range leases {
		record = appendBytes(record, partLease, l.encode())
	}
	return record
}

// AddAuth adds all users and roles.
func (w *Writer) AddAuth(at time.Time, a Auth) error {
	entries := 0
	for _, bucket := range a {
		entries += len(bucket)
	}
	if err := w.addRecord(recordAuth, a.appendTo(newRecord(at)), entries); err != nil {
		return err
	}
	w.open.HasAuth = true
	return nil
}

// newRecord starts a record with its timestamp, clamped to a positive value because readers reject others.
func newRecord(at time.Time) []byte { return appendNumber(nil, partTime, max(at.UnixNano(), 1)) }

func (w *Writer) addRecord(kind protowire.Number, record []byte, parts int) error {
	if err := w.beginRecord(kind, len(record), parts); err != nil {
		return err
	}
	w.records = append(w.records, record...)
	return nil
}

// addChange copies the rows only once, because a revision may fill a large part of the archiver's memory.
func (w *Writer) addChange(kind protowire.Number, at time.Time, rows []Row) error {
	start := newRecord(at)
	size := len(start)
	for _, row := range rows {
		size += protowire.SizeTag(partDelete) + protowire.SizeBytes(len(row.Data))
	}
	if err := w.beginRecord(kind, size, len(rows)); err != nil {
		return err
	}
	w.records = append(w.records, start...)
	for _, row := range rows {
		part := partPut
		if row.Deleted {
			part = partDelete
		}
		w.records = appendBytes(w.records, part, row.Data)
	}
	return nil
}

// beginRecord writes a record's header and reserves capacity. The caller must append exactly size bytes.
func (w *Writer) beginRecord(kind protowire.Number, size, parts int) error {
	const frameBytes = 1024 // more than the header and the checksum need
	if len(w.records)+size > maxPlainBytes-frameBytes || w.items+1+parts > maxItems {
		return fmt.Errorf("%w: %d entries with %d bytes", ErrTooLarge, parts, size)
	}
	w.records = protowire.AppendVarint(protowire.AppendTag(w.records, kind, protowire.BytesType), uint64(size))
	w.records = slices.Grow(w.records, size)
	w.items += 1 + parts
	return nil
}

// Seal returns the segment and the data to store under its name, and begins the next one. at is when Last was last known to be
// the newest revision. A segment without changes only records that.
func (w *Writer) Seal(at time.Time, key encryption.PublicKey) (Segment, []byte, error) {
	s := w.open
	s.Key = key.Name()
	s.Time = later(at, s.Time)
	s.Time = later(s.Time, w.sealedTime.Add(time.Nanosecond)) // strictly after the previous segment
	s.Time = roundUp(s.Time, time.Millisecond)
	if behind := s.Time.Sub(later(at, w.completeUntil)); behind > time.Second {
		s.Behind = behind.Truncate(time.Second) + time.Second
	}
	s.Name = s.name()
	if parsed, valid := ParseSegment(s.Object); !valid || parsed.Writer != s.Writer {
		return Segment{}, nil, fmt.Errorf("seal %s: the cluster ID or the name of the writer is invalid", s.Name)
	}
	data, err := w.pack(s, key)
	if err != nil {
		return Segment{}, nil, fmt.Errorf("seal %s: %w", s.Name, err)
	}
	s.Bytes = int64(len(data))
	next := NewWriter(s.Point(), s.Writer)
	next.encoder = w.encoder
	*w = *next
	return s, data, nil
}

func (w *Writer) pack(s Segment, key encryption.PublicKey) (data []byte, err error) {
	if w.encoder == nil {
		w.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithLowerEncoderMem(true),
			zstd.WithEncoderLevel(zstd.SpeedFastest))
		if err != nil {
			return nil, err
		}
	}
	var stored bytes.Buffer
	encrypted, err := key.Encrypt(&stored)
	if err != nil {
		return nil, err
	}
	header, sum := []byte(headerOf(s)), sha256.New()
	_, _ = sum.Write(header)
	_, _ = sum.Write(w.records)
	w.encoder.ResetContentSize(encrypted, int64(len(header)+len(w.records)+sha256.Size))
	defer w.encoder.Reset(nil) // so that it does not keep the data
	for _, part := range [][]byte{header, w.records, sum.Sum(nil)} {
		if _, err := w.encoder.Write(part); err != nil {
			return nil, err
		}
	}
	err = errors.Join(w.encoder.Close(), encrypted.Close())
	return stored.Bytes(), err
}

// later compares wall clocks, because only those are stored.
func later(a, b time.Time) time.Time {
	if a.Round(0).Before(b.Round(0)) {
		return b
	}
	return a
}
