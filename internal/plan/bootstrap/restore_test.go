package bootstrap

import (
	"strings"
	"testing"
)

// TestWhichSnapshotsAreUsable restores into a cluster with etcd 3.6.16 and a quota of 512 MiB, of which the database may fill 90 %.
// An unknown or invalid version is no obstacle here, because the restore checks it later, when it reads the snapshot.
func TestWhichSnapshotsAreUsable(t *testing.T) {
	usable := Source{Name: "nightly", Found: true, Complete: true, EtcdVersion: "3.6.16"}
	for _, tc := range []struct {
		name   string
		change func(*Source)
		reason string // empty if the snapshot is usable
		says   string // part of the obstacle
	}{
		{"a complete snapshot", func(*Source) {}, "", ""},
		{"an older minor version", func(s *Source) { s.EtcdVersion = "3.5.35" }, "", ""},
		{"a newer patch", func(s *Source) { s.EtcdVersion = "3.6.99" }, "", ""},
		{"an unknown version", func(s *Source) { s.EtcdVersion = "" }, "", ""},
		{"an invalid version", func(s *Source) { s.EtcdVersion = "new" }, "", ""},
		{"unusable: a newer minor version", func(s *Source) { s.EtcdVersion = "3.7.0" }, "SnapshotTooNew", "spec.version to 3.7.0"},
		{"unusable: a newer major version", func(s *Source) { s.EtcdVersion = "4.0.0" }, "SnapshotTooNew", "cannot read"},
		{"a database just below 90 % of the quota", func(s *Source) { s.SizeBytes = 460 << 20 }, "", ""},
		{"unusable: a database above 90 % of the quota", func(s *Source) { s.SizeBytes = 500 << 20 },
			"QuotaBelowDatabase", "at least 582542300, and"},
		{"unusable: a missing snapshot", func(s *Source) { *s = Source{Name: "nightly"} }, "Restoring", "does not exist"},
		{"unusable: an incomplete snapshot", func(s *Source) { s.Complete, s.Message = false, "12 MiB" },
			"Restoring", "complete: 12 MiB"},
		{"unusable: a failed snapshot that is being deleted", func(s *Source) { s.Failed, s.Leaving = true, true },
			"RestoreFailed", "failed"},
		{"unusable: a snapshot that is being deleted", func(s *Source) { s.Leaving = true }, "Restoring", "being deleted"},
		{"unusable: a snapshot whose verification failed", func(s *Source) {
			s.VerificationFailed, s.Finding = true, "other keys"
		}, "RestoreFailed", "other keys; to use it anyway, delete this EtcdCluster, and create it again"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := usable
			tc.change(&s)
			got := s.Usable("3.6.16", 512<<20)
			if !got.Wanted || got.Reason != tc.reason || (got.Obstacle == "") != (tc.reason == "") || !strings.Contains(got.Obstacle, tc.says) {
				t.Errorf("got %+v", got)
			}
		})
	}
}
