// Package authentication reconciles etcd's authentication, users and roles with spec.auth. It decides with package auth, and reads and
// changes etcd with package etcdauth.
//
// The operator records each change before it makes it. Root's passwords, including one that is being set,
// are in the Secret <cluster>-operator-root, which all controllers use to authenticate to etcd. The users and roles that the operator
// manages are in status.auth, with keyed digests of the passwords that etcd acknowledged last.
package authentication
