package simulation

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

func (w *world) fillDatabases(inUse int64) {
	for _, p := range w.kubelet.processes {
		p.SetDBSize(v1alpha2.DefaultQuotaBackendBytes, inUse)
	}
}

func TestAFullDatabaseIsCompactedWithEverySetting(t *testing.T) {
	for retention, mode := range map[string]v1alpha2.CompactionMode{"1000": "revision", "0": "", "72h": "periodic"} {
		w := newWorld(t, 1)
		w.createAndSettle(1, "")
		w.change(func(s *v1alpha2.EtcdClusterSpec) {
			s.Options = &v1alpha2.EtcdOptions{AutoCompactionMode: mode, AutoCompactionRetention: retention}
		})
		w.waitFor("the member has the options", w.ready)
		w.fillDatabases(v1alpha2.DefaultQuotaBackendBytes)
		w.must(w.kubelet.processes[0].RaiseAlarm(etcd.AlarmNoSpace))
		w.waitFor("the history is dropped in spite of the retention "+retention, func() bool {
			c := w.cluster().Status.Compaction
			return c != nil && c.Done
		})
	}
}

// A running Pod may keep five WAL files, which take the room for the copy.
func TestAFullMemberWithALongLogRestartsOnceAndIsDefragmented(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.Storage.Size, s.Options = apiresource.MustParse("2560Mi"), &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(0))}
	})
	w.waitFor("the members have the sizes", w.ready)
	before := w.members()
	for _, m := range before {
		pod := (&history{world: w}).findPod(m.Name)
		pod.Spec.Containers[0].Args = slices.DeleteFunc(pod.Spec.Containers[0].Args, func(arg string) bool { return arg == "--max-wals=2" })
		w.must(w.store.Update(t.Context(), pod))
	}
	w.must(w.kubelet.processes[0].RaiseAlarm(etcd.AlarmNoSpace))
	w.fillDatabases(170 << 20)
	w.waitFor("the defragmentation begins", func() bool { return w.reason() == v1alpha2.ReasonDefragmenting })
	w.waitFor("etcd accepts writes", func() bool { return isAvailable(w) })
	for i, m := range w.members() {
		if restarts := m.Spec.Start - before[i].Spec.Start; restarts != 1 {
			t.Errorf("%s has restarted %d times", m.Name, restarts)
		}
	}
	w.verify()
}

func TestHistoryIsDroppedEarlyWhileTheClusterStaysReady(t *testing.T) {
	w := newWorld(t, 1)
	runningRecorded(w)
	quota := memberpod.QuotaOfPod((&history{world: w}).findPod(w.members()[0].Name))
	use := func(percent int64, isDone func(*v1alpha2.HistoryCompaction) bool) {
		for _, p := range w.kubelet.processes {
			p.SetDBSize(quota/100*percent, quota/100*percent)
		}
		w.waitFor(fmt.Sprintf("the operator acts at %d %%", percent), func() bool {
			if !w.ready() {
				t.Fatal(w.describe())
			}
			return isDone(w.cluster().Status.Compaction)
		})
	}
	w.overwrite(100)
	use(55, func(mark *v1alpha2.HistoryCompaction) bool { return mark != nil })
	marked := w.cluster().Status.Compaction.Revision
	use(81, func(mark *v1alpha2.HistoryCompaction) bool { return mark.Done || mark.BytesInUse > quota/100*70 })
	if err := w.servers()[0].Compact(marked); !errors.Is(err, etcd.ErrCompacted) {
		t.Errorf("compact at the mark again: got %v", err)
	}
	use(20, func(mark *v1alpha2.HistoryCompaction) bool { return mark == nil })
	w.verify()
}
