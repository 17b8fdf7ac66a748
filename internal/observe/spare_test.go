package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyAProcessThatHasServedCanVanish(t *testing.T) {
	ago := func(seconds int) *metav1.Time {
		return &metav1.Time{Time: noon.Add(-time.Duration(seconds) * time.Second)}
	}
	for name, c := range map[string]struct {
		started, missed     int // seconds ago; it was last healthy 100 s ago
		heard, stops, wants bool
	}{
		"its node has lost power":          {started: 900, missed: 80, wants: true},
		"it opens a large database":        {started: 90, missed: 80},
		"it takes long to stop":            {started: 900, missed: 80, stops: true},
		"the leader hears it":              {started: 900, missed: 80, heard: true},
		"the leader has only just lost it": {started: 900, missed: 1},
	} {
		m := &Member{Object: &v1alpha2.EtcdMember{}, Pod: &corev1.Pod{}, UnheardByLeader: !c.heard}
		m.Pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{{
			Name: resource.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: *ago(c.started)}},
		}}}
		if c.stops {
			m.Pod.DeletionTimestamp = ago(-10)
		}
		s := &State{Cluster: &v1alpha2.EtcdCluster{}}
		s.Cluster.Status.Members = []v1alpha2.MemberSummary{{CurrentAt: ago(100), UnhealthySince: ago(95), MissedSince: ago(c.missed)}}
		if got := s.hasVanished(m, noon); got != c.wants {
			t.Errorf("%s: got %t, want %t", name, got, c.wants)
		}
	}
}
