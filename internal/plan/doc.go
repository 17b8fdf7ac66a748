// Package plan decides the next step for an etcd cluster. Reading and writing belongs in the controllers.
//
// The planner is pure: it uses no clock, no I/O, no Kubernetes client and no etcd client. The observed Facts go in, Assess draws the
// conclusions from them, and Next returns a decision. If the state of a member is unknown, it counts as unhealthy.
//
// This package is the top of five layers. Each may import only those below it, and a test enforces that:
//
//	plan                                          the table of rules, Assess, Next and the conditions
//	bootstrap recovery join upgrade space legacy  features; none imports another
//	lifecycle                                     how a member is added, changed, replaced and removed
//	safety                                        the invariants, and the gate that each step passes
//	model                                         Cluster, Member, the steps and Decision
//
// A rule is a function of lifecycle or of a feature, and a row in rules.go. A feature computes its own conditions, and conditions.go gives
// them their types and their order. Only what concerns several features is decided here, such as the concurrency slots in slot.go.
// The scenarios in testdata/next test all layers together.
//
// Other controllers have their own planners, which import neither these layers nor each other: for a member's Pod and volume (provision),
// certificates (trust), users (auth), JWT keys (signing), snapshots (backup), data comparisons (consistency), scheduled patches (patch),
// images (etcdimage), the installation that owns a cluster (ownership), and the order of clusters (precedence). The planner of an
// EtcdDefrag (defrag) stands above space. All may import progress (statuses and delays), copies (marks of data), and fitness and compaction
// (which judge measurements).
package plan
