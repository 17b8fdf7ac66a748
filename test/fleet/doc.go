// Package fleet measures the operator with thousands of clusters ("make bench-fleet").
//
// The operator's binary and the API server are real. Scheduler, kubelets and members are simulated: one gRPC server answers for all
// members from package etcdfake. The operator forms a few clusters. All others are renamed copies of one of them, written straight into
// the API server's etcd, which takes a small part of the time.
package fleet
