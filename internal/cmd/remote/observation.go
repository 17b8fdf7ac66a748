package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Observation is the result of observing a cluster once.
type Observation struct {
	At      time.Time
	Cluster *v1alpha2.EtcdCluster // its spec has the version that members should run

	WithheldVersion string // the stored spec.version, if that is a downgrade without consent

	// Unreachable is the reason why no member could be reached, or nil. If it is set, do not rely on Decision or on the health of
	// members: only the Kubernetes objects in Cluster and State are known.
	Unreachable error
	State       *observe.State // nil if the user may not read the objects of the cluster, such as its Pods

	OperatorAbsentFor time.Duration // time since the operator was last active; 0 if it runs, or if this is unknown

	PlannerInput model.Cluster    // the input of the operator's rules; its Members have the same order as State.Members
	Decision     model.Decision   // the result of these rules
	Unreadable   []string         // kinds that the user may not read; they are assumed to be correct
	Failures     map[string]error // by member: why it could not be reached through the API server
}

// MemberNames returns the names of all members.
func (o *Observation) MemberNames() (names []string) {
	for _, member := range o.State.Members {
		names = append(names, member.Object.Name)
	}
	return names
}

// NotAMember returns the error for a name that no member has.
func (o *Observation) NotAMember(name string) error {
	if o.State.FindPreviousMember(name) != nil {
		return fmt.Errorf("%s belongs to a previous cluster with this name: to start with its data, see kubectl etcd status %s",
			name, o.Cluster.Name)
	}
	return fmt.Errorf("%s is not a member of %s, whose members are: %s", name, o.Cluster.Name,
		cmp.Or(strings.Join(o.MemberNames(), ", "), "none"))
}

// AnyVoter returns the connection to any healthy voter.
func (o *Observation) AnyVoter() (etcd.Client, error) {
	if to := o.State.VoterClient(); to != nil {
		return to, nil
	}
	return nil, fmt.Errorf("no member of %[1]s is healthy: see kubectl etcd status %[1]s", o.Cluster.Name)
}

// UsableVoters returns the healthy voters without the alarm CORRUPT. The most up-to-date follower comes first, the leader last.
func (o *Observation) UsableVoters() (all []*observe.Member) {
	if o.Unreachable != nil {
		return nil
	}
	for i, m := range o.State.Members {
		status := m.Probe.Status
		if o.PlannerInput.Members[i].Healthy() && status != nil && !status.Learner && status.Leader != 0 &&
			!slices.Contains(status.Alarms, etcd.Alarm{MemberID: status.MemberID, Type: etcd.AlarmCorrupt}) {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b *observe.Member) int {
		switch {
		case IsLeader(a):
			return 1
		case IsLeader(b):
			return -1
		}
		return cmp.Compare(b.Probe.Status.RaftAppliedIndex, a.Probe.Status.RaftAppliedIndex)
	})
	return all
}

// IsLeader reports whether a member considers itself the leader. The member must have responded to the probe.
func IsLeader(m *observe.Member) bool { return m.Probe.Status.Leader == m.Probe.Status.MemberID }

// ForEachMember calls read concurrently on the metrics port of each reachable member, and returns the results by member name.
// If some calls fail, it returns the other results together with one of the errors.
func ForEachMember[T any](
	ctx context.Context, o *Observation, read func(ctx context.Context, port etcd.Target) (T, error),
) (map[string]T, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*firstConnectTimeout)
	defer cancel()
	var each sync.WaitGroup
	var mu sync.Mutex
	var failed error
	all := map[string]T{}
	for i, m := range o.State.Members {
		if !o.PlannerInput.Members[i].Responded() {
			continue
		}
		each.Go(func() {
			result, err := read(ctx, observe.MetricsPort(m.Object))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = err
				return
			}
			all[m.Object.Name] = result
		})
	}
	each.Wait()
	return all, failed
}

// ShortError returns the text of an error without the unhelpful prefix that port forwarding adds.
func ShortError(err error) string {
	return strings.TrimPrefix(err.Error(), "unable to upgrade connection: ")
}
