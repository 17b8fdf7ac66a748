// Package kube interprets the responses of Kubernetes for the controllers and the commands: errors of the API server, and the
// results of containers. It also writes patches, and waits through an outage. It knows nothing of etcd.
package kube
