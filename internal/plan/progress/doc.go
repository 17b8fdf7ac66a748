// Package progress has what all planners say about a pass: how far an object is from its spec, and when the next pass is due.
//
// A reconcile is one reconciliation: it observes, decides, and takes at most one step. To record something means to write it to the status
// of an object, so that later reconciles know it.
package progress
