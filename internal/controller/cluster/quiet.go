package cluster

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// quietPeriod is how far the status may lag behind the routine steps of a new cluster.
const quietPeriod = 3 * time.Second

// isRoutine reports whether every new cluster takes this step. A cluster is new until its settings are first recorded.
func isRoutine(c *v1alpha2.EtcdCluster, step model.Step) bool {
	switch step.(type) {
	case model.Apply, model.CreateInitialMember, model.GrantEmptyStart, model.RecordMember:
		return c.Status.Template == nil && c.Status.Recovery == nil && c.Spec.Join == nil
	default:
		return false
	}
}

// isQuiet reports whether a successful step can skip its Event and status update. That saves API writes while a new cluster bootstraps.
func isQuiet(c *v1alpha2.EtcdCluster, observed model.Cluster, step model.Step) bool {
	isRecent := c.Status.ObservedGeneration == c.Generation && observed.SinceLastStep < quietPeriod
	return isRecent && isRoutine(c, step)
}
