package migrate

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// rootSecret returns the name of the Secret with the password of root.
func (s *Source) rootSecret() string { return cmp.Or(s.RootSecret, s.name()+"-root-credentials") }

// setRootPassword gives etcd's user root a password, because the operator authenticates with one. The source operator
// created root without a password, and etcd lets no such user get one later. So root is created again, and
// authentication is off for a moment. Clients still need their certificates during that time.
func (m *migration) setRootPassword(ctx context.Context) error {
	if done, err := m.hasSetRootPassword(ctx); err != nil || done {
		return err // do not query etcd again: the Pods may be gone by now
	}
	password, err := m.rootPassword(ctx)
	if err != nil {
		return err
	}
	target, err := m.api.target(ctx, m.source)
	if err != nil {
		return err
	}
	if !m.acceptsRoot(ctx, target, password) {
		if err := m.createRoot(ctx, target, password); err != nil {
			return err
		}
	}
	return m.record(ctx, annotationRootDone)
}

func (m *migration) createRoot(ctx context.Context, target etcd.Target, password etcd.Secret) error {
	member, err := m.api.dialer.Dial(target)
	if err != nil {
		return fmt.Errorf("connect to etcd: %w", err)
	}
	defer func() { _ = member.Close() }()
	for _, change := range []struct {
		description string
		call        func() error
		done        error // error that only means that an earlier run has made this change
	}{
		{"turn authentication off", func() error { return member.DisableAuth(ctx) }, nil},
		{"delete root", func() error { return member.DeleteUser(ctx, etcd.Root) }, etcd.ErrUserNotFound},
		{"create root", func() error { return member.AddUser(ctx, etcd.Root, password) }, nil},
		{"create the role root", func() error { return member.AddRole(ctx, etcd.Root) }, etcd.ErrRoleExists},
		{"give root its role", func() error { return member.GrantRole(ctx, etcd.Root, etcd.Root) }, nil},
		{"turn authentication on", func() error { return member.EnableAuth(ctx) }, nil},
	} {
		if err := change.call(); err != nil && (change.done == nil || !errors.Is(err, change.done)) {
			return fmt.Errorf("%s: %w; authentication may be off until this command has succeeded", change.description, err)
		}
	}
	return nil
}

// hasSetRootPassword reports whether setRootPassword has finished. The Secret of the migration records that. Without the record, an
// existing new EtcdCluster also proves it, because a later step creates it. The record is then added, because --undo deletes that object.
func (m *migration) hasSetRootPassword(ctx context.Context) (bool, error) {
	if done, err := m.isRecorded(ctx, annotationRootDone); err != nil || done {
		return done, err
	}
	if _, err := m.clusterOwner(ctx); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return true, m.record(ctx, annotationRootDone)
}

// resumeAuthentication turns authentication on again if setRootPassword was interrupted.
func (m *migration) resumeAuthentication(ctx context.Context) error {
	if !m.source.Authentication {
		return nil
	}
	return m.setRootPassword(ctx)
}

// acceptsRoot reports whether authentication is on, and root has this password.
func (m *migration) acceptsRoot(ctx context.Context, target etcd.Target, password etcd.Secret) bool {
	target.Username = etcd.Root
	target.Password = password
	member, err := m.api.dialer.Dial(target)
	if err != nil {
		return false
	}
	defer func() { _ = member.Close() }()
	return member.LogIn(ctx) == nil
}

// rootPassword reads the password from its Secret, or creates the Secret.
func (m *migration) rootPassword(ctx context.Context) (etcd.Secret, error) {
	secret := &corev1.Secret{}
	key := types.NamespacedName{Namespace: m.source.namespace(), Name: m.source.rootSecret()}
	err := m.Get(ctx, key, secret)
	if apierrors.IsNotFound(err) {
		secret.ObjectMeta = metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}
		secret.Type = corev1.SecretTypeBasicAuth
		secret.Data = map[string][]byte{corev1.BasicAuthUsernameKey: []byte(etcd.Root), corev1.BasicAuthPasswordKey: []byte(rand.Text())}
		err = m.Create(ctx, secret)
	}
	if err != nil {
		return etcd.Secret{}, fmt.Errorf("read the password of root in Secret %s: %w", key.Name, err)
	}
	password := etcd.NewSecret(string(secret.Data[corev1.BasicAuthPasswordKey]))
	if err := etcd.CheckPassword(password); err != nil { // etcd would refuse it only after root was deleted
		return etcd.Secret{}, fmt.Errorf("password in Secret %s: %w", key.Name, err)
	}
	return password, nil
}

// findRootSecret checks the Secret that holds the password of root. It adds any problem to s.conflicts, the reasons not to migrate.
func (api apiClient) findRootSecret(ctx context.Context, s *Source) error {
	if !s.Authentication {
		return nil
	}
	secret := &corev1.Secret{}
	err := api.Get(ctx, types.NamespacedName{Namespace: s.namespace(), Name: s.rootSecret()}, secret)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get Secret %s: %w", s.rootSecret(), err)
	}
	if err != nil && s.RootSecret == "" {
		return nil // the migration creates it
	}
	switch {
	case err != nil:
		s.conflicts = append(s.conflicts, fmt.Sprintf("Secret %[2]s does not exist: create it with \"kubectl create secret generic -n %[1]s "+
			"%[2]s --type=kubernetes.io/basic-auth --from-literal=username=root --from-literal=password=…\"",
			s.namespace(), printable.ShellWord(s.rootSecret())))
	case len(secret.Data[corev1.BasicAuthPasswordKey]) == 0 || string(secret.Data[corev1.BasicAuthUsernameKey]) != etcd.Root:
		s.conflicts = append(s.conflicts, fmt.Sprintf("Secret %s needs the username root and a password: correct its keys username and "+
			"password%s", s.rootSecret(), textfile.Hint("the username", string(secret.Data[corev1.BasicAuthUsernameKey]))))
	}
	return nil
}
