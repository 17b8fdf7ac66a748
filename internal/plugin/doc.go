// Package plugin is kubectl-etcd. It shows the state of etcd clusters, and requests changes of them.
//
//   - observe.go reads a cluster in the same way as the operator (internal/observe, internal/plan). It connects to
//     members through the port forwarding of the API server (portforward.go).
//   - status.go and explain.go turn the observation into the models of model.go, which are also the documented JSON
//     output.
//   - The files that end in _text.go render these models. They are pure.
//
// To change members, versions or backups, the plugin writes a field, an annotation or an object, and the operator makes the change.
// Maintenance commands such as defrag, compact, move-leader and exec work on the members directly (maintenance.go).
package plugin
