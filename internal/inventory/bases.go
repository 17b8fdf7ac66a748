package inventory

import (
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// BasesToAvoid returns the stored names of the snapshots in an archive that have failed their verification, or may have wrong values.
func BasesToAvoid(all []v1alpha2.EtcdSnapshot, archive v1alpha2.SnapshotLocation) (names []string) {
	for i := range all {
		o := &all[i]
		isBad := meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionVerified) || !RecordedMark(o).IsSound()
		if isBad && task.SameLocation(task.Source(o.Spec.Destination), task.Source(archive)) {
			names = append(names, path.Base(task.KeyOf(task.LocationOf(o))))
		}
	}
	slices.Sort(names)
	return names
}
