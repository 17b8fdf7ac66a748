// Package bootstrap forms a new cluster: empty, from a snapshot, or as a standby that is promoted later. It waits for the user if the
// cluster seems to replace one that had data.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package bootstrap
