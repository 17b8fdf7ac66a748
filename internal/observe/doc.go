// Package observe reads a cluster: its Kubernetes objects, and a probe of every member. It writes nothing. The operator and kubectl-etcd
// both use it, so they agree on what happens next and why.
//
//	Observer ─► State ─► plan.Facts ─► plan.Assess ─► plan.Cluster
//	       reads      BuildCluster, a pure function
//
// This package checks identities, validates requests, and compares objects with the desired ones. Package plan decides what follows:
// whether a member is lost, which template members get, and the next step. Some comparisons depend on such a decision. BuildCluster then
// asks plan first, and returns the decision with its result.
//
// JoinObserver, RecoveryObserver and RolloutObserver each cover one feature, and see only the parts of State that they need.
package observe
