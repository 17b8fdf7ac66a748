// Package memberpod reads what a member's Pod shows: how etcd was started, and what has happened since. It also makes the changes that keep
// the Pod, such as a resize. layout.go has the names and paths that package resource builds the Pod with.
//
// It is pure. Of the packages around resource, it imports identity, intent and storage.
package memberpod
