// Package shard lets the controllers work only on the clusters that this installation of the operator owns.
//
// Each cluster has a gate in memory. The shard controller (Reconciler) opens it while this shard owns the cluster, as
// internal/plan/ownership decides. A Guard around every other controller admits reconciles only through an open gate, and gives each a
// fencing token, which the clients check. Objects whose cluster does not exist belong to the default shard.
package shard
