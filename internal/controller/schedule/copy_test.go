package schedule

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// restoredWorld has a schedule from a backup of a namespace, with two snapshots of which one has expired.
func restoredWorld(t *testing.T, namespace string) *archiveWorld {
	t.Helper()
	original, _ := followingWorld(t)
	origin := original.schedule().Annotations[v1alpha2.AnnotationOrigin]
	w := newArchiveWorld(t)
	s := w.schedule()
	s.Annotations = map[string]string{v1alpha2.AnnotationOrigin: strings.Replace(origin, `"ns"`, `"`+namespace+`"`, 1)}
	s.Spec.Retention, s.Spec.DeletionPolicy = keepLast(1), v1alpha2.SnapshotDelete
	kubetest.Must(t, w.store.Update(t.Context(), s))
	for _, age := range []time.Duration{12 * time.Hour, 6 * time.Hour} {
		snapshot := buildSnapshot(s, eight.Add(-age))
		w.create(snapshot)
		w.finish(snapshot)
	}
	w.snapshotDuration = time.Minute
	return w
}

func TestCopyInAnotherNamespaceLeavesThePrefixAlone(t *testing.T) {
	w := restoredWorld(t, "prod")
	everyPod := func(*corev1.Pod) bool { return true }
	w.expect("PrefixOfOriginal", 0)
	w.now = w.now.Add(7 * time.Hour)
	w.run(5 * time.Minute)
	w.settle()
	w.Expect(w.conditions()).To(ContainSubstring("Ready=False(PrefixOfOriginal)"))
	w.Expect(w.created).To(BeEmpty())
	w.Expect(w.deleted).To(BeEmpty())
	w.Expect(w.pods(everyPod)).To(BeEmpty())

	kubetest.Must(t, w.store.Delete(t.Context(), w.schedule()))
	w.run(time.Minute)
	w.settle()
	w.Expect(w.pods(everyPod)).To(BeEmpty(), "a pruner would erase the archive of the original")
	w.Expect(w.store.Get(t.Context(), nightly, &v1alpha2.EtcdSnapshotSchedule{})).To(MatchError(ContainSubstring("not found")))
}

func TestCopyInTheSameNamespaceContinuesTheBackups(t *testing.T) {
	w := restoredWorld(t, "ns")
	w.expect("ArchiverStarting", 1)
	w.now = w.now.Add(7 * time.Hour)
	w.run(5 * time.Minute)
	w.Expect(w.created).To(HaveLen(1))
	w.Expect(w.deleted).NotTo(BeEmpty())
}

func TestCopyBeginsItsBackupsOnceThePrefixIsItsOwn(t *testing.T) {
	for prefix, edit := range map[string]func(*v1alpha2.EtcdSnapshotSchedule){
		"copy": func(s *v1alpha2.EtcdSnapshotSchedule) { s.Spec.Destination.S3.Key = "copy" },
		"demo": func(s *v1alpha2.EtcdSnapshotSchedule) { s.Annotations = nil },
	} {
		w := restoredWorld(t, "prod")
		w.change(func(s *v1alpha2.EtcdSnapshotScheduleSpec) { s.Destination.S3.Key += "/" })
		w.expect("PrefixOfOriginal", 0)
		s := w.schedule()
		edit(s)
		kubetest.Must(t, w.store.Update(t.Context(), s))
		w.expect("ArchiverStarting", 1)
		w.Expect(w.schedule().Annotations[v1alpha2.AnnotationOrigin]).To(Equal(`{"namespace":"ns","uri":"s3://etcd/` + prefix + `/"}`))
	}
}
