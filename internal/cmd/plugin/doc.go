// Package plugin builds the command tree of kubectl-etcd. Each command group has a package:
//
//   - status: status, explain, history
//   - diagnose: doctor, support-bundle
//   - upgrade: upgrade, restart
//   - backup: snapshot, schedule
//   - archive: archive, restore-keys
//   - restore: restore, recover, promote
//   - maintain: defrag, compact, revoke-leases, move-leader, alarm, members, verify, top, usage, copy-keys
//   - access: exec, shell, certificate
//
// The groups share cli for flags, connections and output, and ui for rendering. They reach clusters through internal/cmd/remote.
//
// The tests of all groups are in this package, because each test binary that links Kubernetes costs seconds.
package plugin
