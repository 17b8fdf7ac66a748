package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// FindPreviousMember returns an EtcdMember of a previous cluster with the same name, or nil.
func (s *State) FindPreviousMember(name string) *v1alpha2.EtcdMember {
	return findNamed(s.previousMembers, name)
}

// readChosenVolumes reads the PVCs that a new cluster starts from. They need not have the operator's labels, so the cache may lack them.
func (s *State) readChosenVolumes(ctx context.Context, apiReader client.Reader, names []string) error {
	s.restoreSource.FromVolumes = true
	s.restoreSource.PreviousMembers = s.orphanedMembers()
	for _, pod := range s.PreviousPods {
		if len(pod.OwnerReferences) == 0 && pod.DeletionTimestamp == nil {
			s.restoreSource.OwnerlessPods = append(s.restoreSource.OwnerlessPods, pod.Name)
		}
	}
	slices.Sort(s.restoreSource.OwnerlessPods)
	for _, name := range names {
		pvc := &corev1.PersistentVolumeClaim{}
		switch err := apiReader.Get(ctx, client.ObjectKey{Namespace: s.Cluster.Namespace, Name: name}, pvc); {
		case err == nil:
			s.recovery.chosenPVCs = append(s.recovery.chosenPVCs, pvc)
		case client.IgnoreNotFound(err) != nil:
			return fmt.Errorf("get PersistentVolumeClaim %s: %w", name, err)
		}
	}
	return nil
}

func (s *State) orphanedMembers() (all []model.PreviousMember) {
	for _, m := range s.previousMembers {
		if identity.IsPreviousOrphan(m, s.Cluster.Name, s.Cluster.UID) {
			all = append(all, model.PreviousMember{Name: m.Name, Volume: identity.PVCNameOf(m), Voter: m.Status.IsVoter})
		}
	}
	slices.SortFunc(all, func(a, b model.PreviousMember) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// describePreviousOwner adds what is known about the member of a previous cluster that may still use a volume.
func (ro *RecoveryObserver) describePreviousOwner(source *RecoverySource, pvc *corev1.PersistentVolumeClaim) {
	member := findNamed(ro.previousMembers, pvc.Labels[v1alpha2.LabelMember])
	writes := func(pod *corev1.Pod) bool {
		return slices.Contains(memberpod.PVCsOf(pod), pvc.Name) && !memberpod.HasEnded(pod)
	}
	source.InUse = member != nil || slices.ContainsFunc(ro.previousPods, writes)
	if member == nil {
		return
	}
	// An inspection Pod cannot read the version of a database in use.
	own, _ := etcdversion.Parse(ro.cluster.Spec.Version)
	theirs, _ := etcdversion.Parse(member.Spec.Version)
	switch {
	case identity.HasOwner(pvc, member.UID):
		source.reject("it would be deleted with EtcdMember " + member.Name + ": remove its ownerReferences")
	case own.LessMinor(theirs):
		source.reject("its member runs a newer etcd: set spec.version to " + member.Spec.Version)
	}
}

// checkChosenVolume rejects an inspected volume of another cluster that this one could not serve.
func (ro *RecoveryObserver) checkChosenVolume(source *RecoverySource) {
	quota := intent.Quota(intent.OptionsOf(ro.cluster), intent.NewVolumeSize(ro.cluster))
	switch {
	case source.State != model.Read || findNamed(ro.chosenPVCs, source.Name) == nil:
	case source.isLocked && !source.InUse:
		source.reject("a running etcd has locked it: stop that, and delete the Pod " + source.inspectionPod.Name)
	case !model.FitsQuota(source.Bytes, quota):
		source.reject(fmt.Sprintf("its database has %d MiB, and the quota is %d MiB: raise storage.size and options.quotaBackendBytes",
			source.Bytes>>20, quota>>20))
	}
}
