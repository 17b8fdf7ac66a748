// Package guard shows with real etcd processes why the launcher, which checks the volume before etcd starts, is needed. Without it, a
// member that has lost its disk, or a part of its log, still votes, and the cluster loses acknowledged writes. "make test-contract" runs
// these tests.
package guard
