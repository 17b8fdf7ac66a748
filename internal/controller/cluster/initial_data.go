package cluster

import (
	"context"
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// checkCRDKeepsInitialData fails if an older CRD would prune status.firstData. The cluster would then start with other data, or none.
func (r *Reconciler) checkCRDKeepsInitialData(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	chosen := intent.InitialDataOf(c)
	if chosen == nil || (chosen.Restore == nil && intent.BootstrapOf(c) == nil) {
		return nil
	}
	trial := c.DeepCopy()
	trial.Status.FirstData = chosen
	if err := r.Client.Status().Patch(ctx, trial, client.MergeFrom(c), client.DryRunAll); err != nil && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("record the initial data: %w", err)
	}
	if trial.Status.FirstData == nil {
		return errors.New("the CRD of EtcdCluster lacks status.firstData: upgrade the CRDs")
	}
	return nil
}

// beginInitialRestore records the recovery with which a new cluster starts from volumes. The token keeps the number of the last request,
// so that this does not become valid again.
func (r *Reconciler) beginInitialRestore(ctx context.Context, s *observe.State) error {
	c := s.Cluster
	if err := r.checkCRDKeepsInitialData(ctx, c); err != nil {
		return err
	}
	request := v1alpha2.RecoverySpec{
		Token: intent.RecoveryToken(intent.InitialToken, c.UID, intent.LastRecoveryNumber(c)), Volumes: intent.ChosenVolumes(c),
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		setDefaultsOfNewCluster(s, st)
		r.recordDefaultPolicy(s, st) // orphaned members stop only after the policy of their successor exists
		st.Recovery = &v1alpha2.RecoveryStatus{Request: request, Phase: v1alpha2.RecoveryChecking, StartedAt: metav1.NewTime(r.Now())}
	})
}

// recordInitialData makes the choice of the initial data final, with the cluster token and the version of etcd.
func (r *Reconciler) recordInitialData(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	st.WantedVersion = s.Cluster.Spec.Version
	r.recordDefaultPolicy(s, st)
	setToken(s, st)
	st.FirstData = intent.InitialDataOf(s.Cluster)
	st.FirstDataChosen = st.FirstData != nil ||
		s.Cluster.Annotations[v1alpha2.AnnotationStartWith] == model.InitialDataChoice(string(s.Cluster.UID), true)
}
