// Package consistency compares the data of the voters of each cluster, by HashKV or in pages, and records
// the result in EtcdCluster.status.consistency. It repairs nothing: package plan decides whether a member is replaced.
package consistency
