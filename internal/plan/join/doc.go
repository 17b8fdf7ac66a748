// Package join moves an etcd that runs outside the operator into a cluster, through new members. model.JoinStage has the stages.
//
// It is a feature of the planner: it may import model, safety and lifecycle, but no other feature.
package join
