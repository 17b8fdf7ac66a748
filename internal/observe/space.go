package observe

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// buildSpace returns the size of the smallest volume of a member, and the quota that the spec allows on it.
func (s *State) buildSpace() (limits model.Space) {
	for _, m := range s.Members {
		size := intent.UsableSize(m.Object)
		if m.PVC != nil {
			if actual, known := m.PVC.Status.Capacity[corev1.ResourceStorage]; known {
				size = actual
			}
		}
		if bytes := size.Value(); limits.Volume == 0 || bytes < limits.Volume {
			limits.Volume = bytes
			limits.Quota = intent.Quota(intent.OptionsOf(s.Cluster), size)
		}
	}
	return limits
}

// buildHistory returns the newest revision, and the compaction that the operator has planned.
func (s *State) buildHistory(now time.Time) model.KeyHistory {
	h := model.KeyHistory{Revision: s.Revision(), Findings: s.compactions, BatchLimit: defaultCompactionBatch}
	options := intent.OptionsOf(s.Cluster)
	if options != nil {
		h.HasRetention = options.AutoCompactionRetention != ""
		retention, isSet := RetentionOf(options)
		h.Retention = retention
		h.KeepsAll = isSet && retention.IsZero()
		h.BatchLimit = int64(ptr.Deref(options.CompactionBatchLimit, defaultCompactionBatch))
	}
	if limit := s.Cluster.Spec.Storage.MaxSize; limit != nil {
		h.LargestQuota = intent.Quota(options, *limit)
	}
	if planned := s.Cluster.Status.Compaction; planned != nil {
		h.PlannedRevision = planned.Revision
		h.Since = timeSince(planned.Time.Time, now)
		h.Compacted = planned.Done
		h.UsedAtMark = planned.BytesInUse
	}
	return h
}

// Revision returns the newest revision that a member reports, or 0 if none responds.
func (s *State) Revision() (newest int64) {
	for _, m := range s.Members {
		if st := m.Probe.Status; st != nil {
			newest = max(newest, st.Revision)
		}
	}
	return newest
}

// quotaOf returns the quota that a member runs with. If the member does not report it (etcd 3.5 never does), it comes from
// the flags in its Pod. It returns 0 if the quota is unknown.
func quotaOf(m *Member) int64 {
	switch st := m.Probe.Status; {
	case st != nil && st.DBSizeQuota > 0:
		return st.DBSizeQuota
	case m.Pod != nil:
		return memberpod.QuotaOfPod(m.Pod)
	case st != nil:
		return v1alpha2.DefaultQuotaBackendBytes
	}
	return 0
}

// databaseSize returns the size of the largest database that members report. If no member responds, the recorded size
// counts.
func databaseSize(cluster *v1alpha2.EtcdCluster, members []*Member) (size int64) {
	for _, m := range members {
		if st := m.Probe.Status; st != nil {
			size = max(size, st.DBSize)
		}
	}
	if recorded := cluster.Status.DBSize; size == 0 && recorded != nil {
		return recorded.Value()
	}
	return size
}

// quotaTooSmall returns an obstacle if the spec lowers the quota of a member so far that the database does not fit,
// which would stop all writes. A quota that members already have is not an obstacle.
func (ro *RolloutObserver) quotaTooSmall() model.Condition {
	recorded := ro.cluster.Status.Template
	if recorded == nil || intent.TemplateHash(*recorded) == intent.TemplateHash(intent.Template(ro.cluster)) {
		return model.Condition{}
	}
	quota := intent.Quota(intent.OptionsOf(ro.cluster), intent.NewVolumeSize(ro.cluster))
	if !ro.lowersQuota(quota) {
		return model.Condition{}
	}
	return space.QuotaBelowDatabase(quota, databaseSize(ro.cluster, ro.members))
}

// lowersQuota reports whether quota is below a member's current quota. A promoted spare has a slightly higher quota, which is ignored if
// another member already has exactly this one.
func (ro *RolloutObserver) lowersQuota(quota int64) bool {
	if slices.ContainsFunc(ro.members, func(m *Member) bool { return m.Object.Spec.Removal == nil && quotaOf(m) == quota }) {
		quota = intent.SpareQuota(quota)
	}
	return slices.ContainsFunc(ro.members, func(m *Member) bool { return m.Object.Spec.Removal == nil && quotaOf(m) > quota })
}

// outgrewQuota reports whether the database of m is near its quota, and a restart would give it a larger one. This happens
// because a volume grows while etcd runs, but the quota that is derived from its size changes only at a restart.
func outgrewQuota(m *Member, d model.Disk) bool {
	return !d.TooSmall && needsQuotaOf(m, m.Object.Spec.Storage.Size)
}

// needsQuotaOf reports whether the database of m is near its quota, and a volume of this size gives a larger one.
func needsQuotaOf(m *Member, volume apiresource.Quantity) bool {
	st := m.Probe.Status
	quota := quotaOf(m)
	possible := intent.Quota(m.Object.Spec.Options, volume)
	return st != nil && !model.FitsQuota(st.DBSize, quota) && quota < possible
}

// setWALRetention sets which members keep few WAL files, now and after a restart.
func (s *State) setWALRetention(c *plan.Facts) {
	for i, m := range s.Members {
		p := &c.Members[i]
		p.ShortWAL = m.Pod != nil && memberpod.HasShortWAL(m.Pod)
		p.CanShortenWAL = !p.CannotRestart && intent.GetsShortWAL(m.Object)
	}
}
