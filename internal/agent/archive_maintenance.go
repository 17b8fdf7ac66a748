package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveOfSnapshot returns the archive under the same prefix as a snapshot, and the snapshot's name relative to that prefix.
func (a *Agent) archiveOfSnapshot(exact v1alpha2.SnapshotLocation) (in archive.Archive, name string, err error) {
	prefix, name := path.Split(task.KeyOf(exact))
	in.Reader.RefusesPlain = exact.RequireEncryption
	if in.Keys, err = a.keys(); err == nil {
		in.Folder, err = a.folder(task.WithKey(exact, prefix))
	}
	return in, name, err
}

// recordBase registers a saved snapshot as a base snapshot, on which a restore can replay the archived changes. It does nothing if the
// task has no archive. If the registration fails, the next attempt reuses the stored snapshot.
func (a *Agent) recordBase(ctx context.Context, t task.Task, saved v1alpha2.SnapshotArtifact, takenAt time.Time) error {
	if t.Archive == nil || !task.InBucket(t.Location) {
		return nil
	}
	if !t.Exact {
		t.Location = task.StoredAt(t.Snapshot, t.Location, t.Compression)
	}
	in, name, err := a.archiveOfSnapshot(t.Location)
	if err != nil {
		return err
	}
	if takenAt, err = a.baseTime(ctx, in, saved.ClusterID, takenAt); err != nil {
		return err
	}
	if t.ClusterID == "" || t.ClusterID == saved.ClusterID { // an earlier attempt may have saved the cluster before a recovery
		if err := in.PutTimeline(ctx, archive.TimelineOf(*t.Archive, saved.ClusterID, takenAt)); err != nil {
			return err
		}
	}
	return in.PutBase(ctx, archive.BaseRecord{Snapshot: name, Time: takenAt, Artifact: saved, Spec: t.Archive.Spec})
}

// baseTime corrects a snapshot's time if this node's clock is known to be behind. Otherwise the snapshot would be backdated, and a restore
// to just before an accident could start from data that includes it.
func (a *Agent) baseTime(ctx context.Context, in archive.Archive, timeline string, takenAt time.Time) (time.Time, error) {
	last, _, err := in.LastSegment(ctx, timeline)
	if passed := last.ClockLowerBound(); passed.Sub(a.Now()) > archive.MaxClockSkew && passed.After(takenAt) {
		return passed, err
	}
	return takenAt, err
}

// takenAt returns a time shortly after the snapshot stream began. For a snapshot from an earlier attempt, it uses the store's timestamp.
func takenAt(sources []memberSource, earlier *store.ObjectInfo) time.Time {
	wasStreamed := len(sources) > 0 && !sources[0].streamedAt.IsZero()
	if wasStreamed || earlier == nil {
		return sources[0].streamedAt
	}
	return earlier.Modified.Add(time.Second) // stores truncate to seconds
}

func (a *Agent) prune(ctx context.Context, t task.Task) error {
	if t.Archive == nil || t.Archive.Namespace == "" || t.Archive.Cluster == "" {
		return withReason(task.BadTask, fmt.Errorf("%w: pruning needs the settings of the archive, with the cluster's name", errTask))
	}
	folder, err := a.folder(t.Location)
	if err != nil {
		return err
	}
	pruned, err := archive.Archive{Folder: folder}.PruneFor(ctx, *t.Archive)
	a.Log.Info("pruned the archive", "uri", folder.URI(), "segments", pruned.Segments, "bytes", pruned.Bytes)
	return err
}

// maxProofMessage keeps the report within its size limit, even if JSON needs six bytes for each character.
const maxProofMessage = 500

// proveArchive checks that replaying the archive on the previous snapshot reproduces file. It returns nil if the task has no archive.
func (a *Agent) proveArchive(ctx context.Context, t task.Task, file string) *task.ArchiveProof {
	if t.Archive == nil || !task.InBucket(t.Location) {
		return nil
	}
	from, err := a.compareWithArchive(ctx, t, file)
	to := fmt.Sprintf("%s (revision %d)", path.Base(task.KeyOf(t.Location)), t.Expect.Revision)
	isFault := func(fault error) bool { return errors.Is(err, fault) }
	var proof task.ArchiveProof
	switch {
	case err == nil:
		proof.Proven = true
		proof.Message = fmt.Sprintf("%s and the archived changes reproduce %s", from, to)
	case slices.ContainsFunc([]error{archive.ErrMismatch, archive.ErrDamaged, archive.ErrMissing, archive.ErrDiverged}, isFault),
		reasonOf(ctx, err) == task.SnapshotDamaged:
		proof.Broken = true
		proof.Message = fmt.Sprintf("%s and the archived changes do not reproduce %s: %v", from, to, err)
	default:
		proof.Message = fmt.Sprintf("the archive was not compared with %s: %v", to, err)
	}
	a.Log.Info("checked the archive", "result", proof.Message)
	proof.Message = strings.ToValidUTF8(proof.Message[:min(len(proof.Message), maxProofMessage)], "")
	return &proof
}

// compareWithArchive replays the archive on the previous snapshot, and compares the result with file. from describes that previous
// snapshot, for messages.
func (a *Agent) compareWithArchive(ctx context.Context, t task.Task, file string) (from string, err error) {
	from = "the previous snapshot"
	in, _, err := a.archiveOfSnapshot(t.Location)
	if err != nil {
		return from, err
	}
	plan, err := a.awaitProofPlan(ctx, in, t)
	if err != nil {
		return from, err
	}
	from = fmt.Sprintf("%s (revision %d)", plan.Base.Snapshot.Name, plan.Base.Revision)
	base := filepath.Join(filepath.Dir(file), "base.db")
	defer func() { _ = os.Remove(base) }()
	stored := inFolder{in.Folder, plan.Base.Snapshot}
	if _, err := a.downloadSaved(ctx, task.Task{Location: t.Location, Expect: plan.Record.Artifact}, stored, base); err != nil {
		return from, err
	}
	return from, in.Prove(ctx, plan, base, file)
}

// awaitProofPlan gives the archiver time to store the revision of a new snapshot.
func (a *Agent) awaitProofPlan(ctx context.Context, in archive.Archive, t task.Task) (archive.Plan, error) {
	for tooLong := time.After(a.RetryTimeout + t.Archive.Period); ; {
		plan, err := in.PlanProof(ctx, t.Expect.ClusterID, t.Expect.Revision)
		if !errors.Is(err, archive.ErrAfterEnd) {
			return plan, err
		}
		select {
		case <-tooLong:
			return plan, err
		case <-ctx.Done():
			return plan, ctx.Err()
		case <-time.After(task.DefaultPeriod):
		}
	}
}
