package archive

import (
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The Pod of a standby reads only the primary's archive. The backups of its own site may have newer data: for example, the standby was
// promoted, accepted writes, and was then recreated from its old manifest. Promoting it again would discard those writes.

// NewerThanStandby returns the ends of the timelines with writes that a standby lacks: those in its status, and those in the
// EtcdSnapshots and archives of its own site. st must have Reached and Comparison.
func NewerThanStandby(
	cluster string, st *v1alpha2.StandbyStatus, snapshots []v1alpha2.EtcdSnapshot, archived []TimelineSummary,
) []v1alpha2.ArchivePoint {
	own := TimelineSummary{ID: st.Reached.Timeline, Start: st.Reached.Time.Time}
	if since := st.Comparison.Since; since != nil {
		own.Start = since.Time
	}
	for _, from := range st.Comparison.Ancestors {
		own.Ancestors = append(own.Ancestors, Point{Timeline: from.Timeline, Revision: from.Revision})
	}
	ends := Newer(slices.Concat(archived, savedTimelines(cluster, snapshots)), own)
	slices.SortStableFunc(ends, func(a, b Point) int { return b.Time.Compare(a.Time) })
	newer := slices.Clone(st.Comparison.Newer)
	for _, end := range ends {
		if !slices.ContainsFunc(newer, func(known v1alpha2.ArchivePoint) bool { return known.Timeline == end.Timeline }) {
			newer = append(newer, end.API())
		}
	}
	return newer
}

// savedTimelines derives the timelines of a cluster from EtcdSnapshots, which needs no access to the object store.
func savedTimelines(cluster string, snapshots []v1alpha2.EtcdSnapshot) (all []TimelineSummary) {
	for i := range snapshots {
		s := &snapshots[i]
		if a := s.Status.Artifact; s.Spec.ClusterRef.Name == cluster && a != nil && a.ClusterID != "" && s.Status.CompletedAt != nil {
			end := Point{Timeline: a.ClusterID, Revision: a.Revision, Time: s.Status.CompletedAt.Time}
			all = append(all, TimelineSummary{ID: a.ClusterID, End: end, Ended: true})
		}
	}
	return all
}
