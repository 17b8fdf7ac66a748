package plugin

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// addConnectionFlags adds the flags of kubectl, with the short form -k of --kubeconfig, and --credentials-secret.
func (s *cli) addConnectionFlags(flags *pflag.FlagSet) {
	kubeconfig := s.flags.KubeConfig
	s.flags.KubeConfig = nil
	s.flags.AddFlags(flags)
	s.flags.KubeConfig = kubeconfig
	flags.StringVarP(kubeconfig, "kubeconfig", "k", "", "Path to the kubeconfig file to use for CLI requests.")
	flags.StringVar(&s.credentials, "credentials-secret", "",
		"Secret with a username and a password for etcd, or with the password of a user in spec.auth (default: the operator's own). "+
			"If the cluster requires client certificates, only exec and shell use it: the other commands log in as root, with the "+
			"operator's certificate")
}

// userDialer logs in to members as the user in --credentials-secret, instead of with the operator's credentials.
type userDialer struct {
	etcd.Dialer
	name     string
	password etcd.Secret
}

// Dial implements etcd.Dialer. Passwords are sent only over TLS.
func (d userDialer) Dial(to etcd.Target) (etcd.Client, error) {
	if to.TLS != nil {
		to.Username, to.Password = d.name, d.password
	}
	return d.Dialer.Dial(to)
}

// readUser reads the user in --credentials-secret.
func (obs *observer) readUser(ctx context.Context, c *v1alpha2.EtcdCluster) (name, password string, err error) {
	var secret corev1.Secret
	if err := obs.reader.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: obs.credentials}, &secret); err != nil {
		return "", "", fmt.Errorf("read --credentials-secret: %w", err)
	}
	name, password = string(secret.Data[corev1.BasicAuthUsernameKey]), string(secret.Data[corev1.BasicAuthPasswordKey])
	if name == "" {
		name = declaredUser(c.Spec.Auth, obs.credentials)
	}
	if name == "" || password == "" {
		return "", "", fmt.Errorf("the Secret %s in --credentials-secret needs the keys username and password; username may be left out "+
			"only if spec.auth refers to the Secret", obs.credentials)
	}
	return name, password, nil
}

// declaredUser returns the user whose password spec.auth takes from this Secret.
func declaredUser(auth *v1alpha2.AuthSpec, secret string) string {
	if auth == nil {
		return ""
	}
	for _, user := range auth.Users {
		if user.PasswordSecretRef.Name == secret {
			return user.Name
		}
	}
	return ""
}

// memberDialer returns the dialer for the members of a cluster, with the user in --credentials-secret if that is set.
func (obs *observer) memberDialer(ctx context.Context, c *v1alpha2.EtcdCluster) (etcd.Dialer, error) {
	if obs.credentials == "" {
		return obs.dialer, nil
	}
	name, password, err := obs.readUser(ctx, c)
	return userDialer{obs.dialer, name, etcd.NewSecret(password)}, err
}

// checkUser returns an error if etcd rejects the user in --credentials-secret. The cluster would seem to be down otherwise.
func (obs *observer) checkUser(o *observation) error {
	for _, m := range o.state.Members {
		if obs.credentials != "" && m.Answer.AccessDenied() {
			return fmt.Errorf("etcd rejects the user in --credentials-secret: %w", m.Answer.Err)
		}
	}
	return nil
}
