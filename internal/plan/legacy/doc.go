// Package legacy adopts a cluster that version 0.5 of the operator created, without a restart.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package legacy
