package prerequisite

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// access is how an agent reaches the members of a cluster, or why it cannot.
type access struct {
	cluster  *v1alpha2.EtcdCluster
	source   resource.AgentSource
	obstacle backup.Obstacle
}

// FindSource finds the members that an agent can read from, and the credentials that they require. failed is the number of the agent's
// failed attempts.
func FindSource(
	ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, failed int,
) (resource.AgentSource, backup.Obstacle, error) {
	a := &access{cluster: c}
	err := readAccess(ctx, from, a, failed)
	return a.source, a.obstacle, err
}

func readAccess(ctx context.Context, from client.Reader, a *access, failed int) error {
	voters, err := findVoters(ctx, from, a)
	if err != nil || len(voters) == 0 {
		return err
	}
	secured := func(m *v1alpha2.EtcdMember) bool {
		_, secured := intent.MemberTrust(m, identity.ClientPlane)
		return secured
	}
	a.source.ClusterID = a.cluster.Status.ClusterID
	a.source.UID = a.cluster.UID
	a.source.DatabaseBytes = databaseBytes(a.cluster)
	// In the first attempt, the agent chooses the member. That member may only look healthy, so later attempts rotate through the voters.
	for i, m := range voters {
		a.source.Endpoints = append(a.source.Endpoints, task.Endpoint{
			Member: m.Name, URL: identity.ClientURLOf(m, secured(m)), MinPingInterval: intent.MinPingInterval(m.Spec.Options),
			Preferred: failed > 0 && (i+failed)%len(voters) == 0,
		})
	}
	if slices.ContainsFunc(voters, secured) {
		if err := readTrust(ctx, from, a, voters); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(voters, func(m *v1alpha2.EtcdMember) bool { return !secured(m) }) {
		return nil // no password is sent in plain text
	}
	return readPasswords(ctx, from, a, failed)
}

func databaseBytes(c *v1alpha2.EtcdCluster) int64 {
	if c.Status.DBSize == nil {
		return 0
	}
	return c.Status.DBSize.Value()
}

// findVoters returns the voters with the most trusted data, sorted by name. If there are none to save from, it sets a.obstacle.
func findVoters(ctx context.Context, from client.Reader, a *access) (voters []*v1alpha2.EtcdMember, err error) {
	c := a.cluster
	members, err := listMembers(ctx, from, c)
	if err != nil {
		return nil, err
	}
	a.obstacle.Reason = v1alpha2.ReasonClusterNotReady
	if intent.NeedsLegacyAdoption(c, members.Items) {
		a.obstacle.Message = "the operator is adopting EtcdCluster " + c.Name + " from version 0.5; the backup starts afterwards"
		return nil, nil
	}
	for i := range members.Items {
		m := &members.Items[i]
		if m.Labels[v1alpha2.LabelClusterUID] == string(c.UID) && m.Status.IsVoter && m.Spec.Removal == nil {
			voters = append(voters, m)
		}
	}
	if len(voters) == 0 {
		a.obstacle.Message = "EtcdCluster " + c.Name + " has no voter to take the snapshot from"
		return nil, nil
	}
	a.obstacle = backup.Obstacle{}
	voters, isSound := inventory.BestOf(inventory.MarksOf(c, members.Items), voters, (*v1alpha2.EtcdMember).GetName)
	a.source.InDispute = !isSound
	slices.SortFunc(voters, func(a, b *v1alpha2.EtcdMember) int { return cmp.Compare(a.Name, b.Name) })
	return voters, nil
}

// ReadMarks returns the marks of a cluster's members.
func ReadMarks(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) (inventory.Marks, error) {
	members, err := listMembers(ctx, from, c)
	return inventory.MarksOf(c, members.Items), err
}

func listMembers(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) (members v1alpha2.EtcdMemberList, _ error) {
	if err := from.List(ctx, &members, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
		return members, fmt.Errorf("list EtcdMembers: %w", err)
	}
	return members, nil
}

// readTrust finds the CA bundle for connections to members, and the client certificate if a member requires one.
func readTrust(ctx context.Context, from client.Reader, a *access, voters []*v1alpha2.EtcdMember) error {
	c := a.cluster
	pending := func(what string) {
		a.obstacle = backup.Obstacle{
			Reason: v1alpha2.ReasonClusterNotReady, Message: what + " of EtcdCluster " + c.Name + " does not exist yet",
		}
	}
	bundle := intent.BundleOf(c, identity.ClientPlane)
	trust := identity.TrustName(c.Name, identity.ClientPlane, bundle)
	exists, err := Exists(ctx, from, &corev1.ConfigMap{}, c.Namespace, trust)
	if err != nil {
		return err
	}
	if bundle == "" || !exists {
		pending("the CA bundle")
		return nil
	}
	a.source.Trust = trust
	a.source.HasClientCAs = len(intent.ClientsOnlyCAs(c, identity.ClientPlane)) > 0
	requiresMTLS := func(m *v1alpha2.EtcdMember) bool { return m.Spec.TLS != nil && m.Spec.TLS.ClientMTLS }
	if intent.StageOf(c, identity.ClientPlane) != v1alpha2.TLSMutual && !slices.ContainsFunc(voters, requiresMTLS) {
		return nil
	}
	a.source.Client = identity.OperatorClientName(c.Name)
	if exists, err = Exists(ctx, from, &corev1.Secret{}, c.Namespace, a.source.Client); err == nil && !exists {
		pending("the operator's client certificate")
	}
	return err
}

// readPasswords finds root's password if authentication is on.
func readPasswords(ctx context.Context, from client.Reader, a *access, attempts int) error {
	c := a.cluster
	if c.Spec.Auth == nil && c.Status.Auth == nil && !c.Status.AuthEnabled {
		return nil
	}
	secret := &corev1.Secret{}
	err := from.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: identity.OperatorRootName(c.Name)}, secret)
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("get Secret %s with the password of etcd's user root: %w", identity.OperatorRootName(c.Name), err)
	}
	if secret.Labels[v1alpha2.LabelClusterUID] != string(c.UID) {
		return nil
	}
	if keys := resource.PasswordKeys(secret); len(keys) > 0 {
		// While the password changes, etcd accepts one of two. If an attempt fails with one, the next attempt uses the other.
		a.source.Root = secret.Name
		a.source.PasswordKey = keys[attempts%len(keys)]
	}
	return nil
}
