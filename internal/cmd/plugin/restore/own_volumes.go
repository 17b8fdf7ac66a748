package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// ownVolumes are the PVCs and the members of an existing cluster.
type ownVolumes struct {
	cluster *v1alpha2.EtcdCluster
	pvcs    corev1.PersistentVolumeClaimList
	members v1alpha2.EtcdMemberList
}

// useOwnVolumes makes volumes of the cluster's current or previous members the source of the recovery.
func (r *restoreOptions) useOwnVolumes(ctx context.Context, preview *recoveryPreview) (err error) {
	c := preview.cluster
	own := ownVolumes{cluster: c}
	for _, list := range []client.ObjectList{&own.pvcs, &own.members} {
		ofCluster := client.MatchingLabels{v1alpha2.LabelClusterUID: string(c.UID)}
		if err := r.kube.List(ctx, list, client.InNamespace(c.Namespace), ofCluster); err != nil {
			return fmt.Errorf("list the volumes of %s: %w", c.Name, err)
		}
	}
	switch r.kind {
	case fromPrevious:
		err = own.usePrevious(preview)
	case fromPresent:
		err = own.usePresent(preview)
		r.note("the root password is reset to the one that the operator knows")
	default:
		err = own.useNamed(preview, r.volumeNames())
	}
	if err != nil {
		return err
	}
	marks := own.marksOf(preview.request.Volumes)
	if !slices.ContainsFunc(preview.request.Volumes, func(name string) bool { return marks[name].IsSound() }) {
		preview.loss = wrongDataLoss
	}
	return r.reviewMarks(marks)
}

func (own ownVolumes) usePrevious(preview *recoveryPreview) error {
	c := own.cluster
	names, before := storage.PreviousData(own.pvcs.Items)
	switch {
	case len(names) == 0 && isInMemory(c):
		return fmt.Errorf("%[1]s has no previous data, because its members are in memory: look for a snapshot %[1]s%[2]sNUMBER with: "+
			"kubectl etcd snapshot list %[1]s", c.Name, beforeRestore)
	case len(names) == 0:
		return fmt.Errorf("%s has no previous data: it was never recovered or restored in place, or the old volumes were "+
			"deleted after storage.replacedVolumeTTLSeconds", c.Name)
	}
	preview.useVolumes("the data from before "+ui.Time(before), names)
	preview.loss = previousLoss
	return nil
}

func (own ownVolumes) usePresent(preview *recoveryPreview) error {
	c := own.cluster
	if isInMemory(c) {
		return fmt.Errorf("--from present needs volumes, but the members of %s are in memory: restore a snapshot instead", c.Name)
	}
	var names []string
	for i := range own.members.Items {
		if m := &own.members.Items[i]; m.Status.IsVoter {
			names = append(names, identity.PVCNameOf(m))
		}
	}
	if len(names) == 0 {
		return fmt.Errorf("--from present needs the data of a voter, but %s has no voter", c.Name)
	}
	preview.useVolumes("the current data", names)
	if c.Status.QuorumLoss == nil {
		preview.loss = "none, if the operator can read a majority of these volumes"
	}
	return nil
}

func (own ownVolumes) useNamed(preview *recoveryPreview, names []string) error {
	if names == nil {
		return errors.New("retained volumes cannot be restored in place: restore them into a new cluster, or use --from previous")
	}
	for _, name := range names {
		if own.findPVC(name) == nil {
			return fmt.Errorf("%s has no PVC named %q: restore the volumes of another cluster into a new one", own.cluster.Name, name)
		}
	}
	preview.useVolumes("the newest data", names)
	return nil
}

// findPVC returns the PVC in a name of spec.recovery.volumes, which may end with a directory.
func (own ownVolumes) findPVC(name string) *corev1.PersistentVolumeClaim {
	name, _, _ = strings.Cut(name, "/")
	if i := slices.IndexFunc(own.pvcs.Items, func(pvc corev1.PersistentVolumeClaim) bool { return pvc.Name == name }); i >= 0 {
		return &own.pvcs.Items[i]
	}
	return nil
}

func (own ownVolumes) marksOf(names []string) map[string]copies.Mark {
	ofMembers := inventory.MarksOf(own.cluster, own.members.Items)
	marks := map[string]copies.Mark{}
	for _, name := range names {
		marks[name] = copies.Mark{}
		if pvc := own.findPVC(name); pvc != nil {
			_, directory, _ := strings.Cut(name, "/")
			marks[name] = inventory.MarkOf(storage.DataRecordIn(pvc, directory))
		}
	}
	for i := range own.members.Items {
		m := &own.members.Items[i]
		if pvc := identity.PVCNameOf(m); slices.Contains(names, pvc) && marks[pvc].IsSound() {
			marks[pvc] = ofMembers[m.Name]
		}
	}
	return marks
}

func (preview *recoveryPreview) useVolumes(what string, names []string) {
	preview.request.Volumes = names
	preview.data = &v1alpha2.RecoveryData{Name: what + ", on " + strings.Join(names, ", ")}
}
