package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/patch"
)

// laggingFleet is a cache that shows no cluster yet.
type laggingFleet struct {
	client.Reader
	lists int
}

func (f *laggingFleet) List(context.Context, client.ObjectList, ...client.ListOption) error {
	f.lists++
	return nil
}

func TestOneOfManyClustersWithTheSameScheduleTriesAPatch(t *testing.T) {
	now := time.Unix(3600, 0)
	due := patch.Cluster{
		NextRun: now, Now: now, Enabled: true, Current: "3.6.14", Newest: "3.6.17",
		RunAfter: func(t time.Time) time.Time { return t.Truncate(time.Hour).Add(time.Hour) },
	}
	var fleet patchFleet
	var cache laggingFleet
	var started atomic.Int32
	var all sync.WaitGroup
	for range 1000 {
		all.Go(func() {
			if d, _ := fleet.decide(t.Context(), &cache, &v1alpha2.EtcdCluster{}, due); d.Target != "" {
				started.Add(1)
			}
		})
	}
	all.Wait()
	if started.Load() != 1 || cache.lists != 1 {
		t.Errorf("%d clusters started after %d lists", started.Load(), cache.lists)
	}
}
