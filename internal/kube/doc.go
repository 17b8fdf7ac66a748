// Package kube interprets the responses of Kubernetes for the controllers and the commands: errors of the API server, and the
// results of containers. It also writes patches, and polls with retries while the API server is unavailable. It knows nothing of etcd.
package kube
