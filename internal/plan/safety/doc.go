// Package safety decides what the operator may do without risk to the quorum or the data. It never chooses a step.
//
// Start with Check in gate.go. Every step passes it, whichever rule has returned the step. It looks up the step's declared effect, and
// checks the invariants for that effect:
//
//	membership.go   may a member be added, promoted, removed or replaced? consistency.go and join.go add to its lists
//	interrupt.go    may a member be unavailable now, for a restart, a defragmentation or a comparison?
//	copies.go       may a copy of the data be deleted, or be copied?
//
// The gate does not check the following. The rules call these functions themselves, and their scenarios show that they do:
//
//	evidence.go     which failures mean that a member is lost?
//	recovery.go     may a recovery stop the members, and which writes may it lose?
//	MayStartReplacement, MayServeClients, MayWithholdClients, PauseObstacle
//
// A check that is named after an invariant, such as quorumToAgree, returns why the invariant is broken, or "" if it holds. So do the
// functions whose names end in Obstacle.
//
// Of the planner's layers, it imports only model.
package safety
