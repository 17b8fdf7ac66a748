package observe

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// A successor's PVC is a copy of the cluster's data from the moment that it is created. It records the position of its source, so it stays
// a data source without its Pod and without the status. If it may be the newest copy, the planner sets it aside instead of deleting it.

// RecordForCopyOf returns the record of a PVC that a successor restores source on. For unrelated data, it has only the name.
func (ro *RecoveryObserver) RecordForCopyOf(source model.DataSource) storage.DataRecord {
	id := ro.cluster.Status.ClusterID
	r := intent.ActiveRecovery(ro.cluster)
	if id == "" || (r != nil && intent.HasDataSource(r.Request) && source.ClusterID != id) {
		return storage.DataRecord{Restored: storage.RestoredData{From: source.Name}}
	}
	record := inventory.RecordOf(source.Mark)
	record.Restored = storage.RestoredData{
		From: source.Name, ClusterID: id, Revision: source.Revision, CurrentAt: source.CurrentAt.UTC().Truncate(time.Second),
	}
	if source.Original != "" { // any other WAL may still grow
		record.Restored.Term = source.Term
		record.Restored.Index = source.Index
	}
	return record
}

// IsChosen reports whether a user has named only this source, or only its group.
func (ro *RecoveryObserver) IsChosen(source *RecoverySource) bool {
	r := intent.ActiveRecovery(ro.cluster)
	isOnlyOne := r != nil && intent.HasDataSource(r.Request) && len(ro.Sources) == 1
	return isOnlyOne || !source.IsSound() // the planner uses no other unsound source
}

// currentRecord returns the record of a successor's PVC, with what its Pod and its original show now.
func (ro *RecoveryObserver) currentRecord(pvc *corev1.PersistentVolumeClaim) storage.DataRecord {
	record := storage.DataRecordOf(pvc)
	if record == (storage.DataRecord{}) && pvc == ro.ownPVCOfSuccessor() && intent.HasSpeculativeSuccessor(ro.cluster) {
		record = ro.recordFromStatus()
	}
	if pod := ro.SuccessorPod(); pvc == ro.ownPVCOfSuccessor() && pod != nil && !record.Restored.Opened {
		record = ro.recordOfPod(record, pod)
	}
	if m := ro.memberWithVolume(record.Restored.From); m != nil && ro.marks[m.Object.Name].IsWrong() {
		wrong := inventory.RecordOf(ro.marks[m.Object.Name])
		record.Trust = wrong.Trust
		record.Group = wrong.Group
	}
	return record
}

// recordFromStatus stands in for a missing record: a speculative successor copies the data that the status offers.
func (ro *RecoveryObserver) recordFromStatus() storage.DataRecord {
	offered := ptr.Deref(ro.cluster.Status.QuorumLoss, v1alpha2.QuorumLossStatus{}).Data
	if offered == nil {
		return storage.DataRecord{}
	}
	at := model.Position{ClusterID: offered.ClusterID, Revision: offered.Revision, CurrentAt: LossBoundOf(offered).CurrentAt}
	mark := copies.Mark{Trust: copies.Trust(offered.Trust), Group: offered.Group}
	return ro.RecordForCopyOf(model.DataSource{Name: offered.Name, Position: at, Mark: mark})
}

// recordOfPod adds what the Pod restores. A request may have changed the source since the PVC was created.
func (ro *RecoveryObserver) recordOfPod(record storage.DataRecord, pod *corev1.Pod) storage.DataRecord {
	given, _ := resource.SuccessorPlanOf(pod)
	source := model.DataSource{Name: cmp.Or(given.Source, resource.SenderOf(pod).Source)}
	if found := ro.FindRecoverySource(source.Name); found != nil {
		source = found.DataSource
	}
	if source.Name != "" && record.Restored.From != source.Name {
		record = ro.RecordForCopyOf(source)
	}
	if !record.IsRestored() || !isRunning(pod) {
		return record
	}
	at := &record.Restored
	if fetched := fetchedCopy(pod); fetched.ClusterID == at.ClusterID {
		at.Term = fetched.Term
		at.Index = fetched.Index
		at.Revision = fetched.Revision
	}
	at.Opened = true
	return record
}

func (ro *RecoveryObserver) memberWithVolume(name string) *Member {
	if i := slices.IndexFunc(ro.membersAndSpares, func(m *Member) bool { return m.PVC != nil && m.PVC.Name == name }); i >= 0 {
		return ro.membersAndSpares[i]
	}
	return nil
}

// preparedPVCs returns the PVCs of successors, and those that were set aside since the cluster got its ID.
func (ro *RecoveryObserver) preparedPVCs() []*corev1.PersistentVolumeClaim {
	return slices.DeleteFunc(slices.Concat(ro.successorPVCs, ro.setAside), func(pvc *corev1.PersistentVolumeClaim) bool {
		isPrepared := identity.IsSuccessor(pvc) || ro.hasCurrentHistory(storage.DataRecordOf(pvc))
		return !isPrepared || pvc.DeletionTimestamp != nil || ro.isUsedByMember(pvc)
	})
}

func (ro *RecoveryObserver) hasCurrentHistory(r storage.DataRecord) bool {
	return r.IsRestored() && r.Restored.ClusterID == ro.cluster.Status.ClusterID
}

// describeCopy adds what the record of a volume says.
func (ro *RecoveryObserver) describeCopy(s *model.DataSource, record storage.DataRecord) {
	s.Mark = inventory.MarkOf(record)
	if !record.IsRestored() {
		return
	}
	at := record.Restored
	s.Position = model.Position{ClusterID: at.ClusterID, Term: at.Term, Index: at.Index, Revision: at.Revision, CurrentAt: at.CurrentAt}
	s.Original = at.From
	s.MightBeEmpty = !at.Opened
	if m := ro.memberWithVolume(at.From); m != nil && !cannotPause(m) && m.Object.Spec.Removal == nil {
		s.OriginalMember = m.Object.Name
	}
}

// addPreparedCopies adds the successors' PVCs that may have the cluster's data.
func (ro *RecoveryObserver) addPreparedCopies() {
	for _, pvc := range ro.preparedPVCs() {
		record := ro.currentRecord(pvc)
		isInProgress := pvc == ro.ownPVCOfSuccessor() && !record.Restored.Opened
		if ro.hasCurrentHistory(record) && !isInProgress && isUsablePVC(pvc) {
			ro.addVolume(pvc.Name, pvc.Name, "")
		}
	}
}

// preparedCopies describes the successors' PVCs for the decision to delete one.
func (ro *RecoveryObserver) preparedCopies() (all []model.DataSource) {
	for _, pvc := range ro.preparedPVCs() {
		s := model.DataSource{Name: pvc.Name, Kind: model.OnVolume, MightBeEmpty: true, State: model.Unreadable}
		if record := ro.currentRecord(pvc); record.IsRestored() && (record.Restored.Opened || isUsablePVC(pvc)) {
			ro.describeCopy(&s, record)
			s.State = ro.stateOfPrepared(s)
		}
		all = append(all, s)
	}
	return all
}

func (ro *RecoveryObserver) stateOfPrepared(s model.DataSource) model.ReadingState {
	switch source := ro.FindRecoverySource(s.Name); {
	case !s.MightBeEmpty:
		return model.Read
	case source != nil:
		return source.State
	}
	return model.NotRead
}

// isLeftoverPVC reports whether neither the successor nor a request needs a prepared PVC.
func (ro *RecoveryObserver) isLeftoverPVC(pvc *corev1.PersistentVolumeClaim) bool {
	if identity.IsSuccessor(pvc) {
		return pvc.Name != identity.PVCName(intent.SuccessorName(ro.cluster))
	}
	own := ro.SuccessorPVC()
	isCopiedOrShared := own != nil && (own == pvc || storage.DataRecordOf(own).Restored.From == pvc.Name)
	r := intent.ActiveRecovery(ro.cluster)
	isNamed := r != nil && (ro.confirmedData().Name == pvc.Name || slices.Contains(r.Request.Volumes, pvc.Name))
	return !isCopiedOrShared && !isNamed && !storage.HasPreviousData(pvc)
}
