package resource

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
)

// PasswordKey returns the key under which a Secret has a password. named is the key in the reference to the Secret, and may be empty.
func PasswordKey(named string) string { return cmp.Or(named, corev1.BasicAuthPasswordKey) }

// CAKey is like PasswordKey, for CA certificates.
func CAKey(named string) string { return cmp.Or(named, trustFile) }
