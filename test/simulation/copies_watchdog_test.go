package simulation

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// The two invariants for copies of the data, checked against what the fakes really store.

// checkNewestCopy requires that a PVC that is deleted without a quorum has no acknowledged write that every other copy lacks.
func (d *watchdog) checkNewestCopy(w *world, deleted *corev1.PersistentVolumeClaim) {
	d.t.Helper()
	keys, isDamaged := w.etcd.KeysOn(string(directoryOn(string(deleted.UID), storage.DirectoryOf(deleted))))
	keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(w.writer.acked, key) })
	hasAll := func(data string) bool {
		others, _ := w.etcd.KeysOn(data)
		return !slices.ContainsFunc(keys, func(key string) bool { return !slices.Contains(others, key) })
	}
	if len(keys) > 0 && !isDamaged && !slices.ContainsFunc(w.copiesExcept(deleted), hasAll) {
		d.t.Fatalf("PVC %s is deleted, and was the newest copy of the data", deleted.Name)
	}
}

// copiesExcept returns the names under which etcdfake has the data of the other PVCs and of the snapshots.
func (w *world) copiesExcept(claim *corev1.PersistentVolumeClaim) (all []string) {
	for _, other := range stored[*corev1.PersistentVolumeClaim](w) {
		if other.UID != claim.UID && other.DeletionTimestamp == nil {
			all = append(all, string(other.UID), string(directoryOn(string(other.UID), storage.DirectoryOf(other))))
		}
	}
	for _, s := range stored[*v1alpha2.EtcdSnapshot](w) {
		all = append(all, task.URI(task.LocationOf(s)))
	}
	return all
}

// checkNewVoters requires that no member begins to vote with a value that a comparison has found wrong, unless a user has named that data.
func (d *watchdog) checkNewVoters(w *world, list etcd.MemberList, status *v1alpha2.EtcdClusterStatus) {
	d.t.Helper()
	if d.knownVoters == nil {
		d.knownVoters, d.provenWrong = map[uint64]bool{}, map[uint64]bool{}
	}
	for _, p := range w.kubelet.processes {
		at := slices.IndexFunc(list.Members, func(m etcd.Member) bool { return !m.Learner && slices.Contains(m.ClientURLs, p.url) })
		if at < 0 {
			continue
		}
		m, damage := list.Members[at], p.Damage()
		if r := status.Recovery; d.provenWrong[damage] && !d.knownVoters[m.ID] {
			if r == nil || !intent.HasDataSource(r.Request) || len(r.Request.Volumes) > 1 {
				d.t.Fatalf("%s votes with data that is known to be wrong", m.Name)
			}
			delete(d.provenWrong, damage)
		}
		d.knownVoters[m.ID] = true
		if check := status.Consistency; damage != 0 && check != nil && slices.Contains(check.Diverged, observe.FormatID(m.ID)) {
			d.provenWrong[damage] = true
		}
	}
}
