package snapshot

import (
	"cmp"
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
	"github.com/cozystack/etcd-operator/internal/controller/prerequisite"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// prerequisites are what the agent (the process in a snapshot's Job) needs: a cluster to read from, and a store.
type prerequisites struct {
	cluster *v1alpha2.EtcdCluster // nil if it does not exist
	source  resource.AgentSource

	clusterObstacle, storeObstacle backup.Obstacle
}

func (a *prerequisites) firstObstacle() backup.Obstacle {
	if a.clusterObstacle.Reason != "" {
		return a.clusterObstacle
	}
	return a.storeObstacle
}

// readPrerequisites reads the settings for the next agent, and finds the obstacles that keep it from starting.
func (r *Reconciler) readPrerequisites(ctx context.Context, from client.Reader, s *snapshotState, kind task.Kind) error {
	c := &v1alpha2.EtcdCluster{}
	err := from.Get(ctx, clusterKey(s.snapshot), c)
	switch {
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("get EtcdCluster: %w", err)
	case err == nil:
		s.prerequisites.cluster = c
	}
	if kind == task.Save && !s.input.Adopts {
		if err := readSource(ctx, from, s); err != nil { // not returned, so that the snapshot still fails at its deadline
			s.prerequisites.clusterObstacle = backup.Obstacle{
				Reason: v1alpha2.ReasonClusterNotReady, Message: "cannot read the addresses and credentials of the cluster's members: " + err.Error(),
			}
		}
	}
	at := task.Exact(s.snapshot)
	if kind == task.Delete { // the key may be gone by now
		at.EncryptionSecretRef = nil
	}
	s.prerequisites.storeObstacle = prerequisite.MissingFor(ctx, r.Live, s.snapshot.Namespace, at)
	if task.InBucket(at) && len(task.KeyOf(at)) > task.MaxS3Key {
		s.prerequisites.storeObstacle = backup.Obstacle{
			Reason: string(task.BadTask), Final: true,
			Message: fmt.Sprintf("the key of the snapshot would have %d bytes, but the store accepts only %d: create another EtcdSnapshot with a "+
				"shorter name or a shorter key in its destination", len(task.KeyOf(at)), task.MaxS3Key),
		}
	}
	s.input.Cluster, s.input.Store = s.prerequisites.clusterObstacle, s.prerequisites.storeObstacle
	return nil
}

// clusterObstacle returns why no snapshot of a cluster can be taken now, empty if one can.
func clusterObstacle(name string, c *v1alpha2.EtcdCluster) backup.Obstacle {
	notReady := func(format string, args ...any) backup.Obstacle {
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterNotReady, Message: "EtcdCluster " + name + fmt.Sprintf(format, args...)}
	}
	switch {
	case c == nil:
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterMissing, Message: "EtcdCluster " + name + " does not exist"}
	case !c.DeletionTimestamp.IsZero():
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterMissing, Message: "EtcdCluster " + name + " is being deleted"}
	case c.Status.ClusterID == "":
		return notReady(" has not formed yet")
	case c.Spec.Replicas != nil && *c.Spec.Replicas == 0:
		return notReady(" is paused: a snapshot can be taken once its replicas are above 0")
	}
	if available := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAvailable); available != nil &&
		available.Status == metav1.ConditionFalse && available.Reason != v1alpha2.ReasonNoSpaceAlarm { // with NOSPACE etcd still serves reads
		return notReady(" is not available: %s", cmp.Or(available.Message, available.Reason))
	}
	return backup.Obstacle{}
}

// clusterUID returns the UID of the cluster to save. The Jobs have it in an annotation too, in case the operator crashed before it
// wrote the UID to the status.
func (s *snapshotState) clusterUID() types.UID {
	if s.snapshot.Status.ClusterUID != "" {
		return s.snapshot.Status.ClusterUID
	}
	for _, job := range s.jobs {
		if uid := job.Annotations[v1alpha2.LabelClusterUID]; uid != "" {
			return types.UID(uid)
		}
	}
	return ""
}

// readSource finds the members that a snapshot can be streamed from, and the credentials that they require.
func readSource(ctx context.Context, from client.Reader, s *snapshotState) error {
	a := &s.prerequisites
	if was := s.clusterUID(); was != "" && a.cluster != nil && a.cluster.UID != was {
		s.input.Replaced = true
		a.clusterObstacle = backup.Obstacle{
			Reason:  v1alpha2.ReasonClusterMissing,
			Message: "EtcdCluster " + a.cluster.Name + " was deleted and created again: create another EtcdSnapshot to save the new cluster",
		}
		return nil
	}
	if a.clusterObstacle = clusterObstacle(s.snapshot.Spec.ClusterRef.Name, a.cluster); a.clusterObstacle.Reason != "" {
		return nil
	}
	voters, err := findVoters(ctx, from, a)
	if err != nil || len(voters) == 0 {
		return err
	}
	secured := func(m *v1alpha2.EtcdMember) bool {
		_, secured := resource.MemberTrust(m, resource.ClientPlane)
		return secured
	}
	a.source.ClusterID, a.source.UID = a.cluster.Status.ClusterID, a.cluster.UID
	a.source.DatabaseBytes = databaseBytes(a.cluster)
	// In the first attempt, the agent chooses the member. That member may only look healthy, so later attempts prefer the voters in turn.
	failed := s.input.Record.Attempts
	for i, m := range voters {
		a.source.Endpoints = append(a.source.Endpoints, task.Endpoint{
			Member: m.Name, URL: resource.ClientURLOf(m, secured(m)), MinPingInterval: resource.MinPingInterval(m.Spec.Options),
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
	return readPasswords(ctx, from, a, s.input.Record.Attempts)
}

func databaseBytes(c *v1alpha2.EtcdCluster) int64 {
	if c.Status.DBSize == nil {
		return 0
	}
	return c.Status.DBSize.Value()
}

// findVoters returns the voters of the cluster, sorted by name. If there are none to save from, it sets a.clusterObstacle.
func findVoters(ctx context.Context, from client.Reader, a *prerequisites) (voters []*v1alpha2.EtcdMember, err error) {
	c := a.cluster
	var members v1alpha2.EtcdMemberList
	if err := from.List(ctx, &members, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
		return nil, fmt.Errorf("list EtcdMembers: %w", err)
	}
	a.clusterObstacle.Reason = v1alpha2.ReasonClusterNotReady
	if resource.IsTakeOverOpen(c, members.Items) {
		a.clusterObstacle.Message = "the operator is taking over EtcdCluster " + c.Name + " from version 0.5: the snapshot is taken afterwards"
		return nil, nil
	}
	for i := range members.Items {
		m := &members.Items[i]
		if m.Labels[v1alpha2.LabelClusterUID] == string(c.UID) && m.Status.IsVoter && m.Spec.Removal == nil {
			voters = append(voters, m)
		}
	}
	if len(voters) == 0 {
		a.clusterObstacle.Message = "EtcdCluster " + c.Name + " has no voter to take the snapshot from"
		return nil, nil
	}
	a.clusterObstacle = backup.Obstacle{}
	slices.SortFunc(voters, func(a, b *v1alpha2.EtcdMember) int { return cmp.Compare(a.Name, b.Name) })
	return voters, nil
}

// readTrust finds the CA bundle for connections to members, and the client certificate if a member requires one.
func readTrust(ctx context.Context, from client.Reader, a *prerequisites, voters []*v1alpha2.EtcdMember) error {
	c := a.cluster
	pending := func(what string) {
		a.clusterObstacle = backup.Obstacle{
			Reason: v1alpha2.ReasonClusterNotReady, Message: what + " of EtcdCluster " + c.Name + " does not exist yet",
		}
	}
	bundle := resource.BundleOf(c, resource.ClientPlane)
	trust := resource.TrustName(c.Name, resource.ClientPlane, bundle)
	there, err := prerequisite.Exists(ctx, from, &corev1.ConfigMap{}, c.Namespace, trust)
	if err != nil {
		return err
	}
	if bundle == "" || !there {
		pending("the CA bundle")
		return nil
	}
	a.source.Trust, a.source.HasClientCAs = trust, len(resource.ClientsOnlyCAs(c, resource.ClientPlane)) > 0
	asks := func(m *v1alpha2.EtcdMember) bool { return m.Spec.TLS != nil && m.Spec.TLS.ClientMTLS }
	if resource.StageOf(c, resource.ClientPlane) != v1alpha2.TLSMutual && !slices.ContainsFunc(voters, asks) {
		return nil
	}
	a.source.Client = resource.OperatorClientName(c.Name)
	if there, err = prerequisite.Exists(ctx, from, &corev1.Secret{}, c.Namespace, a.source.Client); err == nil && !there {
		pending("the operator's client certificate")
	}
	return err
}

// readPasswords finds root's password if authentication is on.
func readPasswords(ctx context.Context, from client.Reader, a *prerequisites, attempts int) error {
	c := a.cluster
	if c.Spec.Auth == nil && c.Status.Auth == nil && !c.Status.AuthEnabled {
		return nil
	}
	secret := &corev1.Secret{}
	err := from.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: resource.OperatorRootName(c.Name)}, secret)
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("get Secret %s with the password of etcd's user root: %w", resource.OperatorRootName(c.Name), err)
	}
	if secret.Labels[v1alpha2.LabelClusterUID] != string(c.UID) {
		return nil
	}
	if keys := resource.PasswordKeys(secret); len(keys) > 0 {
		// While the password changes, etcd accepts one of two. If an attempt fails with one, the next attempt uses the other.
		a.source.Root, a.source.PasswordKey = secret.Name, keys[attempts%len(keys)]
	}
	return nil
}

// agentIntent returns the settings of the next agent. If the cluster is gone, its Pod is modeled on that of an earlier Job.
func (s *snapshotState) agentIntent(kind task.Kind) resource.AgentIntent {
	in := resource.AgentIntent{Kind: kind, EtcdVersion: resource.VerificationVersion(s.snapshot, s.prerequisites.cluster)}
	deadline := s.input.Deadline
	if kind == task.Save {
		in.Source, in.Adopt = s.prerequisites.source, s.input.Adopts
		if s.input.Record.Attempts > 0 { // the first attempt gets the full deadline, later ones what is left of it
			deadline = s.input.Created.Add(deadline).Sub(s.input.Now)
		}
	}
	if kind == task.Delete {
		deadline = deleteTimeout
	}
	in.Deadline = int64(deadline.Seconds())
	if c := s.prerequisites.cluster; c != nil {
		in.Members, in.Customization = &c.Spec, resource.RecordedCustomization(c)
		return in
	}
	for _, job := range s.jobs {
		in.Earlier = &job.Spec.Template.Spec
	}
	return in
}
