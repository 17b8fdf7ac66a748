// Package migrate is etcd-migrate. It has three ways to bring an existing etcd under this operator. Each has its own file prefix:
//
//   - takeover moves the running Pods of another operator to this one. No member restarts.
//   - join adds new members to any running etcd, and then removes the old ones. join.go lists its files.
//   - from copies the data of any etcd into a new cluster, through a snapshot.
//
// The "source operator" is the one that a takeover replaces: etcd.aenix.io/v1alpha1 or operator.etcd.io/v1alpha1. Messages call it
// "the earlier operator". A "plan" is the preview that a command prints before it changes anything.
//
// A takeover rewrites the objects so that they look as if version 0.5 of this operator had created them. The operator then adopts
// them like any cluster of version 0.5: members keep their Pods, PVCs, names and IDs. The original objects are stored in a Secret
// before the first change, so an interrupted takeover continues with the same plan.
//
//   - takeover.go finds the clusters, and plans and runs the takeover of each.
//   - takeover_source.go reads a cluster and queries its members. takeover_check.go has the preflight checks.
//   - takeover_translate.go derives the new objects. It is a pure function of what was read.
//   - takeover_steps.go has the writes in their order, and takeover_undo.go those of --undo.
//
// The files without a prefix are shared:
//
//   - command.go is the command line, and report.go prints plans and progress.
//   - access.go and snapshot.go talk to the old etcd, and kubernetes.go to the API server. helm.go reads and edits Helm releases.
//   - draft.go prepares the new EtcdCluster for join and from. Its inputs are an old member's flags (settings.go) and --file (manifest.go).
package migrate
