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

// minLeaseDuration is how long even a released Lease must stay unchanged, so that another replica of its shard can take it first.
const minLeaseDuration = 10 * time.Second

// leaseWatch tracks the Leases of other shards. Like leader election, it compares no clocks: it measures how long a Lease stays unchanged.
type leaseWatch struct {
	mu         sync.Mutex
	byShard    map[string]leaseObservation
	sawDefault atomic.Bool // the Lease of the default shard was found
}

// leaseObservation records when one resourceVersion of a Lease was first and last seen.
type leaseObservation struct {
	version     string // empty if the Lease does not exist
	first, last time.Time
	duration    time.Duration
}

func (s leaseObservation) hasExpired() bool { return s.last.Sub(s.first) >= s.duration }

// readLease returns what is known of a shard's Lease. It reads the Lease again unless the last reading is younger than maxAge.
func (r *Reconciler) readLease(ctx context.Context, shard string, maxAge time.Duration) (leaseObservation, error) {
	if r.LeaseNamespace == "" {
		return leaseObservation{}, errors.New("cannot take over a cluster from another shard without leader election")
	}
	w := &r.leases
	w.mu.Lock()
	defer w.mu.Unlock()
	s, known := w.byShard[shard]
	readAt := r.Now()
	if known && readAt.Sub(s.last) < maxAge {
		return s, nil
	}
	var lease coordinationv1.Lease
	err := r.APIReader.Get(ctx, types.NamespacedName{Namespace: r.LeaseNamespace, Name: kube.LeaseOf(shard)}, &lease)
	if client.IgnoreNotFound(err) != nil {
		return s, fmt.Errorf("get the Lease of shard %s: %w", shard, err)
	}
	// A missing Lease has no resourceVersion. After a long gap between two reads, it may have existed in the meantime.
	mightHaveExisted := s.version == "" && readAt.Sub(s.last) > minLeaseDuration
	if !known || s.version != lease.ResourceVersion || mightHaveExisted {
		s = leaseObservation{version: lease.ResourceVersion, first: r.Now(), duration: r.LeaseDuration}
	}
	if seconds := lease.Spec.LeaseDurationSeconds; seconds != nil {
		s.duration = max(time.Duration(*seconds)*time.Second, minLeaseDuration)
	}
	s.last = readAt
	if w.byShard == nil {
		w.byShard = map[string]leaseObservation{}
	}
	w.byShard[shard] = s
	return s, nil
}

// checkNamespace fails if this shard runs in a different namespace than the default shard. It would see none of the other shards'
// Leases, and conclude that they have all stopped.
func (r *Reconciler) checkNamespace(ctx context.Context) error {
	if r.Name == v1alpha2.DefaultShard || r.leases.sawDefault.Load() {
		return nil
	}
	s, err := r.readLease(ctx, v1alpha2.DefaultShard, progress.RetryDelay)
	if err != nil {
		return err
	}
	if s.version == "" {
		return fmt.Errorf("namespace %s has no Lease %s: install shard %s beside the default installation, and turn on leader election in both",
			r.LeaseNamespace, v1alpha2.OperatorLease, r.Name)
	}
	r.leases.sawDefault.Store(true)
	return nil
}
