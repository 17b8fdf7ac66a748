// Package etcdauth observes the users, roles and permissions of an etcd cluster, and carries out the steps that auth.Next decides.
//
// It translates between package plan, which knows only fingerprints of passwords, and etcd, which never returns passwords. The caller
// provides the desired users and roles. It also provides and stores auth.Record, in which the operator notes the users and roles that
// it manages and the passwords that it has set.
package etcdauth
