//go:build bench

package bench

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestSnapshots measures snapshots to S3 and to a PVC, and restores, each with the operator and by hand. By hand, etcd's stream is copied
// to S3 or into a file, and a restore consists of a download, etcdutl snapshot restore and the start of etcd. Everything runs in Pods, and
// the manual restore also without Kubernetes. BENCH_DATA_MB is the size of the data, 1024 by default.
func TestSnapshots(t *testing.T) {
	megabytes, count := intFromEnv(t, "BENCH_DATA_MB", 1024), intFromEnv(t, "BENCH_ROUNDS", 3)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	s := &snapshotBench{benchCluster: newBenchCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)}
	s.prepareStore()
	s.must(s.Create(s.t.Context(), s.newPVC("backups", resource.MustParse("8Gi"))))
	s.installPlain()
	claim := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}
	rows := []*comparison{{what: "snapshot to S3"}, {what: "snapshot to a claim"}, {what: "restore from S3"}, {what: "by hand without Pods"}}
	for range count {
		rows[0].record(s.saveByHand("upload", s.storeArgs()...), s.takeSnapshot(s.bucket.Location("", false)))
		rows[1].record(s.saveByHand("copy", fmt.Sprintf("%s/by-hand-%d.db", dataDir, s.n)), s.takeSnapshot(claim))
		restored := s.restoreWithOperator()
		rows[2].record(s.restoreByHand(), restored)
		rows[3].record(s.restoreWithoutPods(), restored)
		fmt.Printf("  %-20s %s\n", "", s.restoreTimes)
	}
	fmt.Printf("\n%d MB of data, medians of %d, in seconds\n\n", megabytes, count)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "WHAT\tBY HAND\tDONE\tRATIO\tGOAL\tVERIFIED\tAS SEEN\tAGENT MB\tITS OWN\tWRITE GAP\tBY HAND")
	for i, goal := range []string{"at most 1.11", "at most 1.11", "at most 1.3", ""} {
		rows[i].printRow(w, goal)
	}
	w.Flush()
	fmt.Println("\nA client writes to the cluster during each snapshot. Manual snapshots are not read back." +
		"\nDONE: all data is stored, without the start of the Pod; or the cluster is restored, from the creation of the cluster or Pod on." +
		"\nVERIFIED: the stored data was read back. AS SEEN: from the creation of the object until its status reported success." +
		"\nAGENT MB: maximum memory of the agent. ITS OWN: the same without file-backed pages, which the node can reclaim.")
}

// outcome is the result of one round.
type outcome struct {
	done, verified, seen time.Duration // verified is 0 for a restore
	resident, own        int64         // maximum memory of the agent in bytes, with and without file-backed pages
	gap                  time.Duration // longest time between two acknowledged writes
}

// comparison is a row of the report.
type comparison struct {
	what                                                  string
	hand, done, verified, seen, memory, own, gap, handGap []float64
}

func (c *comparison) record(hand, o outcome) {
	fmt.Printf("  %-20s by hand %5.1f s, done %5.1f s, verified %5.1f s, as seen %5.1f s\n", c.what, hand.done.Seconds(), o.done.Seconds(),
		o.verified.Seconds(), o.seen.Seconds())
	for list, value := range map[*[]float64]float64{
		&c.hand: hand.done.Seconds(), &c.handGap: hand.gap.Seconds(), &c.done: o.done.Seconds(),
		&c.verified: o.verified.Seconds(), &c.seen: o.seen.Seconds(),
		&c.memory: float64(o.resident) / 1e6, &c.own: float64(o.own) / 1e6, &c.gap: o.gap.Seconds(),
	} {
		*list = append(*list, value)
	}
}

func (c *comparison) printRow(w io.Writer, goal string) {
	fmt.Fprintf(w, "%s\t%.1f\t%.1f\t%.2f\t%s\t%.1f\t%.1f\t%.0f\t%.0f\t%.2f\t%.2f\n", c.what, median(c.hand), median(c.done),
		median(c.done)/median(c.hand), goal, median(c.verified), median(c.seen), slices.Max(c.memory), slices.Max(c.own),
		slices.Max(c.gap), slices.Max(c.handGap))
}

// snapshotBench takes and restores snapshots, with the operator and by hand.
type snapshotBench struct {
	*benchCluster
	bucket *bed.Bucket
	// credentials are the environment variables for the store. plain is the path of the program built from ./plain.
	credentials []string
	plain       string
	n           int
	last        *v1alpha2.EtcdSnapshot
	// restoreTimes describes how long each part of the last restore took.
	restoreTimes string
}

func (s *snapshotBench) prepareStore() {
	s.t.Helper()
	var err error
	s.bucket, err = s.Bucket(s.t)
	s.must(err)
	s.t.Cleanup(func() { _ = os.RemoveAll(filepath.Join(filepath.Dir(s.Kubeconfig()), "buckets", s.bucket.Name)) }) // it may have gigabytes
	secret, err := s.bucket.Secret(s.cluster.Namespace)
	s.must(err)
	delete(secret.Data, "ca.crt") // all other keys become environment variables
	for name, value := range secret.Data {
		s.credentials = append(s.credentials, name+"="+string(value))
	}
	s.must(s.Create(s.t.Context(), secret))
}

// storeArgs returns the arguments of plain for the bucket, followed by more.
func (s *snapshotBench) storeArgs(more ...string) []string {
	return append([]string{s.bucket.Location("", false).S3.Endpoint, s.bucket.Name}, more...)
}

func (s *snapshotBench) newPVC(name string, size resource.Quantity) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{
		Namespace: s.cluster.Namespace, Name: name,
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
		},
	}
}

// takeSnapshot takes a snapshot with the operator while a client writes. The times come from the log of the agent.
func (s *snapshotBench) takeSnapshot(to v1alpha2.SnapshotLocation) outcome {
	s.t.Helper()
	s.n++
	o := &v1alpha2.EtcdSnapshot{
		Namespace: s.cluster.Namespace, Name: fmt.Sprintf("bench-%d-%d", s.n, time.Now().Unix()),
		Spec: v1alpha2.EtcdSnapshotSpec{ClusterRef: corev1.LocalObjectReference{Name: s.cluster.Name}, Destination: to},
	}
	w := s.startWriter()
	created := time.Now()
	s.must(s.Create(s.t.Context(), o))
	result := outcome{}
	s.await("the snapshot", func() bool {
		time.Sleep(pollInterval)
		s.measureMemory(o.Name, &result)
		s.must(s.Get(s.t.Context(), client.ObjectKeyFromObject(o), o))
		if o.Status.Phase == v1alpha2.SnapshotFailed {
			s.t.Fatalf("the snapshot failed: %+v", o.Status.Conditions)
		}
		return o.Status.Phase == v1alpha2.SnapshotComplete
	})
	result.seen, result.verified = time.Since(created), o.Status.Artifact.Duration.Duration
	result.done = result.verified - s.readBackTime(o.Name)
	gap, err := w.stop()
	s.must(err)
	result.gap = gap
	if to.S3 != nil {
		s.last = o
	}
	return result
}

// pollInterval is long enough that polling takes little CPU time from the measured work.
const pollInterval = 200 * time.Millisecond

// measureMemory updates the maximum memory of the agent, the process that takes the snapshot in a Job. It does nothing if none runs.
func (s *snapshotBench) measureMemory(snapshot string, result *outcome) {
	for _, pod := range s.agentPods(snapshot) {
		if resident, own, err := bed.Memory(&pod, "etcd-operator"); err == nil {
			result.resident, result.own = max(result.resident, resident), max(result.own, own)
		}
	}
}

func (s *snapshotBench) agentPods(snapshot string) []corev1.Pod {
	var pods corev1.PodList
	s.must(s.List(s.t.Context(), &pods, client.InNamespace(s.cluster.Namespace), client.MatchingLabels{v1alpha2.LabelSnapshot: snapshot}))
	return pods.Items
}

// readBackTime returns how long the agent read the stored data back, according to its log.
func (s *snapshotBench) readBackTime(snapshot string) time.Duration {
	s.t.Helper()
	times := map[string]time.Time{}
	for _, pod := range s.agentPods(snapshot) {
		maps.Copy(times, s.logTimes(&pod))
	}
	if times["stored"].IsZero() || times["verified"].IsZero() {
		s.t.Fatalf("the log of the agent does not have the times of stored and verified: %v", times)
	}
	return times["verified"].Sub(times["stored"])
}

// logTimes returns the time of each message in the log of an agent.
func (s *snapshotBench) logTimes(pod *corev1.Pod) map[string]time.Time {
	times := map[string]time.Time{}
	for lines := bufio.NewScanner(strings.NewReader(s.Logs(s.t.Context(), pod))); lines.Scan(); {
		var line struct {
			Time time.Time `json:"time"`
			Msg  string    `json:"msg"`
		}
		if json.Unmarshal(lines.Bytes(), &line) == nil && !line.Time.IsZero() {
			times[line.Msg] = line.Time
		}
	}
	return times
}
