// Package cluster reconciles EtcdClusters. Each reconcile observes the cluster, lets internal/plan decide on the next step, takes
// that step, and updates the status.
//
// Only this package changes the membership of a cluster: it creates, changes and deletes EtcdMembers, and sends the requests
// to etcd. Before a write it observes the cluster again, without the cache.
package cluster
