package manager

import (
	"reflect"
	"strings"
	"testing"
	"unsafe"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"
)

func TestSharingChangesNoObject(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		word, number := rapid.SampledFrom([]string{"a", "b"}), rapid.Int64Range(0, 1)
		var s sharer
		var got, want []any
		for range 6 {
			c := corev1.Container{Args: rapid.SliceOfN(word, 0, 2).Draw(t, "args")}
			c.Resources.Limits = corev1.ResourceList{"cpu": *resource.NewQuantity(number.Draw(t, "cpu"), resource.DecimalSI)}
			pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{c}}}
			pod.Spec.ActiveDeadlineSeconds = rapid.Ptr(number, true).Draw(t, "deadline")
			pod.Labels, pod.DeletionTimestamp = rapid.MapOfN(word, word, 0, 2).Draw(t, "labels"), new(metav1.Unix(number.Draw(t, "time"), 0))
			want = append(want, pod.DeepCopy())
			cached, _ := s.transform(pod)
			got = append(got, cached)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestCachedObjectsShareTheirEqualParts(t *testing.T) {
	var s sharer
	cached := func(name string) *corev1.Pod {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: name, ReadinessProbe: &corev1.Probe{}}}}}
		pod.Labels, pod.ManagedFields = map[string]string{"name": name, "app": strings.Clone("etcd")}, make([]metav1.ManagedFieldsEntry, 1)
		out, _ := s.transform(pod)
		return out.(*corev1.Pod)
	}
	a, b := cached("a"), cached("b")
	if a.Spec.Containers[0].ReadinessProbe != b.Spec.Containers[0].ReadinessProbe || b.ManagedFields != nil ||
		unsafe.StringData(a.Labels["app"]) != unsafe.StringData(b.Labels["app"]) {
		t.Error("the second Pod has its own probe, label or managed fields")
	}
}
