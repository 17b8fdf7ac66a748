// Package consistency compares the data of the voters of each cluster, by HashKV or by a paginated scan, and records
// the result in EtcdCluster.status.consistency. It repairs nothing: package plan decides whether a member is replaced.
package consistency
