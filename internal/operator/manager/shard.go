package manager

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// Shard says which clusters this installation manages. The zero value means all.
type Shard struct {
	// Name gives the installation its own Lease; empty means the default shard.
	Name string
	// Selector selects EtcdClusters by their labels.
	Selector string
}

func (s *Shard) addFlags(fs *pflag.FlagSet) {
	fs.StringVar(&s.Name, "shard", "", "shard name of this installation, if it divides the clusters with the default installation")
	fs.StringVar(&s.Selector, "cluster-selector", "", "label selector of the EtcdClusters to manage, such as shard=b; empty means all")
}

func (s *Shard) name() string { return cmp.Or(s.Name, v1alpha2.DefaultShard) }

func (s *Shard) selector() (labels.Selector, error) {
	selector, err := labels.Parse(s.Selector)
	if err != nil {
		return nil, fmt.Errorf("--cluster-selector must be a label selector such as shard=b or !shard, not %q: %w", s.Selector, err)
	}
	return selector, nil
}

func (s *Shard) validate(elects bool) error {
	switch selector, err := s.selector(); {
	case err != nil:
		return err
	case len(validation.IsDNS1123Label(s.name())) > 0:
		return fmt.Errorf("--shard must be a name of at most 63 lower-case letters, digits and hyphens, not %q", s.Name)
	case s.name() != v1alpha2.DefaultShard && selector.Empty():
		return errors.New("--shard needs --cluster-selector")
	case !selector.Empty() && !elects:
		return errors.New("--cluster-selector needs --leader-elect: its Lease shows the other shards that this one is running")
	}
	return nil
}

// newShardReconciler uses the unwrapped clients, because the shard controller must see every cluster.
func newShardReconciler(mgr ctrl.Manager, o Options, leaseNamespace string) (*shard.Reconciler, error) {
	selector, err := o.Shard.selector()
	if err != nil {
		return nil, err
	}
	recorder := operator.NewRecorder(mgr)
	r := &shard.Reconciler{
		Name: o.Shard.name(), Selector: selector, LeaseNamespace: leaseNamespace, LeaseDuration: leaseDuration, StartRate: o.Limits.StartRate,
		Client: mgr.GetClient(), APIReader: mgr.GetAPIReader(), Recorder: recorder, Now: clock.RealClock{}.Now,
	}
	metrics.AddShards(ctrlmetrics.Registry, func() map[string]bool { return r.KnownShards(mgr.Elected()) })
	return r, nil
}

// unusedLease is always free. It stands in for the Lease of version 0.5, which only the default shard holds.
type unusedLease struct{ resourcelock.Interface }

func (unusedLease) Get(context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	return &resourcelock.LeaderElectionRecord{}, nil, nil
}
func (unusedLease) Update(context.Context, resourcelock.LeaderElectionRecord) error { return nil }
func (unusedLease) Describe() string                                                { return "no other Lease" }
