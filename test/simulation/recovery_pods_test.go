package simulation

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// taskOf returns the task of the agent in a Pod, and false if there is none.
func taskOf(pod *corev1.Pod) (t task.Task, ok bool) {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, arg := range slices.Concat(c.Command, c.Args) {
			if text, is := strings.CutPrefix(arg, "--task="); is {
				return t, json.Unmarshal([]byte(text), &t) == nil
			}
		}
	}
	return t, false
}

// dataOfAgent returns the name under which etcdfake has the data that the task of a Pod names. For a snapshot, that is its URI.
func (k *kubelet) dataOfAgent(pod *corev1.Pod) string {
	t, _ := taskOf(pod)
	if !t.MemberData && !resource.IsCleanupPod(pod) {
		return task.URI(t.Location)
	}
	if claim := k.w.claimNamed(t.Location.PVC.ClaimName); claim != nil {
		return string(directoryOn(string(claim.UID), t.Location.PVC.SubPath))
	}
	return ""
}

// save gives a snapshot the data of a member that serves.
func (k *kubelet) save(s *v1alpha2.EtcdSnapshot) {
	for _, p := range k.processes {
		if pod := k.w.podByUID(p.pod); p.Ready() && pod.UID != "" {
			k.w.etcd.Copy(k.dataOfMember(pod), task.URI(task.LocationOf(s)))
			s.Status.Artifact.Member = pod.Name
			_, _, _, s.Status.Artifact.Revision = k.w.etcd.LogEnd(k.dataOfMember(pod))
		}
	}
}

// runForRecovery runs the next container of a reader, a sweeper or a successor. A container that has failed is not started again.
func (k *kubelet) runForRecovery(ctx context.Context, pod *corev1.Pod) {
	if k.w.clock.Since(pod.CreationTimestamp.Time) < k.startDelay {
		return
	}
	before, st := pod.Status.DeepCopy(), &pod.Status
	if st.PodIP == "" {
		*st = awaitingVolumes(pod, metav1.NewTime(k.w.clock.Now()))
		st.PodIP, st.Conditions[0].Status = "192.0.2.1", corev1.ConditionTrue
	}
	at := slices.IndexFunc(st.InitContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.State.Terminated == nil || c.State.Terminated.ExitCode != 0
	})
	c := &st.ContainerStatuses[0]
	if st.Phase = corev1.PodRunning; at >= 0 {
		c, st.Phase = &st.InitContainerStatuses[at], corev1.PodPending
	}
	if c.State.Terminated == nil {
		c.State = corev1.ContainerState{Terminated: k.runContainer(pod, c.Name)}
	}
	switch end := c.State.Terminated; {
	case end == nil:
		c.State.Running = &corev1.ContainerStateRunning{}
	case end.ExitCode != 0 && pod.Spec.RestartPolicy == corev1.RestartPolicyNever:
		st.Phase = corev1.PodFailed
	case at < 0:
		st.Phase = corev1.PodSucceeded
	}
	if !equality.Semantic.DeepEqual(before, st) {
		k.w.must(k.w.store.Status().Update(ctx, pod))
	}
}

// runContainer returns how a container ends, or nil while it runs.
func (k *kubelet) runContainer(pod *corev1.Pod, name string) *corev1.ContainerStateTerminated {
	switch {
	case name == resource.SenderContainer, name == memberpod.EtcdContainer: // etcd starts once the Pod is a member's
		return nil
	case resource.IsInspectionPod(pod):
		return k.inspect(k.dataOfAgent(pod))
	case resource.IsCleanupPod(pod):
		k.sweep(k.dataOfAgent(pod))
	case name == memberpod.SettingsContainer:
		if versionOf(pod) == k.crashingVersion || parseArgs(pod)["auto-compaction-retention"] == invalidRetention {
			return &corev1.ContainerStateTerminated{ExitCode: 45, Message: `{"reason":"RehearsalFailed","message":"etcd does not start"}`}
		}
	case name == memberpod.DataContainer:
		volume, wanted := dataOf(pod)
		k.w.must(k.w.etcd.Restore(scratchOf(pod), etcdArgs(pod)))
		k.markers[volume] = wanted
	default:
		return k.fetch(pod, name == memberpod.FetchContainer)
	}
	return &corev1.ContainerStateTerminated{}
}

// inspect reports where the log of etcd in a data directory ends.
func (k *kubelet) inspect(data string) *corev1.ContainerStateTerminated {
	report, code := task.Report{Reason: task.SnapshotDamaged, Message: "there is no log of etcd"}, int32(1)
	if k.w.etcd.HasData(data) {
		cluster, term, index, revision := k.w.etcd.LogEnd(data)
		code, report = 0, task.Report{Succeeded: true, Member: &task.MemberData{
			ClusterID: observe.FormatID(cluster), Term: term, Index: index, Revision: revision,
		}}
	}
	text, err := report.Encode()
	k.w.must(err)
	return &corev1.ContainerStateTerminated{ExitCode: code, Message: string(text)}
}

// sweep empties one data directory, and requires that no Pod has its data there.
func (k *kubelet) sweep(data string) {
	for _, pod := range k.w.livePods() {
		if used, _ := dataOf(&pod); data != "" && string(used) == data {
			k.w.t.Fatalf("the data of %s is deleted as unused", pod.Name)
		}
	}
	k.w.etcd.Copy("nothing", data)
}

// scratchOf names the copy of the data that a successor has on the disk of its node.
func scratchOf(pod *corev1.Pod) string { return "scratch-" + string(pod.UID) }

// fetch waits until a successor reaches its source. If copies is true, it also waits until no member uses the source, and copies it.
func (k *kubelet) fetch(pod *corev1.Pod, copies bool) *corev1.ContainerStateTerminated {
	data, reached := k.sourceOf(pod)
	switch {
	case !reached, copies && resource.SenderOf(pod).InUse:
		return nil
	case copies && !k.w.etcd.HasData(data):
		return k.inspect(data)
	case copies:
		k.w.etcd.Copy(data, scratchOf(pod))
		return &corev1.ContainerStateTerminated{Message: k.reportFetch(pod)}
	}
	return &corev1.ContainerStateTerminated{}
}

// sourceOf returns the data that a successor fetches, and false if the Pod that has it does not answer.
func (k *kubelet) sourceOf(pod *corev1.Pod) (string, bool) {
	t, _ := taskOf(pod)
	from := &corev1.Pod{}
	runs := func(name string) bool {
		return k.w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: name}, from) == nil &&
			from.Status.Phase == corev1.PodRunning && !k.isOff(from.Spec.NodeName)
	}
	switch {
	case len(t.Endpoints) > 0 && runs(t.Endpoints[0].Member):
		return k.dataOfMember(from), true
	case t.FromSender && runs(resource.SenderOf(pod).Name):
		return k.dataOfAgent(from), true
	case len(t.Endpoints) > 0, t.FromSender:
		return "", false
	}
	return k.dataOfAgent(pod), true
}
