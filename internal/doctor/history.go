package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiduration "k8s.io/apimachinery/pkg/util/duration"
)

const (
	// minHistory is the number of revisions from which a history counts as growing.
	minHistory = 1000
	// maxUncompacted leaves time for clients that compact by themselves. kube-apiserver does so every five minutes.
	maxUncompacted = 30 * time.Minute
)

// noCompaction finds a history that neither etcd nor a client compacts. A member knows only the compactions since its start.
func noCompaction(s *Subject) string {
	if strings.ContainsAny(s.options().AutoCompactionRetention, "123456789") { // "0" and "0s" mean never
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
