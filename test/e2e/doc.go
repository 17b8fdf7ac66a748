// Package e2e tests the operator on a real Kubernetes with real etcd: the testbed.
//
//	make testbed-up deploy e2e                  # the quick suite, which "make test" also runs
//	make e2e SUITE=heal                         # another suite of suites.go
//	make e2e ARGS="-run TestScale"              # tests by name, from all suites
//
// E2E_SEED repeats the random choices of an earlier run. KUBECONFIG selects another cluster than the testbed. Objects and logs of failed
// tests are in .testbed/logs/e2e/<test>/.
//
// Most tests use a cluster (cluster_test.go), which is an EtcdCluster with helpers, or a busyCluster (heal_test.go), which adds clients
// that write all the time. At the end, stopAndVerify checks that none of their acknowledged writes was lost.
package e2e
