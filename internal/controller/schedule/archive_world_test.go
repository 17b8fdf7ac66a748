package schedule

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveWorld is a world with a formed cluster and an encrypted continuous backup. Tests play the kubelet and the archivers.
type archiveWorld struct {
	*world
	*WithT
	archives  *ArchiveReconciler
	responses map[string]Observation
	key       string
}

func newArchiveWorld(t *testing.T) *archiveWorld {
	t.Helper()
	w := &archiveWorld{WithT: NewWithT(t), responses: map[string]Observation{}}
	w.world = newWorld(t, "@every 6h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Continuous, spec.Destination = &v1alpha2.ContinuousBackup{}, v1alpha2.SnapshotLocation{
			S3:                  &v1alpha2.S3Location{Endpoint: "https://s3.example.org", Bucket: "etcd", Key: "demo"},
			EncryptionSecretRef: &corev1.LocalObjectReference{Name: "keys"},
		}
	})
	w.archives = &ArchiveReconciler{
		Reconciler: w.Reconciler, ObserveArchivers: func(types.NamespacedName, []Target) map[string]Observation { return w.responses },
	}
	w.create(&corev1.Secret{Namespace: "ns", Name: "keys"})
	w.rotateKey()
	for _, name := range []string{"a", "b", "c"} {
		w.addVoter(name)
	}
	w.changeCluster("QuorumHealthy", func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "1" })
	return w
}

// followingWorld returns a world whose archive follows the cluster, and the name of its archiver.
func followingWorld(t *testing.T) (*archiveWorld, string) {
	t.Helper()
	w := newArchiveWorld(t)
	return w, w.begin()
}

func (w *archiveWorld) begin() string {
	w.t.Helper()
	w.expect("ArchiverStarting", 1)
	w.Expect(w.snapshots()).To(BeEmpty(), "a snapshot from before the archiver's start is no base")
	name := w.newest().Name
	w.answer(name, task.ArchiverState{CaughtUp: true, Stored: 1, NeedsSnapshot: 1})
	w.expect("SnapshotNeeded", 1)
	w.run(10 * time.Second)
	w.answer(name, task.ArchiverState{CaughtUp: true, Stored: 1})
	w.expect("Following", 1)
	w.Expect(w.listSnapshots()).To(Equal("08:00CV"))
	return name
}

func (w *archiveWorld) rotateKey() {
	private, err := age.GenerateHybridIdentity()
	kubetest.Must(w.t, err)
	secret := &corev1.Secret{}
	kubetest.Must(w.t, w.store.Get(w.t.Context(), client.ObjectKey{Namespace: "ns", Name: "keys"}, secret))
	all := private.String() + "\n" + string(secret.Data[task.KeysFile])
	secret.Data, w.key = map[string][]byte{task.KeysFile: []byte(all)}, private.Recipient().String()
	kubetest.Must(w.t, w.store.Update(w.t.Context(), secret))
}

func (w *archiveWorld) addVoter(name string) {
	labels := map[string]string{v1alpha2.LabelCluster: "demo", v1alpha2.LabelClusterUID: ""}
	m := &v1alpha2.EtcdMember{Namespace: "ns", Name: name, Labels: labels}
	m.Spec.ClusterName, m.Spec.PeerURL, m.Status.IsVoter = "demo", identity.PeerURL(name, "demo", "ns", false), true
	w.create(m)
}

// changeCluster also sets the reason of the condition Available, and pauses the members if that is Paused.
func (w *archiveWorld) changeCluster(available string, change func(*v1alpha2.EtcdCluster)) {
	ctx, c, members := w.t.Context(), &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMemberList{}
	kubetest.Must(w.t, errors.Join(w.store.Get(ctx, client.ObjectKey{Namespace: "ns", Name: "demo"}, c), w.store.List(ctx, members)))
	change(c)
	status := *c.Status.DeepCopy()
	status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Reason: available, ObservedGeneration: c.Generation}}
	if available == "QuorumHealthy" {
		status.Conditions[0].Status = metav1.ConditionTrue
	}
	kubetest.Must(w.t, w.store.Update(ctx, c))
	c.Status = status
	kubetest.Must(w.t, w.store.Status().Update(ctx, c))
	for _, m := range members.Items {
		m.Spec.Dormant = available == v1alpha2.ReasonPaused
		kubetest.Must(w.t, w.store.Update(ctx, &m))
	}
}

// settle lets a second pass, and runs both controllers until they write nothing more.
func (w *archiveWorld) settle() {
	w.t.Helper()
	w.now = w.now.Add(time.Second)
	for range 30 {
		before := len(w.writes.Log)
		if _, err := w.archives.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: nightly}); !errors.Is(err, kubetest.ErrCut) {
			kubetest.Must(w.t, err)
		}
		if w.pass(); len(w.writes.Log) == before {
			return
		}
	}
	w.t.Fatalf("still writing: %v", w.writes.Log)
}

// expect settles, and requires the reason of the condition Archiving and a number of archivers.
func (w *archiveWorld) expect(reason string, archivers int) *v1alpha2.ContinuousStatus {
	w.t.Helper()
	w.settle()
	status := w.schedule().Status
	got := meta.FindStatusCondition(status.Conditions, v1alpha2.ConditionArchiving)
	if n := len(w.pods(resource.IsArchiver)); got == nil || got.Reason != reason || n != archivers {
		w.t.Fatalf("want %s and %d archivers, got %v and %d", reason, archivers, got, n)
	}
	return status.Continuous
}

func (w *archiveWorld) pods(is func(*corev1.Pod) bool) (pods []*corev1.Pod) {
	var list corev1.PodList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &list))
	for _, pod := range list.Items {
		if is(&pod) {
			pods = append(pods, &pod)
		}
	}
	return pods
}

func (w *archiveWorld) newest() *corev1.Pod {
	return slices.MaxFunc(w.pods(resource.IsArchiver), func(p, o *corev1.Pod) int {
		return p.CreationTimestamp.Compare(o.CreationTimestamp.Time)
	})
}

func (w *archiveWorld) setAgent(pod *corev1.Pod, state corev1.ContainerState) {
	pod.Status = corev1.PodStatus{PodIP: "192.0.2.1"}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.AgentContainer, State: state}}
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), pod))
}

// answer lets an archiver run, and report a state.
func (w *archiveWorld) answer(name string, state task.ArchiverState) {
	pod := w.pods(func(p *corev1.Pod) bool { return p.Name == name })[0]
	w.setAgent(pod, corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
	state.Timeline = w.taskOf(pod).ClusterID
	w.responses[name] = Observation{State: &state, At: w.now}
}

func (w *archiveWorld) end(pod *corev1.Pod, report task.Report) {
	text, err := report.Encode()
	kubetest.Must(w.t, err)
	exit := &corev1.ContainerStateTerminated{Message: string(text)}
	if !report.Succeeded {
		exit.ExitCode = 1
	}
	w.setAgent(pod, corev1.ContainerState{Terminated: exit})
}

func (w *archiveWorld) taskOf(pod *corev1.Pod) (given task.Task) {
	command := pod.Spec.Containers[0].Command
	kubetest.Must(w.t, json.Unmarshal([]byte(strings.TrimPrefix(command[len(command)-1], "--task=")), &given))
	return given
}

// gauge returns the value of a metric of the archive, or -1 if it is absent.
func (w *archiveWorld) gauge(name string) float64 {
	families, err := w.registry.Gather()
	kubetest.Must(w.t, err)
	for _, f := range families {
		if f.GetName() == "etcd_operator_archive_"+name {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	return -1
}
