package observe

import (
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Marks judges the data of the members and the spares.
func (s *State) Marks() inventory.Marks {
	if s.recovery.marks != nil {
		return s.recovery.marks
	}
	var members []inventory.Member
	for _, m := range s.membersAndSpares() {
		members = append(members, inventory.Member{Object: m.Object, PVC: m.PVC, ListedID: ptr.Deref(m.Entry, etcd.Member{}).ID})
	}
	return inventory.Judge(s.Cluster, members)
}

// OutdatedRecord is an object whose record lacks what is known about its data now, and the object as it should be.
type OutdatedRecord struct{ Object, Wanted client.Object }

// OutdatedRecords returns the records that have to be written, so that they outlive the status, the members and the Pods.
func (s *State) OutdatedRecords() (all []OutdatedRecord) {
	add := func(o client.Object, wanted storage.DataRecord) {
		if storage.DataRecordOf(o) != wanted {
			changed := o.DeepCopyObject().(client.Object)
			storage.SetDataRecord(changed, wanted)
			all = append(all, OutdatedRecord{o, changed})
		}
	}
	marks := s.Marks()
	r := intent.ActiveRecovery(s.Cluster)
	isRetiring := r != nil && r.Phase == v1alpha2.RecoveryReplacing // the group that is retired last has not won a dispute
	for _, m := range s.membersAndSpares() {
		mark, isJudged := marks[m.Object.Name]
		if !isJudged || isRetiring {
			continue
		}
		if m.PVC != nil {
			add(m.PVC, inventory.RecordOf(mark))
		}
		add(m.Object, inventory.RecordOf(mark))
	}
	ro := s.Recovery()
	for _, pvc := range ro.preparedPVCs() {
		changed := pvc.DeepCopy()
		storage.RecordPrepared(s.Cluster, changed, ro.currentRecord(pvc))
		if !equality.Semantic.DeepEqual(pvc, changed) {
			all = append(all, OutdatedRecord{pvc, changed})
		}
	}
	return all
}
