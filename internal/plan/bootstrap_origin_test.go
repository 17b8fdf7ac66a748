package plan

import "github.com/cockroachdb/datadriven"

// parseOrigin parses arguments about a previous cluster with data. The EtcdCluster is prod/demo, with the UID u2.
func (c *Cluster) parseOrigin(a datadriven.CmdArg) bool {
	c.Origin.Namespace, c.Origin.Name, c.Origin.UID = "prod", "demo", "u2"
	switch a.Key {
	case "copied":
		c.Origin.Copied = true
	case "copied-volumes":
		c.CopiedVolumes = a.Vals
	case "orphaned":
		c.Origin.HasOwnerlessObjects = true
	case "bootstrap":
		c.Origin.Bootstrap = BootstrapKind(a.Vals[0])
	case "earlier-archives":
		c.Origin.Archives = a.Vals
	case "start-with-error":
		c.Origin.ChoiceError = a.Vals[0]
	case "protected":
		c.Origin.Protected = true
	case "started-from-volumes":
		c.Origin.StartedFromVolumes = true
	case "retained-volumes":
		c.Origin.RetainedVolumes = a.Vals
	case "start-with":
		c.Origin.Choice = a.Vals[0]
	default:
		return false
	}
	return true
}
