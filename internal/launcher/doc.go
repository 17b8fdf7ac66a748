// Package launcher checks whether a member of an etcd cluster may start on its volume, and starts it.
//
// If etcd starts on an empty directory, it behaves as a new member; if it starts on the data of another member, it uses it as its own.
// Both can lose acknowledged writes. Therefore a marker beside the data identifies its owner, and etcd starts only if marker and data
// match what the operator expects.
//
//   - launcher.go decides whether etcd may start, volume.go inspects the volume, and refusal.go has the exit codes if etcd must not start.
//   - wal_damage.go finds damage in the WAL that etcd would take for an incomplete last write.
//   - join.go restarts a joining member that is stuck.
//   - restart.go stops the container when the operator requests a restart.
//   - restore.go starts the first member of a cluster from a snapshot, or from a copy of another member's data (member_copy.go).
//   - hosts.go tells etcd the addresses of the other members while DNS does not have them yet.
//   - startup_check.go runs a temporary etcd, for example to see whether it accepts its configuration.
//
// The launcher is PID 1 of every member, and must start fast. So this package uses only the standard library and bbolt.
package launcher
