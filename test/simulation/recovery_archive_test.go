package simulation

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// endOfArchive returns the last point of the data that stands for an archive.
func (w *world) endOfArchive(data string) *v1alpha2.ArchivePoint {
	cluster, _, _, revision := w.etcd.LogEnd(data)
	return &v1alpha2.ArchivePoint{Timeline: observe.FormatID(cluster), Revision: revision, Time: metav1.NewTime(w.clock.Now())}
}

// reportFetch returns the termination message of a fetch that has succeeded.
func (k *kubelet) reportFetch(pod *corev1.Pod) string {
	report := task.Report{Succeeded: true}
	if t, _ := taskOf(pod); t.Until != nil {
		report.Point = k.w.endOfArchive(scratchOf(pod))
	} else if t.MemberData {
		report.Member = task.ParseReport(k.inspect(scratchOf(pod)).Message).Member
	}
	text, err := report.Encode()
	k.w.must(err)
	return string(text)
}

// archiveAllWrites creates a schedule whose archive has the data of the only member. Its status knows one revision less.
func (w *world) archiveAllWrites() *v1alpha2.ArchivePoint {
	s := &v1alpha2.EtcdSnapshotSchedule{Namespace: namespace, Name: "continuous"}
	s.Spec.ClusterRef.Name, s.Spec.Destination.S3 = demo.Name, &v1alpha2.S3Location{Bucket: "etcd", Key: "demo"}
	w.must(w.store.Create(w.t.Context(), s))
	w.etcd.Copy(etcdArgs(&w.livePods()[0]).Volume, "s3://etcd/demo/")
	known := w.endOfArchive("s3://etcd/demo/")
	known.Revision--
	s.Status.Continuous = &v1alpha2.ContinuousStatus{Timeline: known.Timeline, RestorableSince: &known.Time, End: known}
	w.must(w.store.Status().Update(w.t.Context(), s))
	return w.endOfArchive("s3://etcd/demo/")
}

func TestAClusterWithoutVolumesRecoversFromItsArchive(t *testing.T) {
	w := newWorld(t, 1)
	running(1, "")(w)
	w.saveAndChange("older", func(*v1alpha2.EtcdSnapshotStatus) {})
	saved := len(w.writer.acked)
	w.waitFor("clients write more", func() bool { return len(w.writer.acked) > saved+3 })
	end, archived := w.archiveAllWrites(), slices.Clone(w.writer.acked)
	w.loseVolumeOf(w.members()[0].Name)
	w.waitFor("the loss is accepted", w.acceptLoss)
	w.writer.acked = archived
	w.waitFor("the cluster has recovered", func() bool { return isRecovered(w) })
	w.verify()

	st := w.cluster().Status
	if r := st.Recovery; r.Data.Kind != v1alpha2.DataInArchive || r.Data.Revision != end.Revision || r.Restore.Until.Revision != end.Revision {
		t.Errorf("recorded %+v and %+v, want %+v", r.Data, r.Restore.Until, end)
	}
	if got := st.RestoredFrom; got == nil || got.Timeline != end.Timeline || got.Revision != end.Revision {
		t.Errorf("restored from %+v, want %+v", got, end)
	}

	restoreInPlace(w)
	w.waitFor("the next restore is done", func() bool { return isRecovered(w) && w.cluster().Status.ClusterID != st.ClusterID })
	if got := w.cluster().Status.RestoredFrom; got != nil {
		t.Errorf("data from a volume counts as restored from %+v", got)
	}
}
