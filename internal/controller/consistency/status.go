package consistency

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// updateStatus writes status.consistency, and updates status.copiedFrom. The cluster controller owns the rest of the status and may write
// at the same time, so a conflict is retried. It records an Event if the verdict changes to one other than Agreed.
func (r *Reconciler) updateStatus(ctx context.Context, s *observe.State, found consistency.Result, begun time.Time) error {
	var before *v1alpha2.ConsistencyCheck
	outcome := found
	err := kube.ChangeStatus(ctx, r.Client, r.Observer.APIReader, s.Cluster, func(cluster *v1alpha2.EtcdCluster) {
		before = cluster.Status.Consistency
		outcome = found.WithEarlier(slices.Concat(listedAsDiverged(before, s.MemberList), s.OutvotedIDs()))
		cluster.Status.Consistency = &v1alpha2.ConsistencyCheck{
			CheckedAt: metav1.NewTime(begun), Revision: outcome.Revision, Verdict: v1alpha2.ConsistencyVerdict(outcome.Agreement),
			Compared: formatIDs(outcome.Compared), Diverged: formatIDs(outcome.Diverged), Message: outcome.Message,
			AgreedAt: agreedAt(cluster, outcome, s.MemberList, begun), Groups: disputedGroups(found, outcome, before),
			SnapshotsReceived: s.SnapshotsReceived(),
		}
		cluster.Status.CopiedFrom = s.WithRaftSnapshots(cluster.Status.CopiedFrom)
		for _, id := range outcome.Majority() {
			delete(cluster.Status.CopiedFrom, observe.FormatID(id))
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
		reason := reasons.DataUnclear
		if verdict == v1alpha2.ConsistencyDiverged {
			reason = reasons.DataDiverged
		}
		r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeWarning, reason, "Compare", "%s", outcome.Message)
	}
	return nil
}

// disputedGroups keeps the earlier groups after an inconclusive comparison: a member that is down may still be the correct one.
func disputedGroups(found, outcome consistency.Result, before *v1alpha2.ConsistencyCheck) (groups [][]string) {
	if before != nil && found.Agreement == consistency.Unclear && !found.Differs() {
		return before.Groups
	}
	for _, ids := range outcome.Groups {
		groups = append(groups, formatIDs(ids))
	}
	return groups
}

// agreedAt returns when all voters last held the same data. They did so when the cluster was created.
func agreedAt(c *v1alpha2.EtcdCluster, outcome consistency.Result, list *etcd.MemberList, begun time.Time) *metav1.Time {
	isMissing := func(m etcd.Member) bool { return !m.Learner && !slices.Contains(outcome.Majority(), m.ID) }
	if slices.ContainsFunc(list.Members, isMissing) {
		return cmp.Or(inventory.LastAgreement(c.Status.Consistency), c.CreationTimestamp.DeepCopy())
	}
	return &metav1.Time{Time: begun}
}

// postpone requeues a comparison that is due but cannot finish now. If the last verdict was Agreed and has expired, it becomes Unclear.
func (r *Reconciler) postpone(ctx context.Context, c *v1alpha2.EtcdCluster, delay time.Duration) (reconcile.Result, error) {
	last := c.Status.Consistency
	agrees := last != nil && last.Verdict == v1alpha2.ConsistencyAgreed
	mightBeLarge := isPaged(c) || observe.BytesInUse(c) == 0
	if !agrees || !consistency.HasExpired(r.Now().Sub(last.CheckedAt.Time), consistency.Period(r.Period, mightBeLarge)) {
		return reconcile.Result{RequeueAfter: delay}, nil
	}
	expired := c.DeepCopy()
	check := expired.Status.Consistency
	check.Verdict = v1alpha2.ConsistencyUnclear
	check.Message = "the members' data has not been compared since " + last.CheckedAt.UTC().Format(time.RFC3339)
	if err := kube.PatchStatus(ctx, r.Client, c, expired); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, reasons.DataUnclear, "Compare", "%s", check.Message)
	return reconcile.Result{RequeueAfter: delay}, nil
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
