package observe

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// lagStep is the unit of the lag in the status, so that the status of an idle standby does not change.
const lagStep = 5 * time.Second

// readStandby asks the member of a standby how far it is. Without access to Pods, the status has to do.
func (o *Observer) readStandby(ctx context.Context, s *State) {
	if !resource.IsStandby(s.Cluster) {
		return
	}
	if s.Standby = s.Cluster.Status.Standby; o.ReadFetch == nil {
		return
	}
	var answer task.FetchState
	if len(s.Members) > 0 {
		answer = o.askFetch(ctx, s.Members[0].Pod)
	}
	if answer.Standby != nil {
		s.standbySize = min(max(answer.Standby.Bytes, 0), resource.MaxAmount)
	}
	s.Standby = standbyStatus(cmp.Or(s.Standby, &v1alpha2.StandbyStatus{}), answer, o.Now())
}

// standbyStatus keeps the last known point of a standby that does not answer, but not the end record: the primary may have resumed.
func standbyStatus(before *v1alpha2.StandbyStatus, answer task.FetchState, now time.Time) *v1alpha2.StandbyStatus {
	state := cmp.Or(answer.Standby, &task.StandbyState{
		Reached: before.Reached, Problem: cmp.Or(FetchProgress(answer.SnapshotProgress), "waiting for an answer of its Pod"),
	})
	st := &v1alpha2.StandbyStatus{Reached: state.Reached, Message: OneLine(state.Problem)}
	lag := state.Lag
	if state.Problem != "" {
		st.BehindSince = cmp.Or(before.BehindSince, new(metav1.NewTime(now.Add(-lag)).Rfc3339Copy()))
		lag = max(lag, now.Sub(st.BehindSince.Time))
	}
	if lag > time.Minute {
		lag = lag.Truncate(time.Minute)
	}
	st.LagSeconds, st.Ended = int64(lag.Truncate(lagStep)/time.Second), state.Ended && lag < 2*lagStep
	return st
}

func (s *State) buildStandby() plan.Standby {
	st := cmp.Or(s.Standby, &v1alpha2.StandbyStatus{})
	return plan.Standby{
		Wanted: resource.IsStandby(s.Cluster), Promoted: !s.Cluster.Spec.Standby && s.Cluster.Status.Standby != nil,
		HasData: st.Reached != nil, Lag: time.Duration(st.LagSeconds) * time.Second, Problem: st.Message, DBSize: s.standbySize,
	}
}
