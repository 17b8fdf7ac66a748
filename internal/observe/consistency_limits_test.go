package observe

import (
	"math"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/paging"
)

func TestAScanSuitsTheMemberWithTheLeastMemory(t *testing.T) {
	for _, tc := range []struct {
		limit    string
		external int
		want     int64
	}{
		{"0", 0, math.MaxInt64},
		{"1Gi", 0, 1 << 30},
		{"0", 3, paging.AssumedMemory},
		{"256Mi", 3, 256 << 20},
	} {
		container := corev1.Container{Name: memberpod.EtcdContainer}
		container.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse(tc.limit)}
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{container}}}
		s := &State{Cluster: &v1alpha2.EtcdCluster{}, Members: []*Member{{}, {Pod: pod}}}
		s.join.external = make([]externalMember, tc.external)
		if got := s.scanLimits().Memory; got != tc.want {
			t.Errorf("%+v: got %d", tc, got)
		}
	}
}
