package kube

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// OwnerOf returns the name of the shard that may act on a cluster, or "" if none may.
func OwnerOf(c *v1alpha2.EtcdCluster) string {
	if c.Status.Shard == nil {
		return v1alpha2.DefaultShard
	}
	return c.Status.Shard.Owner
}

// LeaseOf returns the name of the Lease that the leader of a shard holds.
func LeaseOf(shard string) string {
	if shard == v1alpha2.DefaultShard {
		return v1alpha2.OperatorLease
	}
	return shard + "." + v1alpha2.OperatorLease
}
