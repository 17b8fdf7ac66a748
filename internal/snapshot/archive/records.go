package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/untrusted"
)

const (
	// maxRecordBytes is more than Kubernetes allows for a spec.
	maxRecordBytes = 4 << 20
	// maxFactsBytes limits the record of a timeline, and the artifact of a base. Readers keep all of them in memory.
	maxFactsBytes = 16 << 10
	// maxSpecValues limits the memory of a decoded spec: three bytes of JSON can become a large struct.
	maxSpecValues = 100_000
)

// Timeline describes the history of one cluster ID. Each restore begins a new one.
type Timeline struct {
	ID string `json:"id"`
	// Namespace, Name and UID identify the EtcdCluster.
	Namespace string    `json:"namespace,omitempty"`
	Name      string    `json:"name,omitempty"`
	UID       string    `json:"uid,omitempty"`
	Start     time.Time `json:"start,omitzero"`
	// Parent is the timeline from which the cluster was restored, if it was.
	Parent         string `json:"parent,omitempty"`
	ParentRevision int64  `json:"parentRevision,omitempty"`
	// Ancestors are the restore points of the parent and of its own ancestors. Their timelines may be under another prefix.
	Ancestors []Point `json:"ancestors,omitempty"`
}

// TimelineOf returns the record for a cluster ID of the cluster in the settings.
func TimelineOf(s task.ArchiveSettings, clusterID string, start time.Time) Timeline {
	t := Timeline{ID: clusterID, Namespace: s.Namespace, Name: s.Cluster, UID: s.ClusterUID, Start: start.UTC()}
	if s.Parent != nil {
		t.Parent = s.Parent.Timeline
		t.ParentRevision = s.Parent.Revision
	}
	for _, p := range s.Ancestors {
		t.Ancestors = append(t.Ancestors, Point{Timeline: p.Timeline, Revision: p.Revision})
	}
	return t
}

// BaseRecord registers a snapshot as a base snapshot. It has all that a restore needs if the Kubernetes objects are lost.
type BaseRecord struct {
	// Snapshot is the name of the object in the folder.
	Snapshot string `json:"snapshot"`
	// Time is soon after the member began to send the snapshot, and never before.
	Time     time.Time                 `json:"time"`
	Artifact v1alpha2.SnapshotArtifact `json:"artifact"`
	// Spec is the spec of the EtcdCluster.
	Spec json.RawMessage `json:"spec,omitempty"`
}

// ClusterSpec decodes the spec. It returns nil if the record has none.
func (r BaseRecord) ClusterSpec() (spec *v1alpha2.EtcdClusterSpec, err error) {
	if len(r.Spec) == 0 {
		return nil, nil
	}
	if bytes.Count(r.Spec, []byte(",")) > maxSpecValues {
		return nil, fmt.Errorf("decode the spec in the record of %s: it has more than %d values", r.Snapshot, maxSpecValues)
	}
	if spec, err = untrusted.Decode[*v1alpha2.EtcdClusterSpec](r.Spec); err != nil {
		return nil, fmt.Errorf("decode the spec in the record of %s: %w", r.Snapshot, err)
	}
	return spec, nil
}

// OmittedSettings names the settings of the cluster that its recorded spec lacks. ClusterSpec reports a spec that cannot be decoded.
func (r BaseRecord) OmittedSettings() []string {
	if spec, err := r.ClusterSpec(); spec == nil || err != nil {
		return nil
	}
	recorded, _ := untrusted.Decode[task.RecordedSpec](r.Spec)
	return recorded.Omitted
}

type versioned struct {
	Format int `json:"format"`
}

// PutTimeline stores the record of a timeline, unless it has one.
func (a Archive) PutTimeline(ctx context.Context, t Timeline) error {
	if !isTimelineID(t.ID) {
		return fmt.Errorf("record the timeline: %q is not a cluster ID", t.ID)
	}
	// Return if the record exists, because some stores would overwrite it. A listing needs no read permission.
	for _, err := range a.Folder.List(ctx, store.Listing{Prefix: timelineName(t.ID)}) {
		return err
	}
	return a.putRecord(ctx, timelineName(t.ID), struct {
		versioned
		Timeline
	}{versioned{Format}, t})
}

// PutBase records a stored snapshot as a base. It is idempotent.
func (a Archive) PutBase(ctx context.Context, r BaseRecord) error {
	r.Time = roundUp(r.Time, time.Millisecond)
	point := Point{Timeline: r.Artifact.ClusterID, Revision: r.Artifact.Revision, Time: r.Time}
	name := Base{point, store.Object{Name: r.Snapshot}}.name()
	if _, valid := parseBase(store.Object{Name: name}); !valid || r.Time.IsZero() {
		return fmt.Errorf("record the snapshot as %s: its cluster ID, revision, time or name is missing or invalid", name)
	}
	return a.putRecord(ctx, name, struct {
		versioned
		BaseRecord
	}{versioned{Format}, r})
}

func (a Archive) putRecord(ctx context.Context, name string, record any) error {
	text, err := json.MarshalIndent(record, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	if err := a.Folder.Put(ctx, name, append(text, '\n')); !errors.Is(err, store.ErrExists) {
		return err
	}
	return nil
}

// ReadBase reads the record of a base.
func (a Archive) ReadBase(ctx context.Context, b Base) (BaseRecord, error) {
	return readRecord(ctx, a, b.name(), maxRecordBytes, func(r BaseRecord) error {
		if r.Snapshot != b.Snapshot.Name || r.Artifact.Revision != b.Revision || r.Artifact.ClusterID != b.Timeline {
			return errors.New("does not match the snapshot in its name")
		}
		if text, _ := json.Marshal(r.Artifact); len(text) > maxFactsBytes {
			return fmt.Errorf("describes its snapshot with more than %d KiB", maxFactsBytes>>10)
		}
		return nil
	})
}

// readTimeline tolerates a missing, cold or damaged record, because the data can still be restored.
func (a Archive) readTimeline(ctx context.Context, id string) (Timeline, error) {
	t, err := readRecord(ctx, a, timelineName(id), maxFactsBytes, Timeline.check)
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCold) || errors.Is(err, ErrDamaged) {
		err = nil
	}
	t.ID = id
	return t, err
}

func (t Timeline) check() error {
	isInvalid := func(p Point) bool { return !isRevision(p.Revision) }
	if len(t.Ancestors) > maxAncestors || !isRevision(t.ParentRevision) || slices.ContainsFunc(t.Ancestors, isInvalid) {
		return errors.New("has too many ancestors, or an invalid revision")
	}
	return nil
}

// readRecord returns the oldest version of a record that passes check. An error of check is printed after the record's name.
func readRecord[R any](ctx context.Context, a Archive, name string, limit int64, check func(R) error) (R, error) {
	return readOriginal(ctx, a.Folder, store.Object{Name: name}, func(version store.Object) (none R, _ error) {
		text, err := a.get(ctx, version, limit)
		if err != nil {
			return none, err
		}
		var v versioned
		if json.Unmarshal(text, &v) == nil && v.Format > Format {
			return none, newerFormat(name, v.Format)
		}
		var record R
		if err := json.Unmarshal(text, &record); err != nil {
			return none, targetErrorf(ErrDamaged, "decode %s: %v", name, err)
		}
		if err := check(record); err != nil {
			return none, targetErrorf(ErrDamaged, "%s %v", name, err)
		}
		return record, nil
	})
}

func newerFormat(name string, format int) error {
	return targetErrorf(ErrNewerFormat, "%s has format %d, and this program reads format %d", name, format, Format)
}
