package archive

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// specRecord stores a change of the EtcdCluster's spec.
type specRecord struct {
	versioned
	Spec json.RawMessage `json:"spec"`
}

// storedSpec is the metadata encoded in a specRecord's object name.
type storedSpec struct {
	store.Object
	from   Point
	digest string
}

func specFolder(id string) string { return rootFolder + id + "/spec/" }

var specPattern = regexp.MustCompile(`^archive/([0-9a-f]{1,16})/spec/(\d+)-([0-9T.]+Z)-([0-9a-f]+)\.json$`)

func parseSpec(o store.Object) (storedSpec, bool) {
	fields := specPattern.FindStringSubmatch(o.Name)
	if fields == nil {
		return storedSpec{}, false
	}
	revision, errRevision := parseRevision(fields[2])
	at, errTime := time.Parse(timeLayout, fields[3])
	return storedSpec{o, Point{Timeline: fields[1], Revision: revision, Time: at}, fields[4]}, errRevision == nil && errTime == nil
}

// specs returns the stored specs of a timeline, oldest first.
func (a Archive) specs(ctx context.Context, timeline string) ([]storedSpec, error) {
	all, err := list(ctx, a.Folder, store.Listing{Prefix: specFolder(timeline)}, parseSpec)
	slices.SortFunc(all, func(x, y storedSpec) int { return comparePoints(x.from, y.from) })
	return all, err
}

// PutSpec records the spec that applies from a point on. It does nothing if the spec is unchanged.
func (a Archive) PutSpec(ctx context.Context, from Point, spec json.RawMessage) error {
	all, err := a.specs(ctx, from.Timeline)
	if err != nil {
		return err
	}
	digest := fmt.Sprintf("%.8x", sha256.Sum256(spec))
	if len(all) > 0 {
		last := all[len(all)-1]
		if last.digest == digest {
			return nil
		}
		from.Time = later(from.Time, last.from.Time.Add(time.Millisecond))
	}
	name := fmt.Sprintf("%s%d-%s-%s.json", specFolder(from.Timeline), from.Revision, from.Time.UTC().Format(timeLayout), digest)
	return a.putRecord(ctx, name, specRecord{versioned{Format}, spec})
}

// SpecAt returns the spec that the cluster had at the point of a plan. That is the spec in the base snapshot's record, unless a later one
// is recorded.
func (a Archive) SpecAt(ctx context.Context, p Plan) (json.RawMessage, error) {
	all, err := a.specs(ctx, p.Timeline)
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Backward(all) {
		isAfterTime := !p.SampledUntil.IsZero() && s.from.Time.After(p.SampledUntil)
		isLater := s.from.Revision > p.Revision || isAfterTime
		if isLater || comparePoints(s.from, p.Base.Point) < 0 {
			continue
		}
		if record, err := a.readSpec(ctx, s.Name); !errors.Is(err, ErrDamaged) {
			return record.Spec, err
		}
	}
	return p.Record.Spec, nil
}

// readSpec also reads the record of a base, which has the same field.
func (a Archive) readSpec(ctx context.Context, name string) (specRecord, error) {
	return readRecord(ctx, a, name, maxRecordBytes, func(specRecord) error { return nil })
}

// RecordedSpec is a spec, with the name of the object that has it.
type RecordedSpec struct {
	Object string
	Spec   json.RawMessage
}

// NewestSpec returns the latest spec of a timeline, and skips the download if known is still current. It also considers base records,
// because a stored archive may have the spec only there.
func (a Archive) NewestSpec(ctx context.Context, o TimelineSummary, known RecordedSpec) (RecordedSpec, error) {
	all, err := listVisible(ctx, a.Folder, store.Listing{Prefix: specFolder(o.ID)}, parseSpec)
	if err != nil {
		return known, err
	}
	for _, b := range o.Bases {
		all = append(all, storedSpec{Name: b.name(), from: b.Point})
	}
	if len(all) == 0 {
		return RecordedSpec{}, nil
	}
	newest := slices.MaxFunc(all, func(x, y storedSpec) int { return comparePoints(x.from, y.from) })
	if newest.Name == known.Object {
		return known, nil
	}
	record, err := a.readSpec(ctx, newest.Name)
	if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, store.ErrNotFound) {
		return known, err
	}
	return RecordedSpec{Object: newest.Name, Spec: record.Spec}, nil
}

func (a Archive) pruneSpecs(ctx context.Context, r retention) error {
	all, err := a.specs(ctx, r.ID)
	if err != nil {
		return err
	}
	var expired []string
	for _, s := range all {
		if s.HiddenVersion == "" && r.hasExpired(s.from) {
			expired = append(expired, s.Name)
		}
	}
	return a.deleteAll(ctx, expired)
}
