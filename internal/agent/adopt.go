package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// adopt verifies the snapshot that an earlier EtcdSnapshot of this name stored, and returns its description and upload time. It must match
// the expected checksum, or else the original UID. If neither is known, any snapshot that the operator wrote is accepted.
func (a *Agent) adopt(ctx context.Context, t task.Task) (*v1alpha2.SnapshotArtifact, time.Time, error) {
	object, err := a.object(task.Save, t)
	if err != nil {
		return nil, time.Time{}, err
	}
	stored, err := object.Stat(ctx)
	switch {
	case err != nil:
		return nil, time.Time{}, err
	case stored == nil:
		return nil, time.Time{}, fmt.Errorf("adopt %s: %w", object.URI(), store.ErrNotFound)
	case t.Expect.Checksum == "" && (stored.UID == "" || stored.UID != cmp.Or(t.OriginalUID, stored.UID)):
		return nil, time.Time{}, fmt.Errorf("adopt %s: %w", object.URI(), store.ErrForeign)
	}
	found, err := a.verifyStored(ctx, object, stored.OwnerMetadata, transfer{stored: stored.Bytes, size: t.Expect.SizeBytes})
	if errors.Is(err, errOtherSnapshot) {
		return nil, time.Time{}, fmt.Errorf("adopt %s: %w: it is larger", object.URI(), store.ErrForeign)
	}
	if err != nil {
		return nil, time.Time{}, err
	}
	if t.Expect.Checksum != "" && found.Checksum != t.Expect.Checksum {
		return nil, time.Time{}, fmt.Errorf("adopt %s: %w: it has another checksum", object.URI(), store.ErrForeign)
	}
	found.TotalKeys = t.Expect.TotalKeys
	found.Duration = t.Expect.Duration
	// A tool that copies a bucket may drop the metadata with these facts.
	found.EtcdVersion = cmp.Or(found.EtcdVersion, t.Expect.EtcdVersion)
	found.ClusterID = cmp.Or(found.ClusterID, t.Expect.ClusterID)
	return found, stored.Modified, nil
}
