package cluster

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/join"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// beginJoin records the external cluster. Once its ID is in the status, no Pod may bootstrap a new one. The cluster token only marks the
// volumes.
func (r *Reconciler) beginJoin(ctx context.Context, s *observe.State) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.ClusterID = observe.FormatID(s.MemberList.ClusterID)
		setToken(s, st)
		st.Join = &v1alpha2.JoinStatus{Members: s.Join().ExternalMembers(), Revision: s.CommonRevision()}
		if s.Cluster.Spec.Join.PeerAutoTLS {
			st.TLS = new(ptr.Deref(st.TLS, v1alpha2.TLSStatus{}))
			st.TLS.Peer = &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSelfSigned}
		}
	})
}

func (r *Reconciler) finishJoin(ctx context.Context, s *observe.State) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Join = &v1alpha2.JoinStatus{Reached: v1alpha2.JoinOwn, Members: s.Join().ExternalMembers()}
	})
}

// setJoin sets status.join. If the user has removed spec.join after quorum loss, the external members stay recorded until etcd lists none
// of them: a recovery has to count their votes, and the join resumes if they return.
func setJoin(s *observe.State, observed model.Cluster, d model.Decision, st *v1alpha2.EtcdClusterStatus, now metav1.Time) {
	hasExternal := slices.ContainsFunc(observed.UnknownMembers, func(m model.UnknownMember) bool { return m.External })
	isAlone := (observed.HasMemberList && !hasExternal) || st.ClusterID == ""
	switch c := s.Cluster; {
	case intent.IsJoining(c):
		before := ptr.Deref(st.Join, v1alpha2.JoinStatus{})
		st.Join = joinProgress(s, observed, d, before, now)
		if st.Join.Reached != before.Reached {
			st.LastProgressTime = &now
		}
	case c.Spec.Join == nil && st.Join != nil && isAlone:
		st.Join = &v1alpha2.JoinStatus{Reached: v1alpha2.JoinOwn}
	}
}

func joinProgress(
	s *observe.State, observed model.Cluster, d model.Decision, before v1alpha2.JoinStatus, now metav1.Time,
) *v1alpha2.JoinStatus {
	st := &v1alpha2.JoinStatus{Revision: before.Revision}
	switch {
	case join.ReportsStageReached(observed, d):
		st.Reached = s.Cluster.Spec.Join.Stage
	case d.Status == progress.Stalled:
		st.Obstacle = d.Message
	}
	if s.Cluster.Status.ClusterID == "" {
		return st
	}
	if d.Advances() { // not in every reconcile, which would write the status after each write to etcd
		st.Revision = max(st.Revision, s.CommonRevision())
	}
	if join.SidesAgree(observed) {
		st.ComparedAt = new(ptr.Deref(before.ComparedAt, now))
	}
	st.Members = s.Join().ExternalMembers()
	for i, m := range st.Members {
		st.Members[i].MayStop = join.ReportsMayStop(observed, d, m.PeerURL)
	}
	return st
}
