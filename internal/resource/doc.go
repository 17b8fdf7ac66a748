// Package resource builds the Kubernetes objects of an etcd cluster, such as Pods, volumes and Services, and compares existing ones with
// them.
//
// The package is pure: it turns the desired state into objects, and does no I/O. It knows the API types, but no clients, no controllers and
// not etcd's API. It may import the four packages below it, each of which imports only those that follow: memberpod, storage, intent and
// identity.
//
// testdata holds a golden file for each object. Update them with "go test ./internal/resource -update".
package resource
