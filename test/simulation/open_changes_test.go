package simulation

import (
	"cmp"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// openChanges are changes that cannot end until closeChanges. None of them may keep a cluster from its repair.
func (r *randomHistory) openChanges() []event {
	return []event{r.queueRollout, r.stallUpgrade, r.mistypeClass, r.mistypeOption, r.crashVersion, r.exceedQuota}
}

func (r *randomHistory) queueRollout(m *v1alpha2.EtcdMember) {
	r.rolloutsBusy = r.set.Has(features.Turns)
	r.logf("other clusters have all turns for rollouts: %t", r.rolloutsBusy)
	r.changeSettings(m)
}

func (r *randomHistory) stallUpgrade(*v1alpha2.EtcdMember) {
	if r.inMemory || len(stored[*v1alpha2.EtcdSnapshotSchedule](r.world)) > 0 {
		return
	}
	r.logf("version: 3.7.3, but no snapshot can be saved")
	r.canSave = never
	changeVersionWithSchedule("3.7.3")(r.world)
}

func (r *randomHistory) mistypeClass(*v1alpha2.EtcdMember) {
	r.logf("the StorageClass is mistyped")
	r.change(func(s *clusterSpec) { s.Storage.StorageClassName = new("mistyped") })
}

func (r *randomHistory) mistypeOption(*v1alpha2.EtcdMember) {
	r.logf("an option is mistyped")
	r.setCompaction(invalidRetention)
}

func (r *randomHistory) setCompaction(retention string) {
	r.change(func(s *clusterSpec) {
		s.Options = cmp.Or(s.Options, &v1alpha2.EtcdOptions{})
		s.Options.AutoCompactionRetention = retention
	})
}

const crashingVersion = "3.6.17"

func (r *randomHistory) crashVersion(*v1alpha2.EtcdMember) {
	if r.cluster().Spec.Version == "3.6.16" && r.countAtVersion("3.7.3") == 0 {
		r.logf("version: %s, which crashes", crashingVersion)
		r.kubelet.crashingVersion = crashingVersion
		r.setVersion(crashingVersion)
	}
}

// exceedQuota asks for a PriorityClass for which the namespace has no quota.
func (r *randomHistory) exceedQuota(*v1alpha2.EtcdMember) {
	r.logf("a quota refuses the new settings")
	r.change(func(s *clusterSpec) { s.PriorityClassName = priorityWithoutQuota })
}

// closeChanges corrects the spec, and lets the other changes go on.
func (r *randomHistory) closeChanges() {
	r.logf("no change is held up any more")
	r.rolloutsBusy = false
	r.sizes.pending = ""
	r.canSave = func() bool { return r.countServing() > 0 }
	if c := r.conditionOf(v1alpha2.ConditionAvailable); c != nil && strings.Contains(c.Message, "no space for a defragmentation") {
		r.enlargeVolumes(nil)
	}
	r.correctSpec()
}

// correctSpec undoes the settings with which no member starts.
func (r *randomHistory) correctSpec() {
	r.setCompaction("")
	r.change(func(s *clusterSpec) {
		s.Storage.StorageClassName = nil
		s.PriorityClassName = ""
		if s.Version == crashingVersion {
			s.Version = "3.6.16"
		}
	})
}
