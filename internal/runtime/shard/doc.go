// Package shard lets the controllers work only on the clusters that this installation of the operator owns.
//
// Every controller is set up with Complete, so that its reconciles go through the gate of their cluster. The controller of this package
// opens and closes the gates, as internal/plan/ownership decides. Objects whose cluster does not exist belong to the default shard.
package shard
