// Package identity names the objects of a cluster, and says whose they are: by labels, owners, and the marks that tell a copy from its
// original. Stored objects depend on these names and labels, so they never change.
//
// It is pure, and the lowest of the packages around resource: it imports none of them.
package identity
