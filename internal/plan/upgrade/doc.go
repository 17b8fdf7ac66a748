// Package upgrade chooses the version of etcd that members get now, checks the cluster before its minor version changes, and drives
// downgrades. The restarts themselves are an ordinary rollout of package lifecycle.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package upgrade
