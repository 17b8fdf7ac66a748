package diagnose

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/autoscaler"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Report is the output of "doctor" for one cluster.
type Report struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
	// Findings are what the checks have found, problems first.
	Findings []doctor.Finding `json:"findings"`
	// Notes say what could not be checked, and why.
	Notes []string `json:"notes,omitempty"`

	unreachable bool
}

// ReportList is the output of "doctor".
type ReportList struct {
	metav1.TypeMeta `json:",inline"`
	Items           []Report `json:"items"`
	// Retained lists the data that deleted clusters have left.
	Retained []RetainedData `json:"retained,omitempty"`
	// Note says what was left out for all clusters.
	Note string `json:"note,omitempty"`

	allNamespaces bool
	selector      *cli.Selector
}

// exit returns the exit code as an error, or nil for 0. Problems and warnings give ExitDegraded. Without any, unreachable members give
// ExitError, because their checks did not run.
func (l ReportList) exit() error {
	if slices.ContainsFunc(l.Items, func(d Report) bool { return len(d.Findings) > 0 && d.Findings[0].Severity != doctor.Advice }) {
		return cli.Exit(cli.ExitDegraded)
	}
	if slices.ContainsFunc(l.Items, func(d Report) bool { return d.unreachable }) {
		return cli.Exit(cli.ExitError)
	}
	return nil
}

func examine(ctx context.Context, s *cli.Session, obs *remote.Observer, key types.NamespacedName) (Report, error) {
	d := Report{Name: key.Name, Namespace: key.Namespace}
	o, err := obs.Observe(ctx, key)
	if err != nil {
		return d, err
	}
	subject := &doctor.Subject{Now: o.At, Cluster: o.Cluster, OperatorAbsentFor: o.OperatorAbsentFor, PlannerInput: o.PlannerInput}
	subject.PlannerInput.Want = remote.DesiredMembers(o.Cluster)
	d.noteError("reach the members", o.Unreachable)
	d.unreachable = o.Unreachable != nil
	if subject.PlannerInput.Want == 0 {
		d.Notes = append(d.Notes, "the cluster is paused: its members were not checked")
	}
	if o.Unreachable == nil {
		s.ReadCounts(ctx, o)
		subject.PlannerInput.History = o.PlannerInput.History
		subject.State = o.State
		subject.Measurements, err = remote.ForEachMember(ctx, o, s.Measure)
		d.noteError("read the metrics of the members", err)
	}
	d.readRelatedObjects(ctx, obs.Reader, subject)
	subject.MissingPVCs = missingPVCs(ctx, obs.Reader, subject.Schedules)
	d.readZones(ctx, obs.Reader, subject)
	d.readMovedServices(ctx, obs.Reader, subject)
	d.Findings = doctor.Examine(subject)
	return d, nil
}

func (d *Report) noteError(doing string, err error) {
	if err != nil {
		d.Notes = append(d.Notes, "cannot "+doing+": "+remote.ShortError(err))
	}
}

// readRelatedObjects reads the snapshot schedules, ResourceQuotas, autoscaler and EtcdDefragPolicies. Many users lack permission for some
// of them, so an error only becomes a note.
func (d *Report) readRelatedObjects(ctx context.Context, reader client.Reader, subject *doctor.Subject) {
	var schedules v1alpha2.EtcdSnapshotScheduleList
	var quotas corev1.ResourceQuotaList
	err := reader.List(ctx, &schedules, client.InNamespace(d.Namespace))
	d.noteError("read the snapshot schedules", err)
	subject.SchedulesKnown = err == nil
	for i := range schedules.Items {
		if schedules.Items[i].Spec.ClusterRef.Name == d.Name {
			subject.Schedules = append(subject.Schedules, schedules.Items[i])
		}
	}
	d.noteError("read the quotas of the namespace", reader.List(ctx, &quotas, client.InNamespace(d.Namespace)))
	subject.Quotas = quotas.Items
	// Most clusters have neither an autoscaler nor a policy, so a missing permission is not worth a note.
	if subject.Autoscaler, err = autoscaler.Find(ctx, reader, subject.Cluster, subject.Now); !apierrors.IsForbidden(err) {
		d.noteError("look for an autoscaler", err)
	}
	var policies v1alpha2.EtcdDefragPolicyList
	if err := reader.List(ctx, &policies, client.InNamespace(d.Namespace)); !apierrors.IsForbidden(err) {
		d.noteError("read the defragmentation policies", err)
	}
	for i := range policies.Items {
		if policies.Items[i].Spec.ClusterRef.Name == d.Name {
			subject.DefragPolicies = append(subject.DefragPolicies, policies.Items[i])
		}
	}
}

// missingPVCs looks at the PVCs themselves, because a schedule checks its own only now and then.
func missingPVCs(ctx context.Context, reader client.Reader, schedules []v1alpha2.EtcdSnapshotSchedule) map[string]string {
	missing := map[string]string{}
	for i := range schedules {
		schedule := &schedules[i]
		at, _ := task.DestinationOf(schedule)
		obstacle := prerequisite.MissingFor(ctx, reader, schedule.Namespace, v1alpha2.SnapshotLocation{PVC: at.PVC})
		if obstacle.Reason == v1alpha2.ReasonClaimMissing {
			missing[schedule.Name] = obstacle.Message
		}
	}
	return missing
}

// readMovedServices finds the Services that a join has redirected to the cluster. It searches all namespaces if permitted,
// because the external etcd may have run in another one.
func (d *Report) readMovedServices(ctx context.Context, reader client.Reader, subject *doctor.Subject) {
	services, err := observe.MovedServices(ctx, reader, subject.Cluster, "")
	if apierrors.IsForbidden(err) {
		services, err = observe.MovedServices(ctx, reader, subject.Cluster, d.Namespace)
	}
	d.noteError("read the Services of the former etcd", err)
	subject.MovedServices = services
}

func (d *Report) readZones(ctx context.Context, reader client.Reader, subject *doctor.Subject) {
	var nodes corev1.NodeList
	d.noteError("read the zones of the nodes", reader.List(ctx, &nodes))
	subject.Zones = map[string]string{}
	for i := range nodes.Items {
		if zone := nodes.Items[i].Labels[corev1.LabelTopologyZone]; zone != "" {
			subject.Zones[nodes.Items[i].Name] = zone
		}
	}
}
