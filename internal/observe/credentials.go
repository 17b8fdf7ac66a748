package observe

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readCredentials reads the passwords with which the operator authenticates as root. They come from the operator's own
// Secret, because the user's Secret may already hold a newer password. If they cannot be read, the observation continues:
// only members with authentication reject the operator then.
func (o *Observer) readCredentials(ctx context.Context, from client.Reader, s *State) {
	if s.Cluster.Spec.Auth == nil && s.Cluster.Status.Auth == nil && !s.Cluster.Status.AuthEnabled {
		return
	}
	var secret corev1.Secret
	key := types.NamespacedName{Namespace: s.Cluster.Namespace, Name: identity.OperatorRootName(s.Cluster.Name)}
	err := from.Get(ctx, key, &secret)
	switch {
	case s.isAdoptingLegacy && apierrors.IsNotFound(err):
		s.passwords, s.loginError = o.readDeclaredPassword(ctx, s.Cluster)
	case err != nil:
		s.loginError = client.IgnoreNotFound(err)
	case secret.Labels[v1alpha2.LabelClusterUID] == string(s.Cluster.UID):
		root := resource.ParseRoot(&secret)
		s.passwords = root.Passwords()
		if root.Password != "" {
			s.rootVersion = secret.ResourceVersion
		}
	}
	if len(s.passwords) == 0 && usesDeclaredPassword(s.Cluster) {
		s.passwords, s.loginError = o.readDeclaredPassword(ctx, s.Cluster)
	}
}

// readDeclaredPassword reads root's password from the Secret in spec.auth. It is needed during a join or a legacy adoption, before the
// operator has its own Secret.
func (o *Observer) readDeclaredPassword(ctx context.Context, c *v1alpha2.EtcdCluster) ([]string, error) {
	if c.Spec.Auth == nil || c.Spec.Auth.RootCredentialsSecretRef == nil {
		return nil, nil
	}
	var secret corev1.Secret
	key := types.NamespacedName{Namespace: c.Namespace, Name: c.Spec.Auth.RootCredentialsSecretRef.Name}
	if err := o.APIReader.Get(ctx, key, &secret); err != nil {
		return nil, fmt.Errorf("get the password of root: %w", err)
	}
	entry := intent.PasswordKey(c.Spec.Auth.RootPasswordKey)
	if holdsTokensOrKeys(secret.Type) || entry == corev1.TLSPrivateKeyKey {
		return nil, fmt.Errorf("the key %s of Secret %s (type %s) is not a password: use a dedicated Secret for root",
			entry, secret.Name, secret.Type)
	}
	return []string{string(secret.Data[entry])}, nil
}

// holdsTokensOrKeys reports whether Secrets of a type must not be used as a password. A join would send it to any endpoint.
func holdsTokensOrKeys(t corev1.SecretType) bool {
	return slices.Contains([]corev1.SecretType{
		corev1.SecretTypeServiceAccountToken, corev1.SecretTypeBootstrapToken, corev1.SecretTypeDockercfg, corev1.SecretTypeDockerConfigJson,
		corev1.SecretTypeSSHAuth, "helm.sh/release.v1",
	}, t)
}

// RootPassword returns the most likely password of root. It is empty if there is none, or if it could not be read.
func (s *State) RootPassword() string {
	if len(s.passwords) == 0 {
		return ""
	}
	return s.passwords[0]
}

// LoginError returns why the operator's passwords could not be read, or nil.
func (s *State) LoginError() error { return s.loginError }

// loginTargets returns the connections to try for m, with the most likely password first. Passwords are sent only over
// TLS.
func (o *Observer) loginTargets(s *State, m *Member) (all []etcd.Target, err error) {
	t, err := o.memberTarget(s, m)
	if err != nil {
		return nil, err
	}
	if t.TLS == nil || len(s.passwords) == 0 {
		return []etcd.Target{t}, nil
	}
	t.Username = etcd.Root
	if !m.Object.Spec.Bootstrap && !m.Object.Status.IsVoter { // a learner accepts only tokens that a voter issued
		t.LoginAt = o.runningVoters(s)
	}
	for _, password := range s.passwords {
		t.Password = etcd.NewSecret(password)
		all = append(all, t)
	}
	return all, nil
}

func (o *Observer) runningVoters(s *State) (all []etcd.Target) {
	for _, m := range s.Members {
		voter := etcd.Target{Endpoint: o.ClientURL(asRunning(m)), Pod: PodOf(m.Object)}
		switch {
		case !m.Object.Status.IsVoter || !isRunning(m.Pod):
		case summaryOf(s.Cluster, m).Healthy:
			all = slices.Insert(all, 0, voter)
		default: // a voter on a dead node would use up the authentication timeout
			all = append(all, voter)
		}
	}
	return all
}

// authPending returns what the declared authentication is waiting for, or an empty string. A condition that describes
// an earlier spec does not count.
func (s *State) authPending() string {
	if s.Cluster.Spec.Auth == nil {
		return ""
	}
	c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionAuthReady)
	switch {
	case c == nil || c.ObservedGeneration != s.Cluster.Generation:
		return "the operator has not compared spec.auth with etcd's authentication, users and roles yet"
	case c.Status != metav1.ConditionTrue:
		return c.Message
	}
	return ""
}

// VoterTargets returns how to connect to the voters, without username and password. Voters that served a linearizable read come
// first, then those that rejected the operator's credentials.
func (o *Observer) VoterTargets(s *State) (all []etcd.Target) {
	for _, healthy := range []bool{true, false} {
		for _, m := range s.Members {
			votes := m.Object.Status.IsVoter || m.Object.Spec.Bootstrap
			if !votes || m.Probe.Healthy != healthy || (!healthy && !m.Probe.AccessDenied()) {
				continue
			}
			if t, err := o.memberTarget(s, m); err == nil {
				all = append(all, t)
			}
		}
	}
	return all
}
