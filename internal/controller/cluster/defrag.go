package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// errOutdatedCRD means that the API server drops status.defragmentation of an EtcdMember, because its schema lacks that field.
var errOutdatedCRD = errors.New("the EtcdMember CRD is older than the operator: upgrade it")

// defragmentOnRequest defragments a member for an EtcdDefrag, in two reconciles. The first reconcile records the request in the EtcdMember;
// without that record, the member would be defragmented again and again. The second reconcile sends the request to etcd and records the
// start. If the operator crashes before that write, the member is defragmented once more, which only takes time.
//
// The API server may have begun to refuse writes since the first reconcile, so the second reconcile also writes before it calls etcd. That
// write contains the current time, because Kubernetes does not store a patch that changes nothing.
func (r *Reconciler) defragmentOnRequest(ctx context.Context, s *observe.State, ref model.Ref) error {
	m := s.Find(ref.Name)
	record := m.Object.Status.Defragmentation.DeepCopy()
	if request := m.Object.Annotations[v1alpha2.AnnotationDefrag]; record == nil || record.Request != request {
		return r.patchDefragStatus(ctx, m, &v1alpha2.MemberDefragmentation{Request: request, DBSizeBefore: m.Probe.Status.DBSize})
	}
	record.Message = "the defragmentation begins at " + r.Now().UTC().Format(time.RFC3339Nano)
	if err := r.patchDefragStatus(ctx, m, record); err != nil {
		return err
	}
	record.Message = ""
	record.StartedAt = &metav1.Time{Time: r.Now()}
	err := defragment(ctx, s, ref)
	if retryReason(err) != "" && !errors.Is(err, etcd.ErrAmbiguous) {
		return err
	}
	if err != nil && !errors.Is(err, context.DeadlineExceeded) { // etcd continues after a deadline
		record.Message = err.Error()
	}
	return r.patchDefragStatus(ctx, m, record)
}

// patchDefragStatus writes status.defragmentation. It needs no optimistic lock, because no other controller writes that field.
func (r *Reconciler) patchDefragStatus(ctx context.Context, m *observe.Member, record *v1alpha2.MemberDefragmentation) error {
	changed := m.Object.DeepCopy()
	changed.Status.Defragmentation = record.DeepCopy()
	if err := r.Client.Status().Patch(ctx, changed, client.MergeFrom(m.Object)); err != nil {
		return fmt.Errorf("record the defragmentation of %s: %w", m.Object.Name, err)
	}
	if changed.Status.Defragmentation == nil {
		return fmt.Errorf("record the defragmentation of %s: %w", m.Object.Name, errOutdatedCRD)
	}
	m.Object = changed
	return nil
}

// defragFailures has a message for each reason why a defragmentation finishes without shrinking the database.
var defragFailures = map[string]string{
	v1alpha2.ReasonInterrupted:   "the etcd container restarted before the defragmentation was done",
	v1alpha2.ReasonNoRoomForCopy: "the volume lacks free space for a copy of the database; raise spec.storage.size",
}

// recordDefragmentation records in the EtcdMember that its defragmentation has ended. reason is a key of defragFailures, or empty if the
// operator saw no obstacle. If etcd returned an error, the size of the database says whether it was defragmented anyway.
func (r *Reconciler) recordDefragmentation(ctx context.Context, m *observe.Member, reason string) error {
	now := metav1.NewTime(r.Now())
	record := m.Object.Status.Defragmentation.DeepCopy()
	if request := m.Object.Annotations[v1alpha2.AnnotationDefrag]; record == nil || (record.FinishedAt != nil && record.Request != request) {
		record = &v1alpha2.MemberDefragmentation{Request: request, StartedAt: &now, DBSizeBefore: m.Probe.Status.DBSize}
	}
	if record.StartedAt == nil {
		record.StartedAt = &now
	}
	record.FinishedAt = &now
	record.DBSizeAfter = record.DBSizeBefore
	if reason != "" {
		record.Reason = reason
		record.Message = defragFailures[reason]
		return r.patchDefragStatus(ctx, m, record)
	}
	record.DBSizeAfter = m.Probe.Status.DBSize
	if record.Message != "" && record.DBSizeAfter >= record.DBSizeBefore {
		record.Reason = v1alpha2.ReasonRefusedByEtcd
	} else {
		record.Message = ""
	}
	return r.patchDefragStatus(ctx, m, record)
}
