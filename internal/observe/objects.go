package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// readCluster reads the objects of a cluster. If from does not have an object, it also looks in apiReader, because a cache
// that is restricted by labels does not contain objects that the operator did not create.
func readCluster(ctx context.Context, from, apiReader client.Reader, key types.NamespacedName) (*State, error) {
	s := &State{
		Cluster: &v1alpha2.EtcdCluster{}, Objects: map[model.ObjectKind]client.Object{}, NameConflicts: map[model.ObjectKind]string{},
	}
	if err := from.Get(ctx, key, s.Cluster); err != nil {
		return nil, fmt.Errorf("get EtcdCluster: %w", err)
	}
	s.LastOrdinal = s.Cluster.Status.LastOrdinal
	for _, read := range []func() error{
		func() error { return s.readMembers(ctx, from) },
		func() error { return s.readPods(ctx, from) },
		func() error { return s.readArchivePods(ctx, from) },
		func() error { return s.readPVCs(ctx, from) },
		func() error { return s.readObjects(ctx, from, apiReader) },
		func() error { return s.readDefragRequests(ctx, apiReader) },
		func() error { return s.readSnapshotsIfNeeded(ctx, from) },
		func() error { return s.readPreviousSchedules(ctx, from) },
	} {
		if err := read(); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(s.Members, func(a, b *Member) int {
		return cmp.Or(cmp.Compare(Ordinal(a.Object), Ordinal(b.Object)), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	s.recovery.recoveryPods = ofCluster(s.Cluster, s.recovery.recoveryPods)
	slices.Sort(s.CopiedVolumes)
	slices.SortFunc(s.Copies, func(a, b client.Object) int { return cmp.Compare(a.GetUID(), b.GetUID()) })
	// A cache lists objects in a different order each time. Before a step, the operator observes again without the cache, and takes the
	// step only if both observations choose the same volume.
	for _, pvcs := range [][]*corev1.PersistentVolumeClaim{s.Orphans, s.SetAside, s.RetainedVolumes} {
		slices.SortFunc(pvcs, func(a, b *corev1.PersistentVolumeClaim) int { return cmp.Compare(a.Name, b.Name) })
	}
	return s, nil
}

func (s *State) list(ctx context.Context, from client.Reader, into client.ObjectList) error {
	return listError(into, from.List(ctx, into, client.InNamespace(s.Cluster.Namespace),
		client.MatchingLabels{v1alpha2.LabelCluster: s.Cluster.Name}))
}

// listWithHelpers is like list, but also returns helper Pods and their PVCs, which may belong to any cluster in the namespace.
func (s *State) listWithHelpers(ctx context.Context, from client.Reader, into client.ObjectList, more ...client.ListOption) error {
	ours := client.MatchingLabelsSelector{Selector: identity.PodSelector(s.Cluster)}
	return listError(into, from.List(ctx, into, append(more, client.InNamespace(s.Cluster.Namespace), ours)...))
}

// ofCluster keeps the objects that have the cluster's UID label and an owner. A clone has the label too, but no owner.
func ofCluster[T client.Object](c *v1alpha2.EtcdCluster, all []T) []T {
	return slices.DeleteFunc(all, func(o T) bool {
		return o.GetLabels()[v1alpha2.LabelClusterUID] != string(c.UID) || len(o.GetOwnerReferences()) == 0
	})
}

func listError(into client.ObjectList, err error) error {
	switch {
	case apierrors.IsNotFound(err): // the whole kind is missing, not the cluster
		return fmt.Errorf("list %T: %w: %s", into, errKindUnknown, err.Error())
	case err != nil:
		return fmt.Errorf("list %T: %w", into, err)
	}
	return nil
}

var errKindUnknown = errors.New("the API server does not know this kind of object")

// isOurs reports whether o belongs to the cluster with this UID, and raises LastOrdinal to its ordinal. Objects of a previous cluster of
// the same name are added to PreviousObjects or PreviousOrphans.
func (s *State) isOurs(kind string, o client.Object) bool {
	switch o.GetLabels()[v1alpha2.LabelClusterUID] {
	case string(s.Cluster.UID):
		s.LastOrdinal = max(s.LastOrdinal, Ordinal(o))
		return true
	case "":
		return s.inheritedOwner(o) != nil
	}
	switch o := o.(type) {
	case *v1alpha2.EtcdMember:
		s.previousMembers = append(s.previousMembers, o)
	case *corev1.Pod:
		s.PreviousPods = append(s.PreviousPods, o)
	}
	if identity.IsPreviousOrphan(o, s.Cluster.Name, s.Cluster.UID) {
		s.PreviousOrphans = append(s.PreviousOrphans, kind+" "+o.GetName())
	} else {
		s.PreviousObjects = append(s.PreviousObjects, kind+" "+o.GetName())
		_, isPVC := o.(*corev1.PersistentVolumeClaim)
		s.hasPreviousPVC = s.hasPreviousPVC || isPVC
	}
	return false
}

// restoreLastOrdinal replaces a LastOrdinal that was lost with the status. Members that are gone may have had higher
// numbers than the remaining ones. The operator creates at most one member a second, so the age of the cluster in
// seconds is higher than all of them.
func (s *State) restoreLastOrdinal(now time.Time) {
	if s.Cluster.Status.LastOrdinal == 0 && s.LastOrdinal > 0 {
		s.LastOrdinal = max(s.LastOrdinal, int64(now.Sub(s.Cluster.CreationTimestamp.Time).Seconds()))
	}
}

// Ordinal returns the ordinal of the member that o belongs to, or 0 without a valid label. A huge value is invalid: it would exhaust the
// range.
func Ordinal(o client.Object) int64 {
	n, err := strconv.ParseInt(o.GetLabels()[v1alpha2.LabelOrdinal], 10, 40)
	if err != nil || n < 0 {
		return 0
	}
	return n
}

func (s *State) readMembers(ctx context.Context, from client.Reader) error {
	var list v1alpha2.EtcdMemberList
	if err := s.list(ctx, from, &list); err != nil {
		return err
	}
	s.isAdoptingLegacy = intent.NeedsLegacyAdoption(s.Cluster, list.Items)
	for i := range list.Items {
		switch m := &list.Items[i]; {
		case identity.IsCopiedMember(m):
			s.Copies = append(s.Copies, m)
		case s.isOurs("EtcdMember", m), identity.IsInherited(m) && identity.ClusterUID(m) == s.Cluster.UID:
			s.Members = append(s.Members, &Member{Object: m})
		}
	}
	s.setDefaultVersion() // the next reads depend on it
	return nil
}

func (s *State) readPods(ctx context.Context, from client.Reader) error {
	var list corev1.PodList
	if err := s.listWithHelpers(ctx, from, &list, client.UnsafeDisableDeepCopy); err != nil { // saves a sixth of the reconcile time
		return err
	}
	for i := range list.Items {
		p := &list.Items[i]
		if memberpod.IsCopiedPod(p) {
			s.Copies = append(s.Copies, p)
			continue
		}
		if resource.IsRecoveryPod(p) {
			s.recovery.recoveryPods = append(s.recovery.recoveryPods, p)
			continue
		}
		isCheck := resource.IsStartupCheck(p)
		isOtherCheck := isCheck && p.Name != identity.StartupCheckName(s.Cluster.Name)
		if isOtherCheck || !s.isOurs("Pod", p) {
			continue
		}
		if isCheck {
			s.StartupCheck = p
			continue
		}
		s.Pods = append(s.Pods, p.Name)
		if m := s.Find(p.Name); m != nil {
			m.Pod = p
		}
	}
	return nil
}

// readPVCs reads the volumes of the cluster. Those without an EtcdMember go to Orphans, where the planner finds the data of members whose
// EtcdMember was deleted. A user's clone of a volume has the same labels, but another name, and is left alone.
func (s *State) readPVCs(ctx context.Context, from client.Reader) error {
	var list corev1.PersistentVolumeClaimList
	if err := s.listWithHelpers(ctx, from, &list); err != nil {
		return err
	}
	for i := range list.Items {
		c := &list.Items[i]
		if identity.IsSuccessor(c) {
			s.addSuccessorPVC(c)
			continue
		}
		member := c.Labels[v1alpha2.LabelMember]
		owner := s.inheritedOwner(c)
		m := cmp.Or(s.Find(member), owner)
		if m == nil && identity.IsCopy(c) {
			s.CopiedVolumes = append(s.CopiedVolumes, c.Name)
			continue
		}
		if !s.isOwnPVC(c) || (owner == nil && !storage.IsPVCOf(member, c)) {
			continue
		}
		switch {
		case c.Labels[v1alpha2.LabelSetAside] != "":
			s.SetAside = append(s.SetAside, c)
		case m != nil:
			m.PVC = c
		default:
			s.Orphans = append(s.Orphans, c)
		}
	}
	return nil
}

// addSuccessorPVC ignores a clone, which has the labels, but no owner and another UID.
func (s *State) addSuccessorPVC(c *corev1.PersistentVolumeClaim) {
	switch isOwn := c.Labels[v1alpha2.LabelClusterUID] == string(s.Cluster.UID); {
	case isOwn && (len(c.OwnerReferences) > 0 || storage.IsRetainedVolume(c)):
		s.recovery.successorPVCs = append(s.recovery.successorPVCs, c)
	case storage.IsRetainedVolume(c) && storage.ClusterNameOf(c) == s.Cluster.Name:
		s.RetainedVolumes = append(s.RetainedVolumes, c)
	}
}

// isOwnPVC reports whether a volume belongs to this cluster. It adds retained volumes of a previous cluster to RetainedVolumes.
func (s *State) isOwnPVC(c *corev1.PersistentVolumeClaim) bool {
	uid := c.Labels[v1alpha2.LabelClusterUID]
	if !storage.OutlivesCluster(c) || uid == string(s.Cluster.UID) {
		return s.isOurs("PersistentVolumeClaim", c)
	}
	if storage.IsRetainedVolume(c) {
		s.RetainedVolumes = append(s.RetainedVolumes, c)
	}
	return false
}

func (s *State) readObjects(ctx context.Context, from, apiReader client.Reader) error {
	for _, o := range []struct {
		kind  model.ObjectKind
		name  string
		empty client.Object
		label string
	}{
		{model.HeadlessService, identity.HeadlessServiceOf(s.Cluster), &corev1.Service{}, "Service"},
		{model.DisruptionBudget, identity.DisruptionBudgetName(s.Cluster.Name), &policyv1.PodDisruptionBudget{}, "PodDisruptionBudget"},
		{model.ClientService, identity.ClientServiceName(s.Cluster.Name), &corev1.Service{}, "Service"},
	} {
		key := types.NamespacedName{Namespace: s.Cluster.Namespace, Name: o.name}
		err := from.Get(ctx, key, o.empty)
		// Save a request during the bootstrap: the client Service's name was checked before, and the Service is only needed afterwards.
		if apierrors.IsNotFound(err) && (o.kind != model.ClientService || !intent.IsFirstBootstrap(s.Cluster)) {
			err = apiReader.Get(ctx, key, o.empty)
		}
		switch {
		case apierrors.IsNotFound(err):
		case err != nil:
			return fmt.Errorf("get %s %s: %w", o.label, o.name, err)
		case identity.ControlledBy(o.empty, s.Cluster.UID), // ignore its label: in YAML that a user saved, it may name a previous cluster
			identity.IsPreviousOrphan(o.empty, s.Cluster.Name, s.Cluster.UID), // it has no owner: the cluster adopts it
			s.isOurs(o.label, o.empty):
			s.Objects[o.kind] = o.empty
		case o.empty.GetLabels()[v1alpha2.LabelClusterUID] == "":
			s.NameConflicts[o.kind] = o.label + " " + o.name
		}
	}
	return nil
}
