package observe

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestSilenceTellsAProcessThatHasServedFromOneThatStarts(t *testing.T) {
	ago := func(seconds int) *metav1.Time {
		return &metav1.Time{Time: noon.Add(-time.Duration(seconds) * time.Second)}
	}
	for name, c := range map[string]struct {
		started, missed      int // seconds ago; it was last healthy 100 s ago
		heard, starts, wants bool
	}{
		"its node has lost power":          {started: 900, missed: 80, wants: true},
		"it opens a large database":        {started: 90, missed: 80},
		"the same, with a clock that lags": {started: 900, missed: 80, starts: true},
		"the leader hears it":              {started: 900, missed: 80, heard: true},
		"the leader has only just lost it": {started: 900, missed: 1},
	} {
		m := &Member{Object: &v1alpha2.EtcdMember{}, Pod: &corev1.Pod{}, UnheardByLeader: !c.heard}
		m.Pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{{
			Started: new(!c.starts),
			Name:    memberpod.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: *ago(c.started)}},
		}}}
		s := &State{Cluster: &v1alpha2.EtcdCluster{}}
		s.Cluster.Status.Members = []v1alpha2.MemberSummary{{CurrentAt: ago(100), UnhealthySince: ago(95), MissedSince: ago(c.missed)}}
		got := s.downtimeOf(m, noon)
		if (got.HasServed && got.UnheardFor >= time.Minute) != c.wants || got.UnhealthyFor != 95*time.Second {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// stateWithSpare has voters on the nodes n1 to n3, and the spare "n4" on n4. The spare is not separated yet.
func stateWithSpare() *State {
	s := healthyState()
	for _, name := range []string{"n2", "n3", "n4"} {
		m := healthyState().Members[0]
		m.Object.Name, m.Pod.Spec.NodeName = name, name
		m.Object.Spec.Spare, m.Entry.Learner, m.Object.Status.IsVoter = name == "n4", name == "n4", name != "n4"
		s.Members = append(s.Members, m)
	}
	return s
}

// A promotion often leaves two voters in one zone, and the next spare in the zone without any.
func TestSpareHidesNeitherACrowdedZoneNorItsNode(t *testing.T) {
	s := stateWithSpare()
	s.Members[0].Object.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{TopologyKey: corev1.LabelHostname}},
	}}
	in := func(zone string) func(*corev1.Node) {
		return func(n *corev1.Node) { n.Labels[corev1.LabelTopologyZone] = zone }
	}
	seen := observeOn(t, s, node("n1", in("a")), node("n2", in("a")), node("n3", in("b")), node("n4", in("c")))
	if want := []model.Topology{{Node: "n4", Zone: "c"}}; !slices.Equal(seen.FreeNodes, want) {
		t.Errorf("got %v, want %v", seen.FreeNodes, want)
	}
}

// The Pod of a member that answers is not deleted by force: a second process would start on its volume.
func TestSpareCountsAsAnswering(t *testing.T) {
	s := stateWithSpare()
	if s.separateSpares(); !BuildCluster(s, noon).IsResponding("n4") {
		t.Error("the spare does not count")
	}
}

func TestQuotaOfAFormerSpareBlocksNoChange(t *testing.T) {
	s := stateWithLargeDatabase()
	former := stateWithLargeDatabase().Members[0]
	former.Probe.Status.DBSize, former.Probe.Status.DBSizeQuota = 7800*mib, 8704*mib
	s.Members, s.Cluster.Spec.PriorityClassName = append(s.Members, former), "high"
	if got := specRollout(s).quotaTooSmall(); got.Holds {
		t.Errorf("beside a voter with the usual quota: %s", got.Message)
	}
	if s.Members = s.Members[1:]; !specRollout(s).quotaTooSmall().Holds {
		t.Error("nothing protects a database that relies on the larger quota")
	}
}
