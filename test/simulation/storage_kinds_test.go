package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// runningOn returns a world in which three members run on a kind of storage, each in its own zone.
func runningOn(t *testing.T, kind storageKind) *world {
	t.Helper()
	w := newWorld(t, 1)
	w.useStorage(kind)
	runningRecorded(w)
	return w
}

func TestClusterHealsAndResumesOnEveryKindOfStorage(t *testing.T) {
	for _, kind := range storageKinds {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			w := runningOn(t, kind).fork(t, fault{kind: noFault})
			w.storage.attachDelay = 20 * time.Second
			loseVolume(w)
			w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
			w.scale(0)
			w.waitFor("the cluster is paused", func() bool { return w.countPods() == 0 })
			w.verifyResume()
		})
	}
}

// The tests below check the simulated Kubernetes itself, without the operator.

func worldWith(t *testing.T, kind storageKind) *world {
	t.Helper()
	w := newWorld(t, 1)
	w.useStorage(kind)
	return w
}

func barePVC(name string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{Namespace: namespace, Name: name}
}

// addBarePod creates a Pod without containers, and those of its PVCs that do not exist.
func (w *world) addBarePod(name string, spec corev1.PodSpec, claims ...string) {
	for _, claim := range claims {
		w.must(client.IgnoreAlreadyExists(w.store.Create(w.t.Context(), barePVC(claim))))
		spec.Volumes = append(spec.Volumes, corev1.Volume{
			Name:                  claim,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim},
		})
	}
	w.must(w.store.Create(w.t.Context(), &corev1.Pod{
		Namespace: namespace, Name: name, Labels: map[string]string{"name": name}, Spec: spec,
	}))
	w.kubelet.sync(w.t.Context())
}

// requirePodState requires that a Pod "runs on" or "waits on" a node, or that the scheduler's message contains a text.
func (w *world) requirePodState(name, want string) {
	w.t.Helper()
	w.kubelet.sync(w.t.Context())
	pod := w.podOf(name)
	got := "waits on " + pod.Spec.NodeName + "."
	switch {
	case w.storage.mounted[pod.UID]:
		got = "runs on " + pod.Spec.NodeName + "."
	case pod.Spec.NodeName == "":
		got = pod.Status.Conditions[0].Message
	}
	if !strings.Contains(got, want) {
		w.t.Fatalf("the Pod %s: got %q, want %q", name, got, want)
	}
}

func TestSimulatedBindingModeDecidesWhetherTwoVolumesShareAZone(t *testing.T) {
	for kind, want := range map[storageKind]string{
		networkDisks: "runs on", zonalFirstConsumer: "runs on", zonalImmediate: "PersistentVolume's node affinity", localDisks: "volumes to bind",
	} {
		w := worldWith(t, kind)
		w.addBarePod("pod", corev1.PodSpec{}, "old", "new")
		w.requirePodState("pod", want)
	}
}

func TestSimulatedLocalDiskIsFreeOnceItsPVCIsGone(t *testing.T) {
	w := worldWith(t, localDisks)
	for _, name := range []string{"a", "b", "c", "d"} {
		w.addBarePod(name, corev1.PodSpec{}, name)
	}
	w.must(w.store.Delete(t.Context(), barePVC("b")))
	w.kubelet.sync(t.Context())
	w.requirePodState("d", "3 node(s) didn't find available persistent volumes")
	if phase := w.claimNamed("d").Status.Phase; phase != corev1.ClaimPending {
		t.Errorf("the claim without a disk is %q", phase)
	}
	w.deletePod("b")
	w.requirePodState("d", "runs on node-b.")
}

func TestSimulatedVolumeAttachesToOneNodeAtATime(t *testing.T) {
	w := worldWith(t, zonalFirstConsumer)
	w.addBarePod("beside", corev1.PodSpec{NodeName: "node"}, "data")
	w.requirePodState("beside", "waits on node.") // only the scheduler binds the PVC
	w.addBarePod("first", corev1.PodSpec{NodeSelector: map[string]string{corev1.LabelHostname: "node"}}, "data")
	w.requirePodState("beside", "runs on node.")
	w.addBarePod("second", corev1.PodSpec{}, "data")
	w.deletePod("first")
	w.requirePodState("second", "waits on node-2.")
	w.storage.attachDelay = time.Minute
	w.deletePod("beside")
	w.requirePodState("second", "waits on node-2.")
	w.clock.Step(time.Minute)
	w.withhold("data")
	w.requirePodState("second", "waits on node-2.")
	w.handOver("data")
	w.requirePodState("second", "runs on node-2.")
}

func TestSimulatedNodeThatIsOffKeepsItsPodsAndVolumes(t *testing.T) {
	w := worldWith(t, networkDisks)
	w.addBarePod("first", corev1.PodSpec{}, "data")
	w.powerOff("node")
	w.deletePod("first")
	w.must(w.store.Delete(t.Context(), w.podOf("first"), client.GracePeriodSeconds(0)))
	w.addBarePod("second", corev1.PodSpec{}, "data")
	w.requirePodState("second", "waits on node-b.")
	w.clock.Step(forcedDetachAfter)
	w.requirePodState("second", "runs on node-b.")
	w.destroyNodes(w.nodesInZoneOf("second")...)
	w.clock.Step(podQuarantine)
	w.powerOn("node")
	w.addBarePod("second-2", corev1.PodSpec{})
	w.requirePodState("second-2", "runs on node.")
	if n := w.countPods(); n != 1 {
		t.Errorf("%d Pods exist, want only the last one", n)
	}
}

func TestSimulatedSchedulerRespectsAffinityBetweenPods(t *testing.T) {
	terms := func(name string) []corev1.PodAffinityTerm {
		return []corev1.PodAffinityTerm{{
			TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"name": name}},
		}}
	}
	placed := func(with, without []corev1.PodAffinityTerm) corev1.PodSpec {
		return corev1.PodSpec{Affinity: &corev1.Affinity{
			PodAffinity:     &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: with},
			PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: without},
		}}
	}
	w := worldWith(t, networkDisks)
	w.addBarePod("a", placed(nil, terms("d")))
	w.addBarePod("b", placed(terms("a"), nil))
	w.addBarePod("c", placed(terms("a"), terms("b")))
	w.addBarePod("d", placed(terms("a"), nil))
	w.requirePodState("b", "runs on node.")
	w.requirePodState("c", "1 node(s) didn't match pod anti-affinity")
	w.requirePodState("d", "1 node(s) didn't satisfy existing pods anti-affinity")
}

func TestSimulatedQuotaAlsoRefusesADryRun(t *testing.T) {
	w := newWorld(t, 1)
	w.storage.claimQuota = 1
	w.must(w.store.Create(t.Context(), barePVC("a")))
	if err := w.store.Create(t.Context(), barePVC("b"), client.DryRunAll); !apierrors.IsForbidden(err) {
		t.Errorf("the second claim: got %v, want a refusal", err)
	}
}
