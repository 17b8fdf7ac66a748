package plan

import (
	"fmt"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// parseOrigin parses arguments about a previous cluster with data. The EtcdCluster is prod/demo, with the UID u2.
func parseOrigin(c *model.Cluster, a datadriven.CmdArg) bool {
	c.Origin.Namespace, c.Origin.Name, c.Origin.UID = "prod", "demo", "u2"
	switch a.Key {
	case "copied":
		c.Origin.Copied = true
	case "copied-volumes":
		c.CopiedVolumes = a.Vals
	case "orphaned":
		c.Origin.HasOwnerlessObjects = true
	case "bootstrap":
		c.Origin.Bootstrap = model.BootstrapKind(a.Vals[0])
	case "earlier-archives":
		c.Origin.Archives = a.Vals
	case "start-with-error":
		c.Origin.ChoiceError = a.Vals[0]
	case "chosen-volumes":
		c.Origin.ChosenVolumes = a.Vals
	case "restored-volumes":
		c.Origin.RestoredVolumes = a.Vals
	case "retained-volumes", "older-volumes": // each argument adds a previous cluster
		created := fmt.Sprintf("2027-01-0%dT00:00:00Z", 9-len(c.Origin.PreviousClusters))
		c.Origin.RetainedVolumes = append(c.Origin.RetainedVolumes, a.Vals...)
		c.Origin.PreviousClusters = append(c.Origin.PreviousClusters,
			model.PreviousCluster{Created: created, Volumes: a.Vals, OfLastMembers: a.Key == "retained-volumes"})
	case "start-with":
		c.Origin.Choice = a.Vals[0]
	default:
		return false
	}
	return true
}
