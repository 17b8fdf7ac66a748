// Package recovery re-bootstraps a cluster from one copy of its data: after a loss of quorum, for a restore in place, or from the volumes
// of a deleted cluster. model.Recovery explains the phases, and Recover drives them.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package recovery
