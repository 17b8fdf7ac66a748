package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// standbyCopy is what a standby keeps on its volume: a merged snapshot, the later segments, and a record that is written last. That is
// enough for a promotion, because the bucket may be lost together with the primary.
type standbyCopy struct {
	store.Folder // the bucket
	standbyRecord
	dir      string
	segments []archive.Segment
}

type standbyRecord struct {
	Merged    archive.Point             `json:"merged"`  // the point of the snapshot file
	Reached   archive.Point             `json:"reached"` // the point after replaying the segments on that file
	Timelines []archive.TimelineSummary `json:"timelines"`
	// Plain are the unencrypted objects that were used up to Reached.
	Plain encryption.PlainObjects `json:"plain,omitzero"`
}

const (
	standbyRecordName = "record.json"

	// The copy is merged again when its segments reach either limit. That bounds the duration of a promotion.
	maxKeptSegments = 2000
	maxKeptBytes    = 64 << 20
)

func (c *standbyCopy) hasData() bool { return c.Reached.Revision > 0 }

func (c *standbyCopy) path(name string) string { return filepath.Join(c.dir, url.PathEscape(name)) }

func (c *standbyCopy) snapshotOf(p archive.Point) string {
	return c.path(fmt.Sprintf("%s-%d.db", p.Timeline, p.Revision))
}

// resume loads the copy from the volume after a restart.
func (c *standbyCopy) resume() error {
	if err := errors.Join(os.MkdirAll(c.dir, 0o700), readRecord(c.path(standbyRecordName), &c.standbyRecord)); err != nil {
		return err
	}
	return c.rescan()
}

// rescan rebuilds c.segments from the directory, and deletes all files that the standbyRecord does not need.
func (c *standbyCopy) rescan() error {
	entries, err := os.ReadDir(c.dir)
	if err != nil {
		return err
	}
	var kept []archive.Segment
	for _, entry := range entries {
		file := filepath.Join(c.dir, entry.Name())
		if s, ok := c.neededSegment(entry); ok {
			kept = append(kept, s)
		} else if entry.Name() != standbyRecordName && file != c.snapshotOf(c.Merged) {
			err = errors.Join(err, os.Remove(file))
		}
	}
	c.segments = kept
	return err
}

func (c *standbyCopy) neededSegment(entry fs.DirEntry) (archive.Segment, bool) {
	name, _ := url.PathUnescape(entry.Name())
	s, ok := archive.ParseSegment(store.Object{Name: name})
	if info, err := entry.Info(); err == nil {
		s.Bytes = info.Size()
	}
	isAfter := func(p archive.Point) bool {
		if s.Last != p.Revision {
			return s.Last > p.Revision
		}
		return s.Time.After(p.Time)
	}
	return s, ok && s.Timeline == c.Merged.Timeline && isAfter(c.Merged) && !isAfter(c.Reached)
}

// Get is a read-through cache on the volume. An overwritten object is always downloaded, because the cached version may be the wrong one.
func (c *standbyCopy) Get(ctx context.Context, o store.Object) (io.ReadCloser, error) {
	if _, err := os.Stat(c.path(o.Name)); err != nil || o.Overwritten {
		from, err := c.Folder.Get(ctx, o)
		if err != nil {
			return nil, err
		}
		defer from.Close()
		// The extra byte lets the reader detect an oversized segment.
		if err := copyDurably(c.path(o.Name), io.LimitReader(from, archive.MaxSegmentBytes+1)); err != nil {
			return nil, err
		}
	}
	return os.Open(c.path(o.Name))
}

// copyDurably writes a file atomically. The directory is synced when the standbyRecord is next saved.
func copyDurably(file string, from io.Reader) error {
	to, err := os.CreateTemp(filepath.Dir(file), "partial")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(to.Name()) }()
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Sync(), to.Close()); err != nil {
		return err
	}
	return os.Rename(to.Name(), file)
}

func (c *standbyCopy) record(merged archive.Point, reached restored) error {
	next := standbyRecord{Merged: merged, Reached: reached.Point, Timelines: c.Timelines, Plain: reached.plain}
	if err := launcher.WriteRecord(c.path(standbyRecordName), next); err != nil {
		return err
	}
	c.standbyRecord = next
	return nil
}

// extend copies and checks the segments of a plan that continues the copy.
func (c *standbyCopy) extend(ctx context.Context, from archive.Archive, p archive.Plan) error {
	if len(p.Segments) == 0 {
		return nil
	}
	from.Folder = c
	if err := from.Check(ctx, p); err != nil {
		for _, s := range p.Segments {
			_ = os.Remove(c.path(s.Name)) // somebody may repair them in the bucket
		}
		return err
	}
	if err := c.record(c.Merged, restored{p.Point, c.Plain.With(from.PlainIn(p))}); err != nil {
		return err
	}
	for _, s := range p.Segments {
		s.Overwritten = false // the volume has the right version now, and a merge must not need the bucket
		c.segments = append(c.segments, s)
	}
	return nil
}

// plan returns the plan that merges the copy's snapshot and segments.
func (c *standbyCopy) plan() archive.Plan {
	return archive.Plan{Point: c.Reached, Base: archive.Base{Point: c.Merged}, Segments: slices.Clone(c.segments)}
}

// replace makes a merged file the whole copy. The previous copy stays until the new one is complete.
func (c *standbyCopy) replace(file string, p restored) error {
	if err := errors.Join(c.rescan(), c.store(file, p.Point)); err != nil { // a canceled merge may have left a snapshot
		return err
	}
	return c.rebase(p.Point, p)
}

// store moves a merged file to the volume.
func (c *standbyCopy) store(file string, p archive.Point) error {
	defer func() { _ = os.Remove(file) }()
	from, err := os.Open(file)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := copyDurably(c.snapshotOf(p), from); err != nil {
		return fmt.Errorf("copy the data to the member's volume, which needs space for twice the database: %w", err)
	}
	return nil
}

// rebase switches to the snapshot at merged, which must be on the volume, and deletes the files that it supersedes.
func (c *standbyCopy) rebase(merged archive.Point, reached restored) error {
	if err := c.record(merged, reached); err != nil {
		return err
	}
	return c.rescan()
}

func (c *standbyCopy) needsMerge() bool {
	var bytes int64
	for _, s := range c.segments {
		bytes += s.Bytes
	}
	return len(c.segments) >= maxKeptSegments || bytes >= maxKeptBytes
}
