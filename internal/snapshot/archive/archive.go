// Package archive writes and reads the archive of a continuous backup: snapshots as bases, and segments with all changes between them.
// It needs neither etcd nor Kubernetes. docs/reference/archive.md describes the format.
//
//	timeline  the history of one cluster ID; every restore starts a new timeline
//	base      a snapshot, plus a JSON record that describes it
//	segment   one object with consecutive revisions, and with samples of leases and users
//
// Objects are immutable and may overlap, so there is no lock and no index. Their names alone show which points are restorable. Resolve
// turns a Target into a Plan, and Merge turns the Plan into an ordinary snapshot.
package archive

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/unpack"
)

// Format is the version of records and segments.
const Format = 1

// Archive gives access to the archive under a schedule's prefix.
type Archive struct {
	Folder store.Folder
	// Keys are needed only to read encrypted segments and snapshots.
	Keys encryption.Keys
	// Reader decides which snapshots a plan prefers, and which objects count in a History.
	Reader task.Reader
	// MaxBytes limits the size of the data that is read: see task.Task.MaxBytes.
	MaxBytes int64
	// Progress is optional. It is called with byte counts, in the caller's goroutine. total is 0 if unknown.
	Progress func(step Step, done, total int64)
}

func (a Archive) maxBytes() int64 { return cmp.Or(a.MaxBytes, unpack.MaxBytes) }

// Step is a phase of a restore, for progress reports.
type Step string

// The steps.
const (
	StepDownload Step = "downloading the snapshot"
	StepSegments Step = "reading the changes"
	StepBase     Step = "reading the snapshot"
	StepWrite    Step = "writing the database"
)

func (a Archive) report(step Step, done, total int64) {
	if a.Progress != nil {
		a.Progress(step, done, total)
	}
}

// Point is a revision of a timeline, with a time at which it was the latest known revision.
type Point struct {
	Timeline string    `json:"timeline"`
	Revision int64     `json:"revision"`
	Time     time.Time `json:"time,omitzero"`
	// Behind is the archiver's lag while it catches up: writes between Time-Behind and Time may be missing.
	Behind time.Duration `json:"behind,omitempty"`
}

// String returns the point for messages.
func (p Point) String() string {
	if p.Time.IsZero() {
		return fmt.Sprintf("revision %d of timeline %s", p.Revision, p.Timeline)
	}
	return fmt.Sprintf("revision %d of timeline %s (%s)", p.Revision, p.Timeline, formatTime(p.Time))
}

// CompleteUntil returns the time up to which the point contains every write.
func (p Point) CompleteUntil() time.Time { return p.Time.Add(-p.Behind) }

// API returns the point for a status.
func (p Point) API() v1alpha2.ArchivePoint {
	return v1alpha2.ArchivePoint{Timeline: p.Timeline, Revision: p.Revision, Time: metav1.NewTime(p.CompleteUntil().Truncate(time.Second))}
}

func comparePoints(a, b Point) int {
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), a.Time.Compare(b.Time))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// The causes of a TargetError. encryption.ErrNoKey and encryption.ErrPlain are causes too.
var (
	ErrEmpty       = errors.New("there is no archive")
	ErrNoTimeline  = errors.New("the archive has no such timeline")
	ErrAmbiguous   = errors.New("the timeline is ambiguous")
	ErrBeforeStart = errors.New("no snapshot is old enough")
	ErrAfterEnd    = errors.New("the archive ends earlier")
	ErrOutdated    = errors.New("a snapshot is newer than the archive")
	ErrGap         = errors.New("the archive has a gap")
	ErrUncovered   = errors.New("the archive does not cover that time")
	ErrMissing     = errors.New("a segment is missing")
	ErrDamaged     = errors.New("the archive is damaged")
	ErrDiverged    = errors.New("two archivers have stored different data")
	ErrOverLimit   = errors.New("the archive exceeds a limit")
	ErrNewerFormat = errors.New("a newer version of the operator has written the archive")
)

// TargetError explains why a point cannot be restored. Unlike a store error, it is not worth a retry.
type TargetError struct {
	Cause  error
	Detail string
	// Nearest are points to use instead.
	Nearest []Point
}

// Error implements error.
func (e *TargetError) Error() string {
	text := e.Cause.Error() + ": " + e.Detail
	if len(e.Nearest) == 0 {
		return text
	}
	points := make([]string, len(e.Nearest))
	for i, p := range e.Nearest {
		points[i] = p.String()
	}
	return text + "; you can restore " + strings.Join(points, " or ")
}

// Unwrap returns the cause.
func (e *TargetError) Unwrap() error { return e.Cause }

func targetErrorf(cause error, format string, args ...any) *TargetError {
	return &TargetError{Cause: cause, Detail: fmt.Sprintf(format, args...)}
}
