// Package space keeps databases and volumes from filling up, and gets a full cluster to accept writes again. It compacts, defragments,
// and expands volumes. account.go says what takes the space.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package space
