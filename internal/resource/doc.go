// Package resource builds the Kubernetes objects of an etcd cluster, such as Pods, volumes and Services. It also knows
// how a running member gets each setting that changes (member_fields.go).
//
// The package is pure: it turns the desired state into objects, and does no I/O. It knows the API types, but no clients, no
// controllers and not etcd's API. testdata holds a golden file for each object. Update them with "go test ./internal/resource
// -update".
package resource
