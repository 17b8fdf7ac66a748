package cluster

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// setRisks sets the condition AtRisk and its metric. It runs those checks of "kubectl etcd doctor" that need no further calls of etcd. The
// condition has only the names of the checks that warn, because their details change all the time. It also sets WriteSizeLimited.
func (r *Reconciler) setRisks(ctx context.Context, s *observe.State, observed model.Cluster) {
	subject := &doctor.Subject{Now: r.Now(), Cluster: s.Cluster, State: s, PlannerInput: observed}
	var schedules v1alpha2.EtcdSnapshotScheduleList
	subject.SchedulesKnown = r.Client.List(ctx, &schedules, client.InNamespace(s.Cluster.Namespace), kube.ByClusterRef(s.Cluster.Name)) == nil
	for i := range schedules.Items {
		if schedules.Items[i].Spec.ClusterRef.Name == s.Cluster.Name {
			subject.Schedules = append(subject.Schedules, schedules.Items[i])
		}
	}
	var risks []string
	var err error
	subject.MovedServices, err = observe.MovedServices(ctx, r.Observer.APIReader, s.Cluster, s.Cluster.Namespace)
	if err != nil && slices.Contains(s.Cluster.Status.Risks, doctor.OldServiceAstray) { // a failed read must not resolve an alert
		risks = append(risks, doctor.OldServiceAstray)
	}
	if s.Cluster.Status.ClusterID != "" && observed.Want > 0 {
		for _, finding := range doctor.Examine(subject) {
			if finding.Severity == doctor.Warning {
				risks = append(risks, finding.Check)
			}
		}
	}
	for _, check := range doctor.Checks {
		if check.Severity == doctor.Warning {
			r.Metrics.SetRisk(client.ObjectKeyFromObject(s.Cluster), check.Name, slices.Contains(risks, check.Name))
		}
	}
	s.Cluster.Status.Risks = risks
	conditions := condition.NewWriter(&s.Cluster.Status.Conditions, s.Cluster.Generation, r.Now())
	_, limit := subject.WriteSizeLimit()
	conditions.SetWhile(v1alpha2.ConditionWriteSizeLimited, limit != "", v1alpha2.ReasonNoRoomForLog,
		limit+"; for larger writes, raise resources.limits.memory or lower options.snapshotCatchUpEntries")
	conditions.SetWhile(v1alpha2.ConditionAtRisk, len(risks) > 0, v1alpha2.ReasonRisksFound, doctor.RisksMessage(s.Cluster, risks))
}
