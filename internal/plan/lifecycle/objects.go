package lifecycle

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ReportNamesTaken keeps a new cluster from forming while a foreign object has a name that the cluster needs. For a cluster that has
// formed or is being recovered, the later rule AwaitObjects reports the conflict instead, so that members are still repaired.
func ReportNamesTaken(c model.Cluster) (model.Decision, bool) {
	if len(c.NameConflicts) == 0 || c.IsFormed() || c.Recovery.HasStopped() {
		return model.NoDecision()
	}
	return stallForNames(c)
}

func stallForNames(c model.Cluster) (model.Decision, bool) {
	return model.Stall(reasons.NameTaken, fmt.Sprintf("%s already exists and is not part of this cluster: check what uses it, then "+
		"delete it, or give the cluster another name", strings.Join(c.NameConflicts, ", ")))
}

// ApplyObjects creates or corrects a Service or the PodDisruptionBudget. The client Service is created only once MayServeClients allows it.
// Until then, a client Service that a previous cluster has orphaned is not adopted either: AwaitInitialDataChoice needs it as evidence that
// the previous cluster existed.
func ApplyObjects(c model.Cluster) (model.Decision, bool) {
	for _, o := range c.Objects {
		isTooEarly := o.Kind == model.ClientService && (!o.Exists || c.Origin.HasOwnerlessObjects) && !safety.MayServeClients(c)
		if o.Current || c.WasRefused(model.Apply{Object: o.Kind}) || isTooEarly {
			continue
		}
		return model.TakeStep(model.Apply{Object: o.Kind}, reasons.ApplyingObjects, describeApply(o))
	}
	return model.NoDecision()
}

func describeApply(o model.Object) string {
	switch {
	case !o.Exists:
		return fmt.Sprintf("creating the %s", o.Kind)
	case o.Differs == "":
		return fmt.Sprintf("updating the %s", o.Kind)
	case o.Kind == model.ClientService:
		return fmt.Sprintf("updating the %s: setting %s as the EtcdCluster asks; to change the Service, use its spec.clientService",
			o.Kind, o.Differs)
	}
	return fmt.Sprintf("updating the %s: setting %s as the EtcdCluster asks", o.Kind, o.Differs)
}

// AwaitObjects reports a name conflict, a step that Kubernetes refused, or that the client Service cannot be created yet.
func AwaitObjects(c model.Cluster) (model.Decision, bool) {
	switch {
	case len(c.NameConflicts) > 0:
		return stallForNames(c)
	case c.FirstRefusal(false) != "":
		return model.WaitFor(reasons.ObjectRefused, "Kubernetes rejected a request: "+c.FirstRefusal(false), progress.RepairDelay)
	case c.Lacks(model.ClientService):
		return model.WaitFor(reasons.RecordingMember,
			"waiting to create the client Service until the operator has recorded the member IDs and volumes of a quorum", model.EtcdDelay)
	}
	return model.NoDecision()
}
