package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/storage"
)

const volumesHelp = `"--from volumes" uses the retained PVCs of a deleted cluster with the same name, and "--from volume/PVC,PVC" any
that you name. The operator copies the one with the newest data, and needs no old password. Members that still run
after "kubectl delete --cascade=orphan" serve until the first new member is ready for their data.`

// hintAtVolumes adds a hint to the error about an EtcdSnapshot if --from probably means volumes.
func hintAtVolumes(err error, from string) error {
	for _, prefix := range []string{"volume", "pvc", "persistentvolumeclaim", "data-"} {
		if strings.HasPrefix(strings.ToLower(from), prefix) {
			return fmt.Errorf("%w; for retained volumes, use --from volumes, or --from volume/PVC,PVC", err)
		}
	}
	return err
}

func (r *restoreOptions) volumeSource(ctx context.Context) (*v1alpha2.RestoreSpec, error) {
	var pvcs corev1.PersistentVolumeClaimList
	err := r.kube.List(ctx, &pvcs, client.InNamespace(r.cluster.Namespace))
	if err != nil {
		return nil, fmt.Errorf("list PersistentVolumeClaims: %w", err)
	}
	var members v1alpha2.EtcdMemberList
	if err := r.kube.List(ctx, &members, client.InNamespace(r.cluster.Namespace)); err != nil {
		return nil, fmt.Errorf("list EtcdMembers: %w", err)
	}
	all := slices.DeleteFunc(pvcs.Items, func(c corev1.PersistentVolumeClaim) bool { return c.DeletionTimestamp != nil })
	if named := r.volumeNames(); named != nil {
		r.volumes, err = namedVolumes(all, named)
	} else {
		r.volumes, err = lastVolumes(all, members.Items, r.cluster.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nTo list the volumes, run: kubectl -n %s get pvc", err, r.cluster.Namespace)
	}
	names := pvcNames(r.volumes)
	r.note("the operator copies the newest data on %s, without modifying the source", strings.Join(names, ", "))
	if omitted := omittedVolumes(all, r.volumes); len(omitted) > 0 {
		r.note("newer writes may be on PVCs that you omitted: %s", strings.Join(omitted, ", "))
	}
	marks := map[string]copies.Mark{}
	for i := range r.volumes {
		marks[r.volumes[i].Name] = inventory.RecordedMark(&r.volumes[i])
	}
	if err := cmp.Or(r.checkVolumeUsers(members.Items, names), r.reviewMarks(marks)); err != nil {
		return nil, err
	}
	return &v1alpha2.RestoreSpec{Volumes: &names}, r.warnAboutSELinux(ctx)
}

// checkVolumeUsers refuses volumes that a member may still write to. The operator stops only orphaned members that have the
// new cluster's name in spec.clusterName.
func (r *restoreOptions) checkVolumeUsers(members []v1alpha2.EtcdMember, names []string) error {
	for i := range members {
		m := &members[i]
		pvc := identity.PVCNameOf(m)
		switch {
		case !slices.Contains(names, pvc), identity.IsCopiedMember(m):
		case metav1.GetControllerOf(m) != nil:
			return fmt.Errorf("%s belongs to a member of EtcdCluster %s: restore a snapshot of that, or wait until its deletion is complete",
				pvc, m.Spec.ClusterName)
		case m.Spec.ClusterName != r.cluster.Name:
			return fmt.Errorf("the orphaned member %s may still write to %s: restore it under the name %s", m.Name, pvc, m.Spec.ClusterName)
		default:
			r.note("the orphaned member %s stops, and its clients wait until the new cluster serves", m.Name)
		}
	}
	return nil
}

// lastVolumes returns the volumes of the last members of a cluster. It does not choose between several clusters of that name, because the
// latest one may have started empty by mistake.
func lastVolumes(
	all []corev1.PersistentVolumeClaim, members []v1alpha2.EtcdMember, cluster string,
) ([]corev1.PersistentVolumeClaim, error) {
	groups := clustersNamed(all, cluster)
	switch {
	case len(groups) == 0:
		return nil, fmt.Errorf("there is no retained PVC of a cluster named %s: name others with --from volume/PVC", cluster)
	case !groups[0].OfLastMembers:
		return nil, fmt.Errorf("the PVCs of the last members of %s are gone, but others have data. Choose one:\n%s",
			cluster, volumeChoices(groups, members))
	}
	groups = slices.DeleteFunc(groups, func(v storage.ClusterVolumes) bool { return !v.OfLastMembers })
	if len(groups) > 1 {
		return nil, fmt.Errorf("%d clusters with the name %s have volumes, and a later one may have started empty. Choose one:\n%s",
			len(groups), cluster, volumeChoices(groups, members))
	}
	return namedVolumes(all, groups[0].Newest)
}

// clustersNamed returns the volumes of each cluster with this name, the latest cluster first.
func clustersNamed(all []corev1.PersistentVolumeClaim, name string) []storage.ClusterVolumes {
	var own []*corev1.PersistentVolumeClaim
	for i := range all {
		if name != "" && storage.ClusterNameOf(&all[i]) == name {
			own = append(own, &all[i])
		}
	}
	return storage.GroupByCluster(own)
}

// omittedVolumes returns the PVCs that may have newer data than the chosen ones: those of the same cluster, and of later ones.
func omittedVolumes(all, chosen []corev1.PersistentVolumeClaim) (omitted []string) {
	for _, g := range clustersNamed(all, storage.ClusterNameOf(&chosen[0])) {
		omitted = append(omitted, g.Newest...)
		if slices.Contains(g.All, chosen[0].Name) {
			break
		}
	}
	return slices.DeleteFunc(omitted, func(name string) bool { return slices.Contains(pvcNames(chosen), name) })
}

func volumeChoices(groups []storage.ClusterVolumes, members []v1alpha2.EtcdMember) string {
	var choices []string
	for _, g := range groups {
		choices = append(choices, fmt.Sprintf("created %s, %s: --from %s%s",
			ui.Time(g.Created), useOf(g.Newest, members), volumePrefix, strings.Join(g.Newest, ",")))
	}
	slices.Sort(choices)
	return strings.Join(choices, "\n")
}

// useOf says who uses the volumes of one cluster.
func useOf(pvcs []string, members []v1alpha2.EtcdMember) string {
	for i := range members {
		switch m := &members[i]; {
		case !slices.Contains(pvcs, identity.PVCNameOf(m)), identity.IsCopiedMember(m):
		case metav1.GetControllerOf(m) != nil:
			return "in use by the current cluster"
		default:
			return "in use by orphaned members"
		}
	}
	return "not in use"
}

func namedVolumes(all []corev1.PersistentVolumeClaim, names []string) (named []corev1.PersistentVolumeClaim, _ error) {
	for _, name := range names {
		i := slices.IndexFunc(all, func(c corev1.PersistentVolumeClaim) bool { return c.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no PVC named %q", name)
		}
		named = append(named, all[i])
		if all[i].Labels[v1alpha2.LabelClusterUID] != named[0].Labels[v1alpha2.LabelClusterUID] {
			return nil, fmt.Errorf("%s and %s are from different clusters: name the volumes of one", names[0], name)
		}
	}
	return named, nil
}

func pvcNames(pvcs []corev1.PersistentVolumeClaim) (names []string) {
	for i := range pvcs {
		names = append(names, pvcs[i].Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// specForVolumes derives the spec from the volumes themselves.
func (r *restoreOptions) specForVolumes() error {
	if r.version == "" {
		return errors.New("a volume does not record the spec of its cluster: apply the manifest of the cluster first, or add " +
			"--like CLUSTER, or --version VERSION")
	}
	spec, pvc := &r.cluster.Spec, r.volumes[0].Spec
	spec.Storage.Size = *pvc.Resources.Requests.Storage()
	spec.Storage.StorageClassName = pvc.StorageClassName
	spec.Storage.VolumeAttributesClassName = storage.AttributesClassOf(&r.volumes[0])
	r.note("the cluster has 3 members and no deletionProtection, and will not manage the users in the data: " +
		"if you have the old manifest, apply it before this command")
	r.requireCertificates("the data may have authentication enabled")
	return nil
}

// reviewRetained asks before a new cluster starts from a backup beside the retained PVCs of its name.
func (r *restoreOptions) reviewRetained(ctx context.Context) error {
	found, err := r.describeRetained(ctx, r.cluster)
	if found == "" {
		return err
	}
	if r.kube.Get(ctx, client.ObjectKeyFromObject(r.cluster), &v1alpha2.EtcdCluster{}) == nil { // they are its own, and nothing is created
		return nil
	}
	if r.DryRun || !r.apply || r.yes {
		r.note("%s", found)
		return nil
	}
	_, _ = fmt.Fprintf(r.ErrOut, "Warning: %s.\n", found)
	return r.Confirm(ctx, "Start from the backup anyway?")
}

// describeRetained names the PVCs that may have newer data than the backup from which c starts. It returns "" if there are none.
func (r *restoreOptions) describeRetained(ctx context.Context, c *v1alpha2.EtcdCluster) (string, error) {
	if r.volumes != nil {
		return "", nil
	}
	retained, err := remote.RetainedVolumeNames(ctx, r.kube, c)
	if len(retained) == 0 {
		return "", err
	}
	return fmt.Sprintf("a deleted cluster with this name may have newer data on %s, which --from volumes restores; these PVCs stay",
		strings.Join(retained, ", ")), nil
}
