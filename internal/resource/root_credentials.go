package resource

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Keys of the Secret with the operator's credentials.
const (
	rootPassword     = corev1.BasicAuthPasswordKey // the last password that etcd acknowledged
	rootNextPassword = "next-password"             // the new password during a change; etcd may already have it
	rootUsername     = corev1.BasicAuthUsernameKey // set if the operator manages the user root
	rootDigest       = "digest-key"                // the key for the password digests in status.auth
)

const componentAuth = "authentication"

// Root is the content of the Secret in which the operator keeps the credentials of etcd's user root.
type Root struct {
	Digest         []byte // the key for the password digests in status.auth
	Managed        bool   // the operator manages the user root
	Password, Next string // the current password, and the one that is being set; empty if there is none
	Declared       []byte // only for a standby: see task.DeclaredAccessFile
}

// ParseRoot reads the Secret. Without one it returns an empty Root.
func ParseRoot(s *corev1.Secret) Root {
	if s == nil {
		return Root{}
	}
	return Root{
		Digest: s.Data[rootDigest], Managed: string(s.Data[rootUsername]) == intent.RootUser,
		Password: string(s.Data[rootPassword]), Next: string(s.Data[rootNextPassword]), Declared: s.Data[task.DeclaredAccessFile],
	}
}

// Passwords returns the passwords that root may have, the most likely one first.
func (r Root) Passwords() (all []string) {
	for _, p := range []string{r.Password, r.Next} {
		if p != "" {
			all = append(all, p)
		}
	}
	return all
}

// RootSecret returns the Secret with the content r.
func RootSecret(c *v1alpha2.EtcdCluster, r Root) *corev1.Secret {
	s := &corev1.Secret{
		ObjectMeta: identity.ObjectMeta(c.Namespace, identity.OperatorRootName(c.Name), identity.Labels(c.Name, c.UID, componentAuth),
			c.Spec.AdditionalMetadata),
		Type: corev1.SecretTypeOpaque,
		Data: r.secretData(),
	}
	s.OwnerReferences = identity.ClusterOwner(c)
	return s
}

// WriteRoot replaces the content of the Secret with r.
func WriteRoot(s *corev1.Secret, r Root) { s.Data = r.secretData() }

func (r Root) secretData() map[string][]byte {
	data := map[string][]byte{rootDigest: r.Digest}
	if len(r.Declared) > 0 {
		data[task.DeclaredAccessFile] = r.Declared
	}
	if r.Managed {
		data[rootUsername] = []byte(intent.RootUser)
	}
	for key, password := range map[string]string{rootPassword: r.Password, rootNextPassword: r.Next} {
		if password != "" {
			data[key] = []byte(password)
		}
	}
	return data
}
