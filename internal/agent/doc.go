// Package agent contains the agent that saves, verifies, fetches and deletes snapshots of etcd. It runs in a Pod without access to
// Kubernetes: it receives a task.Task and returns a task.Report.
//
// A snapshot counts as saved only after the agent has read it back from the store, compared it with the sent data, and opened it.
package agent
