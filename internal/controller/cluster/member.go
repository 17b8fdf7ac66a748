package cluster

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var (
	errNameConflict = errors.New("a member of another cluster has this name")
	// errNoSnapshot keeps a cluster that should start from a snapshot from starting empty.
	errNoSnapshot = errors.New("the cluster has to start from existing data, but the snapshot or volume with that data is not known")
)

// createInitialMember creates the EtcdMember for a name in status.initialMembers, the members that bootstrap the cluster. The name is
// derived from the member's ordinal, so the ordinal is found by trying all that were given out.
func (r *Reconciler) createInitialMember(ctx context.Context, s *observe.State, observed model.Cluster, name string) error {
	if intent.IsRebootstrapping(s.Cluster) {
		return r.createSuccessorMember(ctx, s)
	}
	in := resource.MemberIntent{InitialMember: true, Restore: s.Restore, InitialAuth: s.InitialAuth()}
	if intent.StartsWithData(s.Cluster) && in.Restore == nil {
		return fmt.Errorf("create initial member %s: %w", name, errNoSnapshot)
	}
	peers := make([]identity.Peer, len(s.Cluster.Status.InitialMembers))
	for i, member := range s.Cluster.Status.InitialMembers {
		peers[i] = identity.Peer{Name: member, URL: intent.DesiredPeerURL(s.Cluster, member)}
	}
	in.InitialCluster = identity.InitialCluster(peers...)
	for n := s.Cluster.Status.LastOrdinal; n > 0; n-- {
		if identity.MemberName(s.Cluster.Name, s.Cluster.UID, n) == name {
			in.Ordinal = n
		}
	}
	if in.Ordinal == 0 {
		return fmt.Errorf("create initial member %s: status.initialMembers has this name, but the operator never gave it to a member "+
			"(status.lastOrdinal is %d)",
			name, s.Cluster.Status.LastOrdinal)
	}
	return r.createMember(ctx, s, observed, in)
}

func (r *Reconciler) createMember(ctx context.Context, s *observe.State, observed model.Cluster, wanted resource.MemberIntent) error {
	m := s.Rollout(observed.RolloutChoice).NewMember(wanted, observed)
	err := r.Client.Create(ctx, m)
	if apierrors.IsAlreadyExists(err) {
		return r.restoreLabels(ctx, m)
	}
	if err != nil {
		return fmt.Errorf("create EtcdMember %s: %w", m.Name, err)
	}
	return nil
}

// restoreLabels restores the labels of an existing EtcdMember of this cluster. The operator finds members by their labels. If these were
// removed, the member seems to be missing, and the attempt to create it leads here.
func (r *Reconciler) restoreLabels(ctx context.Context, wanted *v1alpha2.EtcdMember) error {
	existing := &v1alpha2.EtcdMember{}
	if err := r.Observer.APIReader.Get(ctx, client.ObjectKeyFromObject(wanted), existing); err != nil {
		return fmt.Errorf("get existing EtcdMember %s: %w", wanted.Name, err)
	}
	if identity.ClusterUID(existing) != identity.ClusterUID(wanted) {
		return fmt.Errorf("create EtcdMember %s: %w", wanted.Name, errNameConflict)
	}
	return r.patchMember(ctx, existing, func(m *v1alpha2.EtcdMember) { resource.SetLabels(wanted, m) })
}

func (r *Reconciler) deleteMember(ctx context.Context, m *v1alpha2.EtcdMember) error {
	err := r.Client.Delete(ctx, m, client.Preconditions{UID: new(m.UID), ResourceVersion: new(m.ResourceVersion)})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete EtcdMember %s: %w", m.Name, err)
	}
	return nil
}

// deleteCopy deletes a Pod or EtcdMember that a backup tool has recreated, unless it has changed since it was observed.
func (r *Reconciler) deleteCopy(ctx context.Context, o client.Object) error {
	err := r.Client.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete %s, a Pod or EtcdMember that was copied from a backup or an export: %w", o.GetName(), err)
	}
	return nil
}

// admitMember records the member list with which etcd expects a joining member to start, and the ID of the member in
// that list.
func (r *Reconciler) admitMember(ctx context.Context, s *observe.State, ref model.Ref) error {
	joining := s.Find(ref.Name)
	return r.patchMember(ctx, joining.Object, func(m *v1alpha2.EtcdMember) {
		m.Spec.InitialCluster = s.InitialCluster()
		metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationMemberID, observe.FormatID(joining.Entry.ID))
	})
}

func (r *Reconciler) changeSpec(ctx context.Context, s *observe.State, name string, change func(*v1alpha2.EtcdMemberSpec)) error {
	return r.patchMember(ctx, s.Find(name).Object, func(m *v1alpha2.EtcdMember) { change(&m.Spec) })
}

func (r *Reconciler) patchMember(ctx context.Context, m *v1alpha2.EtcdMember, change func(*v1alpha2.EtcdMember)) error {
	changed := m.DeepCopy()
	change(changed)
	if err := kube.Patch(ctx, r.Client, m, changed); err != nil {
		return fmt.Errorf("patch EtcdMember %s: %w", m.Name, err)
	}
	return nil
}

// grantEmptyStart records that the member may start once on an empty volume. A recovery's successor has already started, so it gets its
// used grant from the status.
func (r *Reconciler) grantEmptyStart(ctx context.Context, s *observe.State, m *observe.Member) error {
	return r.patchMemberStatus(ctx, m, func(st *v1alpha2.EtcdMemberStatus) {
		st.Grant = &v1alpha2.StartGrant{State: v1alpha2.GrantOpen}
		if m.Object.Name == intent.SuccessorName(s.Cluster) {
			st.Grant = intent.SuccessorOf(s.Cluster).Grant
		}
	})
}

// recordMember records the ID of a member, whether it votes, and the volume that holds its data.
func (r *Reconciler) recordMember(ctx context.Context, m *observe.Member, step model.RecordMember) error {
	return r.patchMemberStatus(ctx, m, func(st *v1alpha2.EtcdMemberStatus) {
		st.MemberID = observe.FormatID(step.Member.ID)
		st.IsVoter = step.Voter
		if st.Incarnation == nil {
			st.Incarnation = &v1alpha2.MemberIncarnation{MemberID: st.MemberID, VolumeUID: m.VolumeUID()}
		}
	})
}

// restoreRecord records the member ID that is annotated on the volume, after the EtcdMember of a voter was deleted
// and created again.
func (r *Reconciler) restoreRecord(ctx context.Context, m *observe.Member) error {
	return r.patchMemberStatus(ctx, m, func(st *v1alpha2.EtcdMemberStatus) {
		st.MemberID = m.PVC.Annotations[v1alpha2.AnnotationMemberID]
		st.IsVoter = true
		st.Incarnation = &v1alpha2.MemberIncarnation{MemberID: st.MemberID, VolumeUID: m.VolumeUID()}
	})
}

func (r *Reconciler) patchMemberStatus(ctx context.Context, m *observe.Member, change func(*v1alpha2.EtcdMemberStatus)) error {
	changed := m.Object.DeepCopy()
	change(&changed.Status)
	return kube.PatchStatus(ctx, r.Client, m.Object, changed)
}
