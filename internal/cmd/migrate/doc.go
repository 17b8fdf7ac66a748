// Package migrate is etcd-migrate. It takes over etcd clusters that the operators etcd.aenix.io/v1alpha1 and
// operator.etcd.io/v1alpha1 run as StatefulSets. No member restarts. It also joins any other etcd, or copies its data
// into a new cluster.
//
// To take a cluster over, it rewrites the objects so that they look as if version 0.5 of this operator had created them. The
// operator then takes them over like any cluster of version 0.5: members keep their Pods, volumes, names and IDs.
//
//   - takeover_source.go reads the cluster and asks its members, takeover_check.go finds reasons not to begin.
//   - takeover_translate.go derives the new objects. It is a pure function of what was read.
//   - takeover_steps.go has the writes in their order, takeover_undo.go those of --undo. Giving a cluster back to the earlier operator is called a return.
//   - from.go copies data, by a snapshot.
//   - join.go lets new members join a running etcd, and lists the other files of that command.
//   - draft.go prepares and checks the new EtcdCluster of both. settings.go reads how an old member was started.
//   - command.go is the command line, takeover_report.go what it prints.
//
// Everything that was read is stored in a Secret before the first change. So an interrupted migration goes on with the
// same plan.
package migrate
