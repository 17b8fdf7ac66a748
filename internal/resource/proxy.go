package resource

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// ProxyVariables returns the proxy variables that are set in the operator's environment. The containers that save or fetch snapshots
// get them too, because the store may be reachable only through the proxy.
func ProxyVariables(getenv func(string) string) (all []corev1.EnvVar) {
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"} {
		for _, name := range []string{name, strings.ToLower(name)} {
			if value := getenv(name); value != "" {
				all = append(all, corev1.EnvVar{Name: name, Value: value})
			}
		}
	}
	return all
}

// HideProxyCredentials moves the variables with credentials into a Secret, and returns variables that refer to it. Tenants may read Pods
// without the permission to read Secrets. The Secret has no namespace yet, and is nil if no variable has credentials.
func HideProxyCredentials(proxy []corev1.EnvVar) ([]corev1.EnvVar, *corev1.Secret) {
	data := map[string][]byte{}
	for _, v := range proxy {
		if strings.Contains(v.Value, "@") {
			data[v.Name] = []byte(v.Value)
		}
	}
	if len(data) == 0 {
		return proxy, nil
	}
	labels := map[string]string{identity.LabelManagedBy: "etcd-operator", identity.LabelComponent: "proxy"}
	secret := &corev1.Secret{Name: proxySecretName(data), Labels: labels, Data: data, Immutable: new(true)}
	identity.ExcludeFromBackups(&secret.ObjectMeta)
	hidden := slices.Clone(proxy)
	for i, v := range hidden {
		if data[v.Name] != nil {
			hidden[i] = secretKeyEnv(v.Name, secret.Name, v.Name, false)
		}
	}
	return hidden, secret
}

// proxySecretName changes with the credentials, so that a new password replaces the archivers. The hash is slow, because Pods show it.
func proxySecretName(data map[string][]byte) string {
	const prefix, rounds = "etcd-operator-proxy-", 600_000
	sum, _ := pbkdf2.Key(sha256.New, identity.EncodeJSON(data), []byte(prefix), rounds, sha256.Size) // fails only for an invalid length
	return prefix + hex.EncodeToString(sum[:4])
}

// proxyFor returns a copy of the proxy variables for a container that works on a location. Only a bucket needs them.
func proxyFor(at v1alpha2.SnapshotLocation, proxy []corev1.EnvVar) (env []corev1.EnvVar) {
	if !task.InBucket(at) {
		return nil
	}
	for _, v := range proxy {
		env = append(env, *v.DeepCopy())
	}
	return env
}
