package model

import "slices"

// Topology is a node with its zone. Either is empty if it is unknown.
type Topology struct{ Node, Zone string }

// AvoidedDomains are the nodes and zones that a new member avoids, because members that stay are there. Strict without Nodes
// excludes each node that has a member at that time.
type AvoidedDomains struct {
	Nodes, Zones []string
	Strict       bool // the new member stays unscheduled rather than run there, because the move would then improve nothing

	CrowdedZones []string // zones that are avoided only by preference, even with Strict
}

// Has reports whether a node or its zone is avoided.
func (a AvoidedDomains) Has(p Topology) bool {
	return slices.Contains(a.Nodes, p.Node) || slices.Contains(a.Zones, p.Zone)
}
