package cluster

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// relieveLeader transfers leadership away from a slow leader. It first records the attempt in status.lastHandover.
func (r *Reconciler) relieveLeader(ctx context.Context, s *observe.State, step model.RelieveLeader) error {
	attempt := &v1alpha2.Handover{From: step.From.Name, Time: metav1.NewTime(r.Now())}
	if err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.LastHandover = attempt }); err != nil {
		return err
	}
	return moveLeader(ctx, s, step.From, step.To)
}

// setFitness copies into the summary of a member whether it is slow or stuck, and its latencies.
func setFitness(out *v1alpha2.MemberSummary, v fitness.Verdict, before v1alpha2.MemberSummary, now time.Time) {
	out.Slow = string(v.Slow)
	if v.Stuck != "" {
		out.NotServing = &v1alpha2.NotServing{Since: metav1.NewTime(now.Truncate(time.Second)), Cause: string(v.Stuck)}
		if before.NotServing != nil && !before.NotServing.Since.After(now) {
			out.NotServing.Since = before.NotServing.Since
		}
	}
	if d := v.Delays; d != (fitness.Delays{}) {
		out.Delays = &v1alpha2.MemberDelays{
			LogMilliseconds: d.LogSync.Milliseconds(), DatabaseMilliseconds: d.Commit.Milliseconds(),
			NetworkMilliseconds: d.RoundTrip.Milliseconds(), Elections: int64(d.Elections),
		}
	}
}
