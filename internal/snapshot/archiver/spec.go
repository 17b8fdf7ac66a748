package archiver

import (
	"bytes"
	"context"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// recordSpecs archives each new EtcdCluster spec from Orders.Spec, until ctx is canceled.
func (a *Archiver) recordSpecs(ctx context.Context) {
	var stored []byte
	for wait(ctx, a.Limits.Probe) {
		spec := a.status.read().orders.Spec
		from := archive.Point{Timeline: a.Timeline.ID, Revision: a.recorder.last(), Time: a.Now()}
		if len(spec) == 0 || from.Revision == 0 || bytes.Equal(spec, stored) {
			continue
		}
		put := func(ctx context.Context, in archive.Archive) error { return in.PutSpec(ctx, from, spec) }
		if a.retry(ctx, componentSpec, func() error { return a.inStore(ctx, put) }) {
			stored = spec
		}
	}
}
