package shard

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// minSilence is how long even a released Lease must stay unchanged, so that another replica of its shard can take it first.
const minSilence = 10 * time.Second

// leaseWatch tracks the Leases of other shards. Like leader election, it compares no clocks: it measures how long a Lease stays unchanged.
type leaseWatch struct {
	mu       sync.Mutex
	byShard  map[string]sighting
	together atomic.Bool // the Lease of the default shard was found
}

// sighting records when one resourceVersion of a Lease was first and last seen.
type sighting struct {
	version     string // empty if the Lease does not exist
	first, last time.Time
	duration    time.Duration
}

func (s sighting) hasRunOut() bool { return s.last.Sub(s.first) >= s.duration }

// readLease returns what is known of a shard's Lease. It reads the Lease again unless the last reading is younger than maxAge.
func (k *Keeper) readLease(ctx context.Context, shard string, maxAge time.Duration) (sighting, error) {
	if k.LeaseNamespace == "" {
		return sighting{}, errors.New("cannot take over a cluster from another shard without leader election")
	}
	w := &k.leases
	w.mu.Lock()
	defer w.mu.Unlock()
	s, known := w.byShard[shard]
	readAt := k.Now()
	if known && readAt.Sub(s.last) < maxAge {
		return s, nil
	}
	var lease coordinationv1.Lease
	err := k.APIReader.Get(ctx, types.NamespacedName{Namespace: k.LeaseNamespace, Name: kube.LeaseOf(shard)}, &lease)
	if client.IgnoreNotFound(err) != nil {
		return s, fmt.Errorf("get the Lease of shard %s: %w", shard, err)
	}
	// A missing Lease has no resourceVersion. After a long gap between two reads, it may have existed in the meantime.
	mayHaveExisted := s.version == "" && readAt.Sub(s.last) > minSilence
	if !known || s.version != lease.ResourceVersion || mayHaveExisted {
		s = sighting{version: lease.ResourceVersion, first: k.Now(), duration: k.LeaseDuration}
	}
	if seconds := lease.Spec.LeaseDurationSeconds; seconds != nil {
		s.duration = max(time.Duration(*seconds)*time.Second, minSilence)
	}
	s.last = readAt
	if w.byShard == nil {
		w.byShard = map[string]sighting{}
	}
	w.byShard[shard] = s
	return s, nil
}

// checkNamespace fails if this shard runs in a different namespace than the default shard. It would see none of the other shards'
// Leases, and conclude that they have all stopped.
func (k *Keeper) checkNamespace(ctx context.Context) error {
	if k.Name == v1alpha2.DefaultShard || k.leases.together.Load() {
		return nil
	}
	s, err := k.readLease(ctx, v1alpha2.DefaultShard, progress.RetryDelay)
	if err != nil {
		return err
	}
	if s.version == "" {
		return fmt.Errorf("namespace %s has no Lease %s: install shard %s beside the default installation, and turn on leader election in both",
			k.LeaseNamespace, v1alpha2.OperatorLease, k.Name)
	}
	k.leases.together.Store(true)
	return nil
}
