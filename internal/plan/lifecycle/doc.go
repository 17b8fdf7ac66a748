// Package lifecycle has the rules for the life of a member in a running cluster. They call each other, so they share a package. The files
// of a subject begin with its name:
//
//	member       a member is added, recorded, removed, replaced or moved; topology.go says where it goes
//	spare        a learner waits to take the place of a lost voter
//	fitness      a member is slow, or runs without serving; clients.go and restart.go move its clients away
//	remediation  an automatic step is not repeated if it does not help
//	rollout      new settings are checked, rolled out, or rolled back
//	resize       members get other CPU and memory
//
// The other files have the rules for Services and the PDB (objects), PVCs that outlive a member (volumes), alarms, diverged data
// (consistency), rejected credentials (access), pausing, and plain waits (await).
//
// Of the planner's layers, it imports model and safety.
package lifecycle
