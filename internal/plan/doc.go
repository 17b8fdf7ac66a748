// Package plan decides the next step for an etcd cluster, for one member, and for snapshots, schedules, certificates
// and authentication. Everything that the operator decides belongs here. Reading and writing belongs in the
// controllers.
//
// The package is pure: it uses no clock, no I/O, no Kubernetes client and no etcd client. For a cluster, the observed
// state goes in as a Cluster, and a Decision comes out. The rules are in next.go, in the order in which they apply. If
// the state of a member is unknown, it counts as unhealthy.
//
// A pass is one reconciliation: it observes, decides, and takes at most one step. To record something means to write it to the
// status of an object, so that later passes know it.
//
//   - May a member be added, promoted, removed or restarted? Only admissibility.go decides that.
//   - Is a member lost, and when is it replaced? evidence.go and replace.go
//   - On which node does a member run, and when does it move? place.go and move.go
//   - How do members get new settings, and which ones after a failure? roll.go, renew.go and rollout.go
//   - Which version do members get? version.go, versions.go, preflight.go and downgrade.go
//   - What happens when a volume or a database is full? disk.go, compact.go and defragment.go
//   - What happens after a loss of quorum? quorum_loss.go and recovery.go
//   - Which objects does a member need, and may it start on an empty volume? decide_member.go
//   - Which certificates and CAs are in use, and when do members use TLS? trust.go and tls_stage.go
//   - Which users, roles and passwords does etcd get? auth.go
//   - When is a snapshot taken, verified and deleted? snapshot.go, schedule.go and retention.go
package plan
