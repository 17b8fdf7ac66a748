package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// save stores a snapshot, unless an earlier attempt has done that, and verifies the stored copy.
func (a *Agent) save(ctx context.Context, t task.Task, object store.ObjectHandle) (*v1alpha2.SnapshotArtifact, error) {
	began := a.Now()
	a.Progress.begin(stepConnecting, "", 0)
	stored, err := object.Stat(ctx)
	if err != nil {
		return nil, err
	}
	if stored != nil && stored.UID != t.UID {
		return nil, foreignError(t, object, stored)
	}
	sources, err := a.findSources(ctx, t)
	if err != nil && stored == nil {
		return nil, err
	}
	defer closeAll(sources)
	artifact, err := a.reuseOrSave(ctx, t, object, stored, sources, err)
	if err != nil {
		return nil, err
	}
	a.removePartial(ctx, t, object)
	artifact.TotalKeys = a.countKeys(ctx, sources, artifact.Revision)
	artifact.Duration = &metav1.Duration{Duration: a.Now().Sub(began).Round(time.Millisecond)}
	return artifact, a.recordBase(ctx, t, *artifact, takenAt(sources, stored))
}

// foreignError explains the usual cause of a name that is taken: the manifest of a deleted EtcdSnapshot was applied again.
func foreignError(t task.Task, object store.ObjectHandle, stored *store.ObjectInfo) error {
	err := fmt.Errorf("%s: %w", object.URI(), store.ErrForeign)
	if stored.Snapshot != t.Snapshot {
		return err
	}
	return fmt.Errorf("%w: an earlier EtcdSnapshot of this name stored it at %s", err, stored.Modified.UTC().Format(time.RFC3339))
}

// reuseOrSave uses the snapshot of an earlier attempt if it is intact, and otherwise stores a new one. noSource is the
// error of findSources, if any; it matters only if a new snapshot is needed.
func (a *Agent) reuseOrSave(
	ctx context.Context, t task.Task, object store.ObjectHandle, stored *store.ObjectInfo, sources []memberSource, noSource error,
) (*v1alpha2.SnapshotArtifact, error) {
	if stored != nil {
		artifact, err := a.verifyStored(ctx, object, stored.OwnerMetadata, transfer{stored: stored.Bytes})
		if err == nil || reasonOf(ctx, err) != task.SnapshotDamaged {
			return artifact, err
		}
		a.Log.Info("replacing the damaged snapshot of an earlier attempt", "uri", object.URI(), "error", err.Error())
		if noSource != nil {
			return nil, noSource
		}
		moveToEnd(sources, stored.Member) // its database may be damaged too
	}
	owner, sent, err := a.saveFromFirst(ctx, t, object, stored, sources)
	if err != nil {
		return nil, err
	}
	return a.verifyStored(ctx, object, owner, sent)
}

// saveFromFirst stores a snapshot from the first member that can provide one. over is the stored object to replace, or
// nil. It returns the facts about the member and the sent data.
func (a *Agent) saveFromFirst(
	ctx context.Context, t task.Task, object store.ObjectHandle, over *store.ObjectInfo, sources []memberSource,
) (store.OwnerMetadata, transfer, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var errs []error
	for i, from := range sources {
		snapshot, err := beginSnapshot(ctx, from.saver)
		if err != nil {
			a.Log.Info("a member cannot provide a snapshot", "member", from.Member, "error", err.Error())
			errs = append(errs, fmt.Errorf("%s: %w", from.Member, err))
			continue
		}
		sources[i] = sources[0]
		sources[0] = from // countKeys begins with the member that provided the snapshot
		sources[0].streamedAt = a.Now()
		owner := store.OwnerMetadata{
			UID: t.UID, Snapshot: t.Snapshot, Member: from.Member, EtcdVersion: from.status.Version,
			ClusterID: strconv.FormatUint(from.status.ClusterID, 16),
		}
		a.Log.Info("streaming", "member", from.Member, "bytes", snapshot.Bytes, "uri", object.URI())
		a.Progress.begin(stepStreaming, from.Member, snapshot.Bytes)
		sent, err := a.storeStream(ctx, cancel, t, object, over, owner, snapshot)
		return owner, sent, err
	}
	if ctx.Err() != nil {
		return store.OwnerMetadata{}, transfer{}, ctx.Err()
	}
	return store.OwnerMetadata{}, transfer{}, noSourceError(errs)
}

// catchUpTimeout limits how long a follower may take to catch up. After that the next member is used.
const catchUpTimeout = 10 * time.Second

// beginSnapshot first waits until the member has caught up. The snapshot of a lagging follower would miss writes that were acknowledged
// before the snapshot was requested.
func beginSnapshot(ctx context.Context, from etcd.Saver) (*etcd.Snapshot, error) {
	reading, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	if err := from.Read(reading); err != nil {
		return nil, fmt.Errorf("wait until the member has caught up with the leader: %w", err)
	}
	return from.Snapshot(ctx)
}

// storeStream stores the stream of a member. cancel stops the stream.
func (a *Agent) storeStream(
	ctx context.Context, cancel func(), t task.Task, object store.ObjectHandle, over *store.ObjectInfo, owner store.OwnerMetadata,
	snapshot *etcd.Snapshot,
) (transfer, error) {
	key, err := a.keyFor(t.Location)
	if err != nil {
		return transfer{}, err
	}
	stream, err := newSpool(a.Roots.Scratch, streamReader{snapshot})
	if err != nil {
		return transfer{}, err
	}
	defer func() {
		cancel()
		_ = stream.Close()
	}()
	body := checksum.NewReader(a.Progress.countReads(stream))
	sent := sizedData{body, snapshot.Bytes}
	storedBytes := body.BytesRead
	if t.Compression == v1alpha2.CompressionZstd || key != "" {
		packed := pack(body, t.Compression, key)
		defer packed.Close()
		data := newHashReader(packed)
		sent = sizedData{data, snapshot.Bytes + snapshot.Bytes/100} // incompressible data grows slightly
		storedBytes = func() int64 { return data.size }
	}
	if err := object.Write(ctx, owner, over, sent); err != nil {
		return transfer{}, err
	}
	size := body.BytesRead()
	if size != snapshot.Bytes {
		return transfer{}, withReason(task.StreamBroken,
			fmt.Errorf("the member announced a snapshot of %d bytes, but sent %d", snapshot.Bytes, size))
	}
	a.Log.Info("stored", "uri", object.URI(), "bytes", size)
	return transfer{size: size, stored: storedBytes(), checksum: sent.Sum()}, nil
}

// streamReader gives errors of a stream from another Pod the reason StreamBroken.
type streamReader struct{ from io.Reader }

func (b streamReader) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	if err == nil || isEndOfData(err) {
		return n, err
	}
	return n, withReason(task.StreamBroken, err)
}

// countKeys asks the members for the number of keys at the revision. If a member has compacted the revision, the others have too, and the
// number stays unknown.
func (a *Agent) countKeys(ctx context.Context, sources []memberSource, revision int64) *int64 {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	for _, s := range sources {
		count, err := s.saver.CountKeys(ctx, revision)
		if err == nil {
			return &count
		}
		a.Log.Info("a member cannot count the keys", "member", s.Member, "revision", revision, "error", err.Error())
		if errors.Is(err, etcd.ErrCompacted) {
			break
		}
	}
	return nil
}

// countTimeout is long enough to count millions of keys.
const countTimeout = 30 * time.Second
