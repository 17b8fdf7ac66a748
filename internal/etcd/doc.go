// Package etcd talks to etcd members.
//
// client.go and client_auth.go define the calls that the operator makes, errors.go the errors that they return. There are two
// implementations: Adapter connects to real members, and package etcdfake is an in-memory cluster that refuses what etcd refuses. Package
// etcdtest runs the same tests on both.
package etcd
