package plugin

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// withHistory replaces the archive with one timeline that began an hour ago. The member gets the keys that write leaves.
func withHistory(t *testing.T, write func(*archivetest.Source)) (testEnv, *editableKeys) {
	env, member := accidentEnv(t)
	env.folder = &storetest.Memory{}
	s := archivetest.New(t, env.folder, archive.Timeline{ID: env.state.Cluster.Status.ClusterID, Start: now.Add(-time.Hour)})
	s.Snapshot()
	write(s)
	s.Flush()
	clear(member.keys)
	for _, kv := range s.Keys() {
		member.put(string(kv.Key), string(kv.Value), 0)
	}
	return env, member
}

func TestNoCommandRestoresATimeWithoutAnArchiver(t *testing.T) {
	for _, line := range []string{"restore-keys demo --prefix /app/", "restore demo --in-place", "restore other --like demo"} {
		env, member := withHistory(t, func(s *archivetest.Source) {
			s.Put("/app/config", "old")
			s.Now, s.Delayed = now.Add(-time.Minute), true
			s.Put("/app/config", "newer")
			s.Put("/app/config", "newest")
		})
		contains(t, env.transcript(t, line+" --until 20m --yes --timeout 5s"), "error: ", "does not cover that time", "a revision from 2 to 4")
		member.has(t, 0, "config=newest")
	}
}
