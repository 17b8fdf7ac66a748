package consistency

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

// updateStatus writes only status.consistency. The cluster controller owns the rest of the status and may write at
// the same time. After a conflict, updateStatus reads the object again. It records an Event if the verdict changes to one other than
// Agreed.
func (r *Reconciler) updateStatus(ctx context.Context, s *observe.State, found consistency.Result, begun time.Time) error {
	var before *v1alpha2.ConsistencyCheck
	outcome := found
	err := kube.ChangeStatus(ctx, r.Client, r.Observer.Live, s.Cluster, func(cluster *v1alpha2.EtcdCluster) {
		before = cluster.Status.Consistency
		outcome = found.WithEarlier(listedAsDiverged(before, s.MemberList))
		cluster.Status.Consistency = &v1alpha2.ConsistencyCheck{
			CheckedAt: metav1.NewTime(begun), Revision: outcome.Revision, Verdict: v1alpha2.ConsistencyVerdict(outcome.Agreement),
			Compared: formatIDs(outcome.Compared), Diverged: formatIDs(outcome.Diverged), Message: outcome.Message,
		}
	})
	if err != nil {
		return fmt.Errorf("record the comparison of the members' data: %w", err)
	}
	previous := v1alpha2.ConsistencyAgreed
	if before != nil {
		previous = before.Verdict
	}
	if verdict := v1alpha2.ConsistencyVerdict(outcome.Agreement); verdict != previous && verdict != v1alpha2.ConsistencyAgreed {
		r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeWarning, "Data"+string(verdict), "Compare", "%s", outcome.Message)
	}
	return nil
}

// listedAsDiverged returns the members that an earlier comparison found to have different data, and that etcd still lists.
func listedAsDiverged(before *v1alpha2.ConsistencyCheck, list *etcd.MemberList) (diverged []uint64) {
	for _, m := range list.Members {
		if before != nil && slices.Contains(before.Diverged, observe.FormatID(m.ID)) {
			diverged = append(diverged, m.ID)
		}
	}
	return diverged
}

func formatIDs(ids []uint64) (text []string) {
	for _, id := range ids {
		text = append(text, observe.FormatID(id))
	}
	return text
}
