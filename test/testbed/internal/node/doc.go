// Package node implements a Kubernetes node as a process tree with its own network, mount, PID and UTS namespaces. The testbed program
// itself is PID 1. Killing it ends everything in the node at once, like a power loss.
package node
