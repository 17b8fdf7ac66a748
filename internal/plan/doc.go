// Package plan decides the next step for an etcd cluster. Reading and writing belongs in the controllers.
//
// The package is pure: it uses no clock, no I/O, no Kubernetes client and no etcd client. The observed state goes in as a Cluster, and a
// Decision comes out. The rules are in rules.go, in seven stages that apply in order. If the state of a member is unknown, it counts as
// unhealthy. These files hold what all rules share:
//
//   - gate.go: checks the effect of each step against the invariants, whichever rule has returned it
//   - copies.go: may a copy of the data be deleted, or be copied?
//   - admissibility.go: may a member be added, promoted, removed or replaced?
//   - interrupt.go: may a member be unavailable now, for a restart, a defragmentation or a comparison?
//   - evidence.go: which failures mean that a member is lost?
//
// Each feature computes its conditions in its own files. The table in conditions.go gives them their types and their order.
//
// The files of a feature begin with its name. So do its scenarios in testdata/next, and its files in observe, resource and the controllers:
//
//	bootstrap  a new cluster forms; restore, standby and legacy_adoption provide existing data
//	member     one member is added, removed, replaced or moved
//	spare      a learner waits to take the place of a lost voter
//	fitness    a member is slow, or runs without serving
//	rollout    new settings are rolled out, or rolled back
//	upgrade    members get another version of etcd
//	resize     members get other CPU and memory
//	volume     volumes grow, or are deleted to free quota
//	space      the database is full, or nearly so
//	defrag     an EtcdDefrag asks for a defragmentation
//	recovery   the cluster is re-bootstrapped from one copy of its data
//	join       members join an etcd that runs outside the operator
//	slot       concurrency limits: only some clusters do the same kind of work at once
//
// The subpackages decide about one member's Pod and volume (provision), certificates (trust), users (auth), JWT keys (signing), snapshots
// (backup), data comparisons (consistency), the progress of an EtcdDefrag (defrag), which installation owns a cluster (ownership), and
// which cluster goes first (precedence). fitness evaluates measurements, copies has the marks of data, and progress the
// shared statuses and delays.
package plan
