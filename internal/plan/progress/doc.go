// Package progress has what all planners report: how far an object is from its spec, and when to requeue it.
//
// A reconcile observes, decides, and takes at most one step. To record something means to write it to the status
// of an object, so that later reconciles know it.
package progress
