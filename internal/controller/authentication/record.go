package authentication

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// This file stores the record: the users, roles and passwords that the operator manages in etcd. Root's passwords are in the operator's
// Secret <cluster>-operator-root, and the rest is in status.auth.

const digestKeySize = 32 // bytes

// ownsSecret reports whether the Secret <cluster>-operator-root belongs to this cluster (owned) or to another owner
// (foreign). Both are false if the Secret is missing or left behind. The operator never writes to a foreign Secret.
func (s *authState) ownsSecret() (owned, foreign bool) {
	if s.secret == nil {
		return false, false
	}
	owned = s.secret.Labels[v1alpha2.LabelClusterUID] == string(s.cluster.UID)
	return owned, !owned && !s.isSecretLeftBehind()
}

// isSecretLeftBehind reports whether a previous cluster of this name has left the Secret behind without an owner. The operator replaces
// such a Secret.
func (s *authState) isSecretLeftBehind() bool {
	return s.secret != nil && identity.IsPreviousOrphan(s.secret, s.cluster.Name, s.cluster.UID)
}

// ensureDigestKey generates the password digest key and writes it to the operator's Secret. It creates a missing Secret and
// replaces one that was left behind. Otherwise the Secret keeps its passwords.
func (r *Reconciler) ensureDigestKey(ctx context.Context, s *authState) error {
	root := s.root
	root.Digest = make([]byte, digestKeySize)
	if _, err := io.ReadFull(r.Random, root.Digest); err != nil {
		return fmt.Errorf("create the password digest key: %w", err)
	}
	secret := resource.RootSecret(s.cluster, root)
	switch {
	case s.isSecretLeftBehind():
		identity.PrepareOverwrite(secret, s.secret)
		if err := r.Client.Update(ctx, secret); err != nil {
			return fmt.Errorf("replace Secret %s: %w", secret.Name, err)
		}
		return nil
	case s.secret != nil:
		return r.writeSecret(ctx, s, root)
	}
	if err := r.Client.Create(ctx, secret); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create Secret %s: %w", secret.Name, err)
	}
	return nil
}

// writeRecord writes root's part of the auth.Record to the operator's Secret. The rest goes to status at the end of the reconcile. If the
// operator stops between the two writes, the next reconcile takes the same step again.
func (r *Reconciler) writeRecord(ctx context.Context, s *authState, record auth.Record) error {
	root := s.root
	var digest string
	digest, root.Managed = record.Users[intent.RootUser]
	root.Password = s.passwords[digest].Reveal()
	root.Next = s.passwords[record.Next].Reveal()
	if root.Managed != s.root.Managed || root.Password != s.root.Password || root.Next != s.root.Next {
		if err := r.writeSecret(ctx, s, root); err != nil {
			return err
		}
	}
	s.auth.Record = record
	return nil
}

func (r *Reconciler) writeSecret(ctx context.Context, s *authState, root resource.Root) error {
	secret := s.secret.DeepCopy()
	resource.WriteRoot(secret, root)
	if err := r.Client.Update(ctx, secret); err != nil {
		return fmt.Errorf("update Secret %s: %w", secret.Name, err)
	}
	s.secret = secret
	s.root = root
	return nil
}

// statusRecord returns the record as it is stored in status.
func (s *authState) statusRecord() *v1alpha2.AuthStatus {
	record := s.auth.Record
	status := &v1alpha2.AuthStatus{KeptOn: record.Enabled, Adopted: record.Adopted, Roles: slices.Sorted(slices.Values(record.Roles))}
	status.Held = record.Held
	for _, name := range slices.Sorted(maps.Keys(record.Users)) {
		if name != intent.RootUser {
			status.Users = append(status.Users, v1alpha2.AuthUserRecord{Name: name, PasswordDigest: record.Users[name]})
		}
	}
	return status
}

// statusHistory returns the history as it is stored in status. It keeps the previous cluster ID until restored data has been checked.
func (s *authState) statusHistory() *v1alpha2.AuthHistory {
	next, id := s.auth.NextHistory(), s.cluster.Status.ClusterID
	if len(next.Users)+len(next.Roles) == 0 {
		return nil
	}
	if next.DataReplaced {
		id = s.cluster.Status.AuthHistory.ClusterID
	}
	return &v1alpha2.AuthHistory{ClusterID: id, Users: next.Users, Roles: next.Roles}
}

// deleteRecord deletes the Secret and then the record in status, when neither is needed any more.
func (r *Reconciler) deleteRecord(ctx context.Context, s *authState) error {
	if err := r.deleteSecret(ctx, s.secret); err != nil {
		return err
	}
	s.hasNoRecord = true
	return r.updateStatus(ctx, s, auth.Decision{Step: auth.Nothing{}, Status: progress.Ready}, false)
}

func (r *Reconciler) deleteSecret(ctx context.Context, secret *corev1.Secret) error {
	seen := client.Preconditions{UID: new(secret.UID), ResourceVersion: new(secret.ResourceVersion)}
	if err := r.Client.Delete(ctx, secret, seen); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete Secret %s: %w", secret.Name, err)
	}
	return nil
}
