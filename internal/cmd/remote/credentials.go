package remote

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// userDialer authenticates to members as the user in --credentials-secret, instead of with the operator's credentials.
type userDialer struct {
	etcd.Dialer
	name     string
	password etcd.Secret
}

// Dial implements etcd.Dialer. Passwords are sent only over TLS.
func (d userDialer) Dial(to etcd.Target) (etcd.Client, error) {
	if to.TLS != nil {
		to.Username = d.name
		to.Password = d.password
	}
	return d.Dialer.Dial(to)
}

// ReadUser reads the user in --credentials-secret.
func (obs *Observer) ReadUser(ctx context.Context, c *v1alpha2.EtcdCluster) (name, password string, err error) {
	var secret corev1.Secret
	if err := obs.Reader.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: obs.Credentials}, &secret); err != nil {
		return "", "", fmt.Errorf("read --credentials-secret: %w", err)
	}
	name, key := declaredUser(c.Spec.Auth, obs.Credentials, string(secret.Data[corev1.BasicAuthUsernameKey]))
	password = string(secret.Data[intent.PasswordKey(key)])
	if name == "" || password == "" {
		return "", "", fmt.Errorf("the Secret %s in --credentials-secret needs the keys username and %s; username may be left out "+
			"only if spec.auth refers to the Secret%s", obs.Credentials, intent.PasswordKey(key), textfile.Hint("the username", name))
	}
	return name, password, nil
}

// declaredUser finds the first user in spec.auth whose password is in the named Secret, and returns the user's name and password key.
// A non-empty username restricts the search to that user.
func declaredUser(auth *v1alpha2.AuthSpec, secret, username string) (name, key string) {
	if auth == nil {
		return username, ""
	}
	matchesUsername := func(user string) bool { return username == "" || username == user }
	for _, user := range auth.Users {
		if user.PasswordSecretRef.Name == secret && matchesUsername(user.Name) {
			return user.Name, user.PasswordKey
		}
	}
	if ref := auth.RootCredentialsSecretRef; ref != nil && ref.Name == secret && matchesUsername(etcd.Root) {
		return etcd.Root, auth.RootPasswordKey
	}
	return username, ""
}

// memberDialer returns the dialer for the members of a cluster, with the user in --credentials-secret if that is set.
func (obs *Observer) memberDialer(ctx context.Context, c *v1alpha2.EtcdCluster) (etcd.Dialer, error) {
	if obs.Credentials == "" {
		return obs.Dialer, nil
	}
	name, password, err := obs.ReadUser(ctx, c)
	return userDialer{obs.Dialer, name, etcd.NewSecret(password)}, err
}

// checkUser returns an error if etcd rejects the user in --credentials-secret. The cluster would seem to be down otherwise.
func (obs *Observer) checkUser(dialer etcd.Dialer, o *Observation) error {
	user, isNamed := dialer.(userDialer)
	for _, m := range o.State.Members {
		switch isLoggedIn := errors.Is(m.Probe.Err, etcd.ErrPermission); {
		case !isNamed, isLoggedIn && obs.AnyUser:
		case isLoggedIn:
			return fmt.Errorf("etcd rejects the user in --credentials-secret: %w; this command needs the role root", m.Probe.Err)
		case m.Probe.AccessDenied() && !m.Probe.IsLoginUnanswered():
			return fmt.Errorf("etcd rejects the user in --credentials-secret: %w%s%s", m.Probe.Err,
				textfile.Hint("the username", user.name), textfile.Hint("the password", user.password.Reveal()))
		}
	}
	return nil
}
