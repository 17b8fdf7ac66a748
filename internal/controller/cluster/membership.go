package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// etcdTimeout limits one request to etcd that changes the cluster.
const etcdTimeout = 5 * time.Second

var errNoHealthyVoter = errors.New("there is no healthy voting member to send the request to")

// callEtcd sends one request to etcd through a member that can carry it out. The error alreadyDone means that an
// earlier request had the same effect, and counts as success. A request that timed out may still take effect, so
// callEtcd does not repeat it: the next reconcile first observes the result.
func callEtcd(
	ctx context.Context, client etcd.Client, doing string, alreadyDone error, request func(context.Context, etcd.Client) error,
) error {
	if client == nil {
		return errNoHealthyVoter
	}
	ctx, cancel := context.WithTimeout(ctx, etcdTimeout)
	defer cancel()
	if err := request(ctx, client); err != nil && (alreadyDone == nil || !errors.Is(err, alreadyDone)) {
		return fmt.Errorf("%s: %w", doing, err)
	}
	return nil
}

// addTurn is how long one voter is asked to add a learner. It is well above etcd's HealthInterval.
const addTurn = 30 * time.Second

// addLearner asks the leader first, and later each voter in turn. The asked voter checks its own connections, and may stay wrong: if
// a request to the old address of a restarted peer fails late, it counts that peer as inactive until their streams break again.
func (r *Reconciler) addLearner(ctx context.Context, s *observe.State, m *v1alpha2.EtcdMember) error {
	doing := "add " + m.Name + " as a learner"
	voter := s.VoterClientInTurn(int(r.Now().Sub(m.CreationTimestamp.Time) / addTurn))
	return callEtcd(ctx, voter, doing, etcd.ErrPeerURLExists, func(ctx context.Context, c etcd.Client) error {
		_, err := c.AddLearner(ctx, m.Spec.PeerURL)
		return err
	})
}

// nudgeLearner appends a no-op entry to the Raft log, by disarming an alarm that a learner never has. A learner that has
// received a large snapshot begins to serve only after it has applied one more entry.
func nudgeLearner(ctx context.Context, s *observe.State, m model.Ref) error {
	doing := "write a no-op Raft entry, so that learner " + m.Name + " begins to serve"
	return callEtcd(ctx, s.VoterClient(), doing, nil, func(ctx context.Context, c etcd.Client) error {
		return c.Disarm(ctx, etcd.Alarm{MemberID: m.ID, Type: etcd.AlarmNoSpace})
	})
}

func promoteLearner(ctx context.Context, s *observe.State, m model.Ref) error {
	return callEtcd(ctx, s.VoterClient(), "promote "+m.Name, etcd.ErrNotLearner, func(ctx context.Context, c etcd.Client) error {
		return c.Promote(ctx, m.ID)
	})
}

func updatePeerURL(ctx context.Context, s *observe.State, m model.Ref, url string) error {
	return callEtcd(ctx, s.VoterClient(), "change the peer URL of "+m.Name+" to "+url, nil, func(ctx context.Context, c etcd.Client) error {
		return c.UpdatePeerURL(ctx, m.ID, url)
	})
}

func moveLeader(ctx context.Context, s *observe.State, from, to model.Ref) error {
	doing := "transfer leadership from " + from.Name + " to " + to.Name
	return callEtcd(ctx, s.VoterClient(), doing, nil, func(ctx context.Context, c etcd.Client) error { return c.MoveLeader(ctx, to.ID) })
}

func removeMember(ctx context.Context, s *observe.State, id uint64, name string) error {
	return callEtcd(ctx, s.VoterClient(), "remove "+name, etcd.ErrMemberNotFound, func(ctx context.Context, c etcd.Client) error {
		return c.Remove(ctx, id)
	})
}

func disarmAlarm(ctx context.Context, s *observe.State, a model.Alarm) error {
	alarm := etcd.Alarm{MemberID: a.ID, Type: etcd.AlarmNoSpace}
	if a.Corrupt {
		alarm.Type = etcd.AlarmCorrupt
	}
	doing := "disarm the alarm of member " + observe.FormatID(a.ID)
	return callEtcd(ctx, s.VoterClient(), doing, nil, func(ctx context.Context, c etcd.Client) error { return c.Disarm(ctx, alarm) })
}

// defragment starts the defragmentation of a member, and waits at most etcdTimeout for its end. etcd continues after the request was
// cancelled, and serves no reads until it is done.
func defragment(ctx context.Context, s *observe.State, m model.Ref) error {
	return callEtcd(ctx, s.Find(m.Name).Probe.Client, "defragment "+m.Name, nil, func(ctx context.Context, c etcd.Client) error {
		return c.Defragment(ctx)
	})
}

// compactHistory compacts etcd's history up to revision, and marks status.compaction as done.
func (r *Reconciler) compactHistory(ctx context.Context, s *observe.State, revision int64) error {
	doing := fmt.Sprintf("compact up to revision %d", revision)
	err := callEtcd(ctx, s.VoterClient(), doing, etcd.ErrCompacted, func(ctx context.Context, c etcd.Client) error {
		return c.Compact(ctx, revision)
	})
	if err != nil {
		return err
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Compaction.Done = true
		st.Compaction.Time = metav1.NewTime(r.Now())
	})
}

func compactTwice(ctx context.Context, s *observe.State, revision int64) error {
	doing := fmt.Sprintf("compact up to revision %d", revision)
	return callEtcd(ctx, s.VoterClient(), doing, etcd.ErrCompacted, func(ctx context.Context, c etcd.Client) error {
		return c.CompactTwice(ctx, revision)
	})
}

func enableDowngrade(ctx context.Context, s *observe.State, target string) error {
	doing := "enable the downgrade to " + target
	return callEtcd(ctx, s.NewestClient(), doing, etcd.ErrDowngrading, func(ctx context.Context, c etcd.Client) error {
		return c.EnableDowngrade(ctx, target+".0")
	})
}

func cancelDowngrade(ctx context.Context, s *observe.State) error {
	return callEtcd(ctx, s.NewestClient(), "cancel the downgrade", nil, func(ctx context.Context, c etcd.Client) error {
		return c.CancelDowngrade(ctx)
	})
}

// retryReason returns the message of an error after which etcd may accept the same request later, and "" for other
// errors. Such an error is not a fault of the operator, and the next reconcile observes whether the request took effect.
func retryReason(err error) string {
	for _, temporary := range []error{
		etcd.ErrUnhealthyCluster, etcd.ErrLearnerNotReady, etcd.ErrTooManyLearners, etcd.ErrNotEnoughStarted,
		etcd.ErrNotLeader, etcd.ErrBadTransferee, etcd.ErrNoLeader, etcd.ErrUnreachable, etcd.ErrAmbiguous,
		etcd.ErrDowngradeTarget, errNoHealthyVoter,
	} {
		if errors.Is(err, temporary) {
			return err.Error()
		}
	}
	return ""
}
