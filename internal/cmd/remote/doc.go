// Package remote reaches etcd clusters from outside Kubernetes, through the API server and with the user's RBAC permissions. It forwards
// ports, runs commands in Pods, and observes clusters in the same way as the operator. kubectl-etcd and etcd-migrate use it.
package remote
