package manager

import (
	"testing"
	"testing/synctest"
	"time"
)

// answerAfter sets the time that the API server takes for a write.
func (w *world) answerAfter(d time.Duration) {
	w.own.delay.Store(int64(d / 2))
	w.former.delay.Store(int64(d / 2))
}

func TestLeaderOutlastsASlowAPIServer(t *testing.T) {
	for _, delay := range []time.Duration{8 * time.Second, 11 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			w.start(t, "ours", "a")
			synctest.Wait()
			w.answerAfter(delay)
			time.Sleep(time.Hour)
			if w.count("ours") != 1 {
				t.Errorf("the leader has stopped with answers after %s", delay)
			}
		})
	}
}

// TestLeaderStopsBeforeItsLeasesExpire lets requests hang, so that the elector's attempt to release the Leases hangs too.
func TestLeaderStopsBeforeItsLeasesExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.start(t, "ours", "a")
		synctest.Wait()
		w.answerAfter(time.Hour)
		time.Sleep(leaseDuration - time.Second)
		if w.count("ours") != 0 {
			t.Error("the process still leads, although another one may take its Leases in a second")
		}
	})
}

// TestFormerLeaderLeavesTheLeasesOfItsSuccessor stops a process that has not noticed its successor. If it released the Leases, a third
// process would lead beside the second.
func TestFormerLeaderLeavesTheLeasesOfItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		first := w.start(t, "ours", "a")
		synctest.Wait()
		for _, lease := range []*storedLease{&w.own, &w.former} {
			lease.version++
			lease.record.HolderIdentity = "b"
		}
		first.stop()
		if w.own.record.HolderIdentity != "b" || w.former.record.HolderIdentity != "b" {
			t.Errorf("the Leases belong to %q and %q", w.own.record.HolderIdentity, w.former.record.HolderIdentity)
		}
	})
}
