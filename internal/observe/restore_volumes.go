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
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// FindPreviousMember returns an EtcdMember of a previous cluster with the same name, or nil.
func (s *State) FindPreviousMember(name string) *v1alpha2.EtcdMember {
	return findNamed(s.previousMembers, name)
}

// readRetainedVolumes reads the PVCs of a previous cluster that a new cluster bootstraps from. Once all are inspected and no longer in use,
// it sets s.Restore to the PVC with the newest data.
func (s *State) readRetainedVolumes(ctx context.Context, apiReader client.Reader, names []string, found *v1alpha2.MemberRestore) error {
	s.restoreSource.FromVolumes = true
	s.restoreSource.PreviousMembers = s.orphanedMembers()
	for _, pod := range s.PreviousPods {
		if len(pod.OwnerReferences) == 0 && pod.DeletionTimestamp == nil {
			s.restoreSource.OwnerlessPods = append(s.restoreSource.OwnerlessPods, pod.Name)
		}
	}
	slices.Sort(s.restoreSource.OwnerlessPods)
	var inspected plan.Recovery
	for _, name := range names {
		pvc := &corev1.PersistentVolumeClaim{}
		err := apiReader.Get(ctx, client.ObjectKey{Namespace: s.Cluster.Namespace, Name: name}, pvc)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("get PersistentVolumeClaim %s: %w", name, err)
		}
		source := s.Recovery().addSource(name, plan.OnVolume, resource.RestoreMemberData(name, resource.DirectoryOf(pvc)))
		if err != nil || pvc.DeletionTimestamp != nil {
			source.reject("it does not exist, or is being deleted")
			continue
		}
		s.describeRetainedVolume(source, pvc)
		if source.State == plan.Read && !source.InUse {
			inspected.Sources = append(inspected.Sources, source.DataSource)
		}
	}
	if len(inspected.Sources) == len(names) {
		newest, _ := inspected.NewestData()
		found.Source = s.Recovery().FindRecoverySource(newest.Name).Restore.Source
		found.MemberData = true
		s.Restore = found
	}
	return nil
}

func (s *State) orphanedMembers() (all []plan.PreviousMember) {
	for _, m := range s.previousMembers {
		if resource.IsPreviousOrphan(m, s.Cluster.Name, s.Cluster.UID) {
			all = append(all, plan.PreviousMember{Name: m.Name, Volume: resource.PVCNameOf(m), Voter: m.Status.IsVoter})
		}
	}
	slices.SortFunc(all, func(a, b plan.PreviousMember) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func (s *State) describeRetainedVolume(source *RecoverySource, pvc *corev1.PersistentVolumeClaim) {
	member := s.FindPreviousMember(pvc.Labels[v1alpha2.LabelMember])
	mounts := func(pod *corev1.Pod) bool { return slices.Contains(resource.PVCsOf(pod), pvc.Name) }
	source.InUse = member != nil || slices.ContainsFunc(s.PreviousPods, mounts)
	s.Recovery().findInspectionPod(source)
	quota := resource.Quota(resource.OptionsOf(s.Cluster), resource.NewVolumeSize(s.Cluster))
	switch {
	case member != nil && resource.HasOwner(pvc, member.UID):
		source.reject("it would be deleted with EtcdMember " + member.Name + ": remove its ownerReferences")
	case member != nil && s.runsOlderMinorThan(member):
		source.reject("its member runs a newer etcd: set spec.version to " + member.Spec.Version)
	case source.State != plan.Read:
	case source.Revision == 0 && !source.InUse:
		source.reject("a running etcd has locked it: stop that, and delete the Pod " + source.inspectionPod.Name)
	case !plan.FitsQuota(source.Bytes, quota):
		source.reject(fmt.Sprintf("its database has %d MiB, and the quota is %d MiB: raise storage.size and options.quotaBackendBytes",
			source.Bytes>>20, quota>>20))
	}
}

// runsOlderMinorThan reports whether the spec has an older minor version than m. An inspection Pod cannot read the version of a database in
// use.
func (s *State) runsOlderMinorThan(m *v1alpha2.EtcdMember) bool {
	own, _ := etcdversion.Parse(s.Cluster.Spec.Version)
	other, _ := etcdversion.Parse(m.Spec.Version)
	return own.LessMinor(other)
}
