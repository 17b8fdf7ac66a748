package bed

import (
	"context"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// WithholdVolume keeps further Pods from mounting a bound PVC, as a slow attachment does. A running Pod keeps the volume. After handOver,
// the kubelet's back-off can last as long as the Pod has waited, up to two minutes. It works for ZonalVolumes, LocalVolumes and the default
// StorageClass.
func (b *Bed) WithholdVolume(t testing.TB, namespace, claim string) (handOver func()) {
	t.Helper()
	dir, err := b.VolumeDir(t.Context(), namespace, claim)
	if err == nil {
		err = os.Rename(dir, dir+".withheld")
	}
	if err != nil {
		t.Fatalf("withhold the volume of %s: %v", claim, err)
	}
	handOver = sync.OnceFunc(func() {
		if err := os.Rename(dir+".withheld", dir); err != nil && !os.IsNotExist(err) {
			t.Errorf("hand over the volume of %s: %v", claim, err)
		}
	})
	t.Cleanup(handOver)
	return handOver
}

// ForbidMultiAttach fails the test if two live Pods on different nodes share a ReadWriteOnce claim. The testbed would run both, but a
// cloud's disk attaches to one node only. A terminating Pod does not count: it only delays the other one.
func (b *Bed) ForbidMultiAttach(t testing.TB, namespace string) {
	t.Helper()
	var watching sync.WaitGroup
	watching.Go(func() {
		wait.UntilWithContext(t.Context(), func(ctx context.Context) { b.watchAttachments(ctx, t, namespace) }, time.Second)
	})
	t.Cleanup(watching.Wait)
}

// watchAttachments checks each Pod when it gets a node, until the watch ends.
func (b *Bed) watchAttachments(ctx context.Context, t testing.TB, namespace string) {
	seen, err := b.Client.(client.WithWatch).Watch(ctx, &corev1.PodList{}, client.InNamespace(namespace))
	if err != nil {
		t.Logf("watch Pods of %s: %v", namespace, err)
		return
	}
	defer seen.Stop()
	live := map[string]*corev1.Pod{}
	for event := range seen.ResultChan() {
		switch pod, ok := event.Object.(*corev1.Pod); {
		case !ok:
		case event.Type == watch.Deleted || !isLive(pod):
			delete(live, pod.Name)
		case live[pod.Name] == nil:
			for _, other := range live {
				if claim := b.contestedPVC(ctx, pod, other); claim != "" {
					t.Errorf("the ReadWriteOnce claim %s cannot attach to %s for the Pod %s: the Pod %s uses it on %s",
						claim, pod.Spec.NodeName, pod.Name, other.Name, other.Spec.NodeName)
				}
			}
			live[pod.Name] = pod
		}
	}
}

func isLive(pod *corev1.Pod) bool {
	hasEnded := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	return pod.Spec.NodeName != "" && pod.DeletionTimestamp == nil && !hasEnded
}

// contestedPVC returns a ReadWriteOnce claim that two Pods need on different nodes, or an empty string.
func (b *Bed) contestedPVC(ctx context.Context, pod, other *corev1.Pod) string {
	for _, name := range claimsOf(pod) {
		var claim corev1.PersistentVolumeClaim
		if pod.Spec.NodeName != other.Spec.NodeName && slices.Contains(claimsOf(other), name) &&
			b.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: name}, &claim) == nil &&
			slices.Equal(claim.Spec.AccessModes, []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}) {
			return name
		}
	}
	return ""
}

func claimsOf(pod *corev1.Pod) (names []string) {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}
