// Package plugin is the tree of the commands of kubectl-etcd. Each group of commands has a package:
//
//   - status: status, explain
//   - diagnose: doctor, support-bundle
//   - upgrade: upgrade, restart
//   - backup: snapshot, schedule
//   - restore: restore, recover
//   - maintain: defrag, compact, move-leader, alarm, members, verify, top, usage, copy-keys
//   - access: exec, shell, certificate
//
// The groups share cli for flags, connections and output, and ui for the look of texts. They reach clusters through internal/cmd/remote.
//
// The tests of all groups are in this package, because each test program that links Kubernetes costs seconds.
package plugin
