package observe

import (
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestTheServiceLeavesOutAMemberOnlyIfThatKeepsAllOthers(t *testing.T) {
	for name, tc := range map[string]struct {
		withheld, unlabelled string
		want                 []string
	}{
		"nobody is withheld":          {"", "", []string{"a", "b", "c"}},
		"a Pod of an earlier release": {"", "c", []string{"a", "b", "c"}},
		"one is withheld":             {"a", "", []string{"b", "c"}},
		"its own Pod lacks the label": {"a", "a", []string{"b", "c"}},
		"another Pod lacks the label": {"a", "c", []string{"a", "b", "c"}},
	} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{}}
		for _, member := range []string{"a", "b", "c"} {
			m := &v1alpha2.EtcdMember{}
			m.Name, m.Status.IsVoter = member, true
			if member == tc.withheld {
				m.Spec.WithoutClients = &v1alpha2.WithoutClients{Reason: "SlowDisk"}
			}
			pod := resource.Pod(m, resource.PodIntent{})
			if member == tc.unlabelled {
				delete(pod.Labels, v1alpha2.LabelTakesClients)
			}
			s.Members = append(s.Members, &Member{Object: m, Pod: pod})
		}
		var got []string
		for _, m := range s.Members {
			if resource.Selects(s.clientService(), m.Pod) {
				got = append(got, m.Object.Name)
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: the Service leads to %q, want %q", name, got, tc.want)
		}
	}
}
