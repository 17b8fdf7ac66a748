package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	apiduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
)

const (
	// minHistory is the number of revisions from which a history counts as growing.
	minHistory = 1000
	// maxUncompacted leaves time for clients that compact by themselves. kube-apiserver does so every five minutes.
	maxUncompacted = 30 * time.Minute
	// revisionOverhead is about how many bytes the database needs for a put, besides its key and value.
	revisionOverhead = 48
)

// noCompaction finds a history that neither etcd nor a client compacts. A member knows only the compactions since its start.
func noCompaction(s *Subject) string {
	if !s.retention().IsZero() {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(s.Measurements)) {
		m := s.Measurements[name]
		if without := min(s.Now.Sub(m.Started), s.Now.Sub(m.Compacted)); m.History >= minHistory && without > maxUncompacted {
			return fmt.Sprintf("the history has %d revisions, and %s has seen no compaction for %s", m.History, name,
				apiduration.HumanDuration(without))
		}
	}
	return ""
}

func (s *Subject) retention() compaction.Retention {
	retention, _ := observe.RetentionOf(intent.OptionsOf(s.Cluster))
	return retention
}

// uptime is the time that the counters of a member cover. It is at least a minute, so that catching up is not taken for the usual load.
func (s *Subject) uptime(m etcd.Measurements) time.Duration {
	return max(cmp.Or(m.Clock, s.Now).Sub(m.Started), time.Minute)
}

// retentionTooLong finds a retention whose history alone exceeds the quota, at the mean write rate since the start of a member.
func retentionTooLong(s *Subject) string {
	retention := s.retention()
	for _, member := range s.PlannerInput.Members {
		m := s.Measurements[member.Name]
		if m.Puts == 0 || member.Quota == 0 {
			continue
		}
		quota := float64(member.Quota)
		putBytes := float64(m.PutBytes)/float64(m.Puts) + revisionOverhead
		history := float64(m.Puts-m.Keys) * putBytes // the last put of a key is data
		isQuiet := history < quota/10
		isCompactedInTime := m.Compactions > 0 && history/float64(m.Compactions) < quota/3 // also by a client
		rate := history / s.uptime(m).Seconds()
		needed := float64(retention.Revisions)*putBytes + rate*(retention.Period.Seconds()+retention.Interval().Seconds())
		if !isQuiet && !isCompactedInTime && needed > quota {
			return fmt.Sprintf("a retention of %s needs about %s, but the quota is %s: %s has gained %s of history a minute since its start%s",
				retention, bytesize.Format(int64(min(needed, 1<<60))), bytesize.Format(member.Quota), member.Name,
				bytesize.Format(int64(60*rate)), fittingRetention(quota/rate))
		}
	}
	return ""
}

// fittingRetention names a usual retention whose history takes at most half of the quota.
func fittingRetention(secondsToFill float64) string {
	for _, text := range []string{"24h", "6h", "1h", "30m", "5m", "1m", "30s"} {
		if r, _ := compaction.ParseRetention("periodic", text); (r.Period + r.Interval()).Seconds() <= secondsToFill/2 {
			return "; in mode periodic, half of the quota holds " + text
		}
	}
	return "; this load needs a larger quota"
}
