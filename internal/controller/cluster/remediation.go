package cluster

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// recordAndApply records a remediation before its step, so that a crash cannot hide an attempt. It adds the record to observed.
func (r *Reconciler) recordAndApply(ctx context.Context, s *observe.State, observed *model.Cluster, step model.Step) error {
	if attempts, isRemediation := lifecycle.WithAttempt(*observed, step, r.Now()); isRemediation {
		before := s.Cluster.DeepCopy()
		if err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.Remedies = remediationRecords(attempts) }); err != nil {
			return err
		}
		observed.Remediations = attempts
		r.recordRemediationEvents(before, *observed) // this write may be the first with the outcome of another remediation
	}
	return r.applyStep(ctx, s, *observed, step)
}

func remediationRecords(attempts []model.Attempt) (records []v1alpha2.RemedyRecord) {
	for _, a := range attempts {
		record := v1alpha2.RemedyRecord{
			Step: string(a.Step), Member: a.Member, Time: metav1.NewTime(a.At.Truncate(time.Second)), Attempts: int32(a.Times),
			Figure: lifecycle.RemediationMetric(a.Step), Before: a.Before, Outcome: string(a.Outcome), LimitsHash: a.LimitsHash,
			BytesInUse: a.BytesInUse,
		}
		if a.Outcome != model.OutcomePending {
			record.After = &a.After
		}
		records = append(records, record)
	}
	return records
}

// recordRemediationEvents records an Event for each remediation that has just failed.
func (r *Reconciler) recordRemediationEvents(before *v1alpha2.EtcdCluster, observed model.Cluster) {
	for _, a := range observed.Remediations {
		isSame := func(o v1alpha2.RemedyRecord) bool { return o.Step == string(a.Step) && o.Outcome == string(a.Outcome) }
		if a.HasFailed() && !slices.ContainsFunc(before.Status.Remedies, isSame) {
			r.Recorder.Eventf(before, nil, corev1.EventTypeWarning, reasons.RemedyFailed, string(a.Step), "%s", lifecycle.ReportAttempt(a))
		}
	}
}
