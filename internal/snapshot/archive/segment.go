package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"
)

// The limits of a segment. It grows beyond fullBytes only because a revision is never split.
const (
	fullBytes     = 4 << 20
	maxPlainBytes = 128 << 20
	// MaxSegmentBytes is the size of the largest stored segment.
	MaxSegmentBytes = maxPlainBytes + 1<<20
	maxItems        = 4_000_000 // records, and their events, leases, users and roles
	maxRecords      = 500_000   // more than fit into fullBytes
	maxAuthRecords  = 10_000    // an archiver takes a snapshot for each, and a segment spans minutes
)

// The kinds of records.
const (
	recordChange protowire.Number = iota + 1
	recordDelayedChange
	recordLease
	recordLeaseList
	recordAuth
)

// The parts of a record.
const (
	partTime protowire.Number = iota + 1
	partPut
	partDelete
	partLease
	partAuthEntry
)

const formatLine = "etcd-archive %d\n"

// headerOf includes the object name, so that the checksum also covers the metadata in the name.
func headerOf(s Segment) string { return fmt.Sprintf(formatLine, Format) + s.Name + "\n" }

// content is a decoded segment.
type content struct {
	changes []Change // one for each revision in the name
	samples []sample
}

// sample holds leases or users. They emit no watch events, so the archiver polls them.
type sample struct {
	revision int64 // the last one before the sample
	time     time.Time
	leases   []Lease
	isList   bool
	auth     Auth
}

var sharedDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxPlainBytes))
})

// decodeSegment decodes a segment after its decryption.
func decodeSegment(s Segment, compressed []byte) (content, error) {
	decoder, err := sharedDecoder()
	if err != nil {
		return content{}, fmt.Errorf("set up zstd: %w", err)
	}
	plain, err := decoder.DecodeAll(compressed, nil)
	if err != nil {
		return content{}, targetErrorf(ErrDamaged, "decompress %s: %v", s.Name, err)
	}
	var format int
	if _, err := fmt.Sscanf(string(plain[:min(len(plain), 32)]), formatLine, &format); err == nil && format > Format {
		return content{}, newerFormat(s.Name, format)
	}
	end := max(len(plain)-sha256.Size, 0)
	if sum := sha256.Sum256(plain[:end]); !bytes.Equal(sum[:], plain[end:]) {
		return content{}, targetErrorf(ErrDamaged, "%s does not end with its checksum", s.Name)
	}
	records, hasHeader := bytes.CutPrefix(plain[:end], []byte(headerOf(s)))
	if !hasHeader {
		return content{}, targetErrorf(ErrDamaged, "%s was written under another name", s.Name)
	}
	c, err := decodeRecords(s, records)
	if err != nil {
		return content{}, targetErrorf(ErrDamaged, "decode %s: %v", s.Name, err)
	}
	return c, nil
}

func decodeRecords(s Segment, records []byte) (content, error) {
	d := recordDecoder{revision: s.After}
	m := message{rest: records}
	for m.scan() {
		m.err = d.addRecord(m.field, m.text)
	}
	switch {
	case m.err != nil:
		return content{}, m.err
	case d.revision != s.Last:
		return content{}, fmt.Errorf("it ends at revision %d", d.revision)
	case d.time.After(s.Time):
		return content{}, errors.New("a change is newer than the segment's timestamp")
	}
	return d.content, nil
}

type recordDecoder struct {
	content
	revision int64     // of the last change
	time     time.Time // of the last change
	items    int
	auths    int
}

func (d *recordDecoder) addRecord(kind protowire.Number, record []byte) error {
	rows, s, err := d.readParts(record)
	switch {
	case err != nil:
		return err
	case len(d.changes)+len(d.samples) == maxRecords:
		return fmt.Errorf("it has more than %d records", maxRecords)
	case d.auths > maxAuthRecords:
		return fmt.Errorf("it has more than %d records of users", maxAuthRecords)
	case !s.time.After(time.Unix(0, 0)):
		return errors.New("a record has no time")
	case kind > recordAuth:
		return fmt.Errorf("a record has the unknown kind %d", kind)
	case kind != recordChange && kind != recordDelayedChange:
		s.revision = d.revision
		s.isList = kind == recordLeaseList
		d.samples = append(d.samples, s)
		return nil
	case s.time.Before(d.time):
		return fmt.Errorf("the time goes back after revision %d", d.revision)
	}
	d.revision++
	d.time = s.time
	c := Change{Revision: d.revision, Time: s.time, Delayed: kind == recordDelayedChange, Rows: rows}
	d.changes = append(d.changes, c)
	return c.check()
}

func (d *recordDecoder) readParts(record []byte) (rows []Row, s sample, err error) {
	m := message{rest: record}
	for m.scan() {
		if d.items++; d.items > maxItems {
			return nil, s, fmt.Errorf("it has more than %d entries", maxItems)
		}
		switch m.field {
		case partTime:
			s.time = time.Unix(0, m.number).UTC()
		case partPut, partDelete:
			rows = append(rows, Row{Deleted: m.field == partDelete, Data: m.text})
		case partLease:
			var l Lease
			l, m.err = decodeLease(m.text)
			s.leases = append(s.leases, l)
		case partAuthEntry:
			if s.auth == nil {
				s.auth = Auth{}
				d.auths++
			}
			m.err = s.auth.addEntry(m.text)
		default:
			m.err = fmt.Errorf("a record has the unknown part %d", m.field)
		}
	}
	return rows, s, m.err
}
