package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// maxRecordBytes is more than Kubernetes allows for a spec.
const maxRecordBytes = 4 << 20

// Timeline describes the history of one cluster ID. Each restore begins a new one.
type Timeline struct {
	ID string `json:"id"`
	// Namespace, Name and UID are those of the EtcdCluster.
	Namespace string    `json:"namespace,omitempty"`
	Name      string    `json:"name,omitempty"`
	UID       string    `json:"uid,omitempty"`
	Start     time.Time `json:"start,omitzero"`
	// Parent is the timeline from which the cluster was restored, if it was.
	Parent         string `json:"parent,omitempty"`
	ParentRevision int64  `json:"parentRevision,omitempty"`
	// Ancestors are the points from which the parent and those before it began. Their timelines may be in another prefix.
	Ancestors []Point `json:"ancestors,omitempty"`
}

// TimelineOf returns the record for a cluster ID of the cluster in the settings.
func TimelineOf(s task.ArchiveSettings, clusterID string, start time.Time) Timeline {
	t := Timeline{ID: clusterID, Namespace: s.Namespace, Name: s.Cluster, UID: s.ClusterUID, Start: start.UTC()}
	if s.Parent != nil {
		t.Parent, t.ParentRevision = s.Parent.Timeline, s.Parent.Revision
	}
	for _, p := range s.Ancestors {
		t.Ancestors = append(t.Ancestors, Point{Timeline: p.Timeline, Revision: p.Revision})
	}
	return t
}

// BaseRecord makes a snapshot a base. It has all that a restore needs when Kubernetes is gone.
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
	if err := json.Unmarshal(r.Spec, &spec); err != nil {
		return nil, fmt.Errorf("decode the spec in the record of %s: %w", r.Snapshot, err)
	}
	return spec, nil
}

type versioned struct {
	Format int `json:"format"`
}

// PutTimeline stores the record of a timeline, unless it has one.
func (a Archive) PutTimeline(ctx context.Context, t Timeline) error {
	if !isTimelineID(t.ID) {
		return fmt.Errorf("record the timeline: %q is not a cluster ID", t.ID)
	}
	// Some stores would replace the record. Listing needs no right to read.
	for _, err := range a.Folder.List(ctx, store.Listing{Prefix: timelineName(t.ID)}) {
		return err
	}
	return a.putRecord(ctx, timelineName(t.ID), struct {
		versioned
		Timeline
	}{versioned{Format}, t})
}

// PutBase records a stored snapshot as a base. It can be repeated.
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
func (a Archive) ReadBase(ctx context.Context, b Base) (r BaseRecord, err error) {
	if err := a.readRecord(ctx, b.name(), &r); err != nil {
		return BaseRecord{}, err
	}
	if r.Snapshot != b.Snapshot.Name || r.Artifact.Revision != b.Revision || r.Artifact.ClusterID != b.Timeline {
		return BaseRecord{}, refusal(ErrDamaged, "%s describes another snapshot than its name", b.name())
	}
	return r, nil
}

// readTimeline does without a missing or damaged record, because the data can still be restored.
func (a Archive) readTimeline(ctx context.Context, id string) (t Timeline, err error) {
	if err = a.readRecord(ctx, timelineName(id), &t); errors.Is(err, store.ErrNothing) || errors.Is(err, ErrDamaged) {
		return Timeline{ID: id}, nil
	}
	t.ID = id
	return t, err
}

func (a Archive) readRecord(ctx context.Context, name string, into any) error {
	text, err := a.get(ctx, store.Object{Name: name}, maxRecordBytes)
	if err != nil {
		return err
	}
	var v versioned
	if json.Unmarshal(text, &v) == nil && v.Format > Format {
		return newerFormat(name, v.Format)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return refusal(ErrDamaged, "decode %s: %v", name, err)
	}
	return nil
}

func newerFormat(name string, format int) error {
	return refusal(ErrNewerFormat, "%s has format %d, and this program reads format %d", name, format, Format)
}
