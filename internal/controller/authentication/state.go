package authentication

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// authState is everything that is known about the authentication of a cluster in one reconcile.
type authState struct {
	cluster     *v1alpha2.EtcdCluster
	secret      *corev1.Secret // the operator's own, nil if it does not exist
	root        resource.Root  // content of that Secret
	passwords   etcdauth.Passwords
	auth        auth.State
	problems    []string // messages about missing or invalid Secrets, for the condition AuthReady
	remarks     []string // messages about unusual but valid Secrets, for the same condition
	connection  etcdauth.Connection
	hasNoRecord bool // neither the spec nor etcd has users, roles or authentication: the record in status is removed
}

// readState reads the users and roles that the spec declares, and the operator's record of those that it manages. allHealthy says whether
// all desired members are healthy voters.
func (r *Reconciler) readState(ctx context.Context, observed *observe.State, allHealthy bool) (*authState, error) {
	c := observed.Cluster
	s := &authState{cluster: c, passwords: etcdauth.Passwords{}, auth: auth.State{
		Name: c.Name, Namespace: c.Namespace, UID: string(c.UID), LacksPolicy: intent.AwaitsIsolation(c),
		AllHealthy: allHealthy, PlainClients: observed.HasPlainClients(), Forming: c.Status.ClusterID == "",
		Restored: intent.IsRestored(c) || hasRestoredMember(observed) || intent.HasJoined(c), WasOn: c.Status.AuthEnabled,
		LacksMutualTLS: intent.ReliesOnCertificates(c) && !observed.AllRequireCertificates(),
	}}
	if p := c.Status.Promotion; p != nil {
		s.auth.Promoted = true
		s.auth.KeepsPrimaryAuth = p.KeepsAccess
		s.auth.Overwrites = intent.OverwriteOf(c) == v1alpha2.OverwriteAll
	}
	var err error
	if s.secret, err = r.readSecret(ctx, c.Namespace, identity.OperatorRootName(c.Name)); err != nil {
		return nil, err
	}
	if !s.isSecretLeftBehind() {
		s.root = resource.ParseRoot(s.secret)
	}
	s.auth.Record = s.planRecord()
	s.auth.KeyID = etcdauth.KeyID(s.root.Digest)
	if h := c.Status.AuthHistory; h != nil {
		s.auth.History = auth.History{Users: h.Users, Roles: h.Roles, DataReplaced: h.ClusterID != c.Status.ClusterID}
	}
	if c.Spec.Auth == nil {
		return s, nil
	}
	return s, r.readSpec(ctx, s)
}

// hasRestoredMember reports whether a member has started from a snapshot. This also works after spec.bootstrap has been removed.
func hasRestoredMember(observed *observe.State) bool {
	return slices.ContainsFunc(observed.Members, func(m *observe.Member) bool { return m.Object.Spec.Restore != nil })
}

// planRecord returns the users, roles and passwords that the operator manages, as recorded in status.auth and in its own Secret.
func (s *authState) planRecord() auth.Record {
	record := auth.Record{Users: map[string]string{}, Next: s.passwordDigest(s.root.Next)}
	if kept := s.cluster.Status.Auth; kept != nil {
		record.Enabled = kept.KeptOn
		record.Adopted = kept.Adopted
		record.Roles = slices.Clone(kept.Roles)
		record.Held = kept.Held
		for _, u := range kept.Users {
			record.Users[u.Name] = u.PasswordDigest
		}
	}
	if s.root.Managed {
		record.Users[intent.RootUser] = s.passwordDigest(s.root.Password)
	}
	return record
}

// passwordDigest returns the digest of a password, and stores the password under that digest in s.passwords.
func (s *authState) passwordDigest(password string) string {
	return s.passwords.Add(s.root.Digest, etcd.NewSecret(password))
}

// readSpec reads the spec and the Secrets that it names.
func (r *Reconciler) readSpec(ctx context.Context, s *authState) (err error) {
	spec, want := s.cluster.Spec.Auth, &s.auth.Want
	want.Enabled = spec.Enabled
	want.RootByCertificate = spec.Enabled && spec.RootCredentialsSecretRef == nil
	if want.RootByCertificate {
		want.Root = s.passwords.AddUndisclosed(s.root.Digest, intent.RootUser)
	}
	if ref := spec.RootCredentialsSecretRef; ref != nil {
		want.Root, err = r.readPassword(ctx, s, ref.Name, spec.RootPasswordKey, intent.RootUser, "auth.rootCredentialsSecretRef")
		if err != nil {
			return err
		}
	}
	for i := range spec.Roles {
		want.Roles = append(want.Roles, planRole(&spec.Roles[i]))
	}
	for i := range spec.Users {
		u := &spec.Users[i]
		if u.PasswordSecretRef.Name == "" {
			password := s.passwords.AddUndisclosed(s.root.Digest, u.Name)
			want.Users = append(want.Users, auth.User{Name: u.Name, Roles: u.Roles, Password: password, ByCertificate: true})
			continue
		}
		password, err := r.readPassword(ctx, s, u.PasswordSecretRef.Name, u.PasswordKey, "", "the password of user "+u.Name)
		if err != nil {
			return err
		}
		want.Users = append(want.Users, auth.User{Name: u.Name, Roles: u.Roles, Password: password})
	}
	return nil
}

// readPassword returns the digest of the password in a Secret. If the Secret has no valid password, the digest is empty, and s.problems
// gets a message that names the purpose of the Secret. If username is set, the Secret must not name another user.
func (r *Reconciler) readPassword(ctx context.Context, s *authState, name, key, username, purpose string) (string, error) {
	secret, err := r.readSecret(ctx, s.cluster.Namespace, name)
	if err != nil {
		return "", err
	}
	key = intent.PasswordKey(key)
	if err := r.generatePassword(ctx, secret, key); err != nil {
		return "", err
	}
	if key != corev1.BasicAuthPasswordKey {
		username = "" // the Secret's key "username" describes only its key "password"
	}
	var problem string
	switch {
	case secret == nil:
		problem = "does not exist: create it, or apply its manifest or chart again"
	case len(secret.Data[key]) == 0:
		problem = "has no value for the key " + key + ": add it, or set key in the reference to the Secret"
	case username != "" && cmp.Or(string(secret.Data[corev1.BasicAuthUsernameKey]), username) != username:
		problem = "has a value other than " + username + " for the key " + corev1.BasicAuthUsernameKey +
			textfile.Hint("that value", string(secret.Data[corev1.BasicAuthUsernameKey]))
	case !utf8.Valid(secret.Data[key]):
		problem = "has an invalid password: it must be valid UTF-8"
	default:
		password := etcd.NewSecret(string(secret.Data[key]))
		s.remarkOnPassword(name, key, password)
		if err := etcd.CheckPassword(password); err == nil {
			return s.passwords.Add(s.root.Digest, password), nil
		}
		problem = fmt.Sprintf("has a password of %d bytes, but etcd accepts 1 to %d", len(password.Reveal()), etcd.MaxPasswordLength)
	}
	s.problems = append(s.problems, fmt.Sprintf("Secret %s (%s) %s", name, purpose, problem))
	return "", nil
}

// remarkOnPassword notes a line break or a byte order mark. It stays part of the password, because clients that read the Secret send it.
func (s *authState) remarkOnPassword(secret, key string, password etcd.Secret) {
	found := textfile.Invisible(password.Reveal())
	if found == "" {
		return
	}
	if key != corev1.BasicAuthPasswordKey {
		secret += " (key " + key + ")"
	}
	s.remarks = append(s.remarks, "the password in Secret "+secret+" "+found+observe.PasswordRemarkSuffix)
}

func planRole(declared *v1alpha2.AuthRole) auth.Role {
	role := auth.Role{Name: declared.Name}
	for _, p := range declared.Permissions {
		access := accessTypes[p.Access]
		permission := etcd.Permission{Access: access}
		switch {
		case p.Key != nil:
			permission.Key = *p.Key
		case p.Prefix != nil:
			permission = etcd.Prefix(*p.Prefix, access)
		}
		role.Permissions = append(role.Permissions, auth.Permission{
			Key: permission.Key, RangeEnd: permission.RangeEnd, Access: auth.Access(permission.Access),
		})
	}
	return role
}

var accessTypes = map[v1alpha2.AuthAccess]etcd.Access{
	v1alpha2.AuthRead: etcd.Read, v1alpha2.AuthWrite: etcd.Write, v1alpha2.AuthReadWrite: etcd.ReadWrite,
}

// canDeleteRecord reports whether the operator may delete its auth.Record and its Secret: spec.auth is not set, authentication is off, and
// the operator manages no roles and no users except root.
func (s *authState) canDeleteRecord() bool {
	users := len(s.auth.Record.Users)
	if _, root := s.auth.Record.Users[intent.RootUser]; root {
		users--
	}
	return s.cluster.Spec.Auth == nil && s.observedEtcd() && !s.auth.Observed.Enabled && !s.auth.Record.Enabled &&
		users == 0 && len(s.auth.Record.Roles) == 0
}
