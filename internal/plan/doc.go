// Package plan decides the next step for an etcd cluster. The packages below it decide about one member's Pod and volume (provision),
// certificates (trust), authentication (auth) and snapshots (backup), and judge measurements (fitness). Reading and writing belongs in
// the controllers.
//
// The package is pure: it uses no clock, no I/O, no Kubernetes client and no etcd client. For a cluster, the observed
// state goes in as a Cluster, and a Decision comes out. The rules are in rules.go, in seven stages that apply in order. If
// the state of a member is unknown, it counts as unhealthy.
//
//   - May a member be added, promoted, removed or replaced? admissibility.go
//   - May a member go silent now, for a restart, a defragmentation or a comparison? interrupt.go
//   - Is a member lost, and when is it replaced? evidence.go and replace.go
//   - What happens to a member that is slow, or runs without serving? slow_member.go, stuck.go and clients.go
//   - On which node does a member run, and when does it move? place.go and move.go
//   - How do members get new settings, and which ones after a failure? roll.go, renew.go and rollout.go
//   - Which settings does a new member get, or one that ran out of memory? proven.go and memory.go
//   - Which version do members get? version.go, versions.go, preflight.go and downgrade.go
//   - What happens when a volume or a database is full? disk.go, compact.go and defragment.go
//   - When does an EtcdDefrag begin and end, and for which members? defrag_policy.go, defrag_run.go and defrag.go
//   - What happens after a loss of quorum? quorum_loss.go and recovery.go
package plan
