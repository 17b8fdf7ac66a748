// Package progress defines the statuses (Ready, Progressing, Waiting, Stalled) and requeue delays that package plan and its subpackages use
// in their decisions.
//
// A reconcile observes, decides, and takes at most one step. To record something means to write it to the status
// of an object, so that later reconciles know it.
package progress
