package intent

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// PasswordKey returns the key under which a Secret has a password. named is the key in the reference to the Secret, and may be empty.
func PasswordKey(named string) string { return cmp.Or(named, corev1.BasicAuthPasswordKey) }

// CAKey is like PasswordKey, for CA certificates.
func CAKey(named string) string { return cmp.Or(named, identity.TrustFile) }

// RootUser is etcd's user with all permissions.
const RootUser = "root"

// RootLoginOf returns how root authenticates according to the spec. It is empty if the spec does not enable authentication.
func RootLoginOf(c *v1alpha2.EtcdCluster) v1alpha2.RootLogin {
	switch auth := c.Spec.Auth; {
	case auth == nil || !auth.Enabled:
		return ""
	case auth.RootCredentialsSecretRef == nil:
		return v1alpha2.RootWithCertificate
	}
	return v1alpha2.RootWithPassword
}

// RemovedUsers returns the users that the operator has managed, and that the spec no longer declares.
func RemovedUsers(c *v1alpha2.EtcdCluster) []string {
	if c.Spec.Auth == nil || c.Status.AuthHistory == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Status.AuthHistory.Users), func(name string) bool {
		return slices.ContainsFunc(c.Spec.Auth.Users, func(u v1alpha2.AuthUser) bool { return u.Name == name })
	})
}

// PasswordSecrets returns the names of all Secrets with passwords that a spec names.
func PasswordSecrets(c *v1alpha2.EtcdCluster) (names []string) {
	if c.Spec.Auth == nil {
		return nil
	}
	if ref := c.Spec.Auth.RootCredentialsSecretRef; ref != nil {
		names = append(names, ref.Name)
	}
	for i := range c.Spec.Auth.Users {
		if name := c.Spec.Auth.Users[i].PasswordSecretRef.Name; name != "" {
			names = append(names, name)
		}
	}
	return names
}
