package simulation

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

type clusterSpec = v1alpha2.EtcdClusterSpec

// newSequence returns a world for a fixed sequence of events. It takes its seed from SIMULATION_SEED.
func newSequence(t *testing.T, kind storageKind) *mixed {
	t.Helper()
	_, seed := seedRange(t, 1, 1)
	return newMixed(t, seed, kind)
}

func (x *mixed) startThree(with ...func(*clusterSpec)) {
	x.t.Helper()
	x.create(3, "")
	for _, change := range with {
		x.change(change)
	}
	x.waitFor("the cluster is ready", func() bool { return x.ready() && x.cluster().Status.Template != nil })
}

func (x *mixed) addSpare() {
	x.t.Helper()
	x.askForSpare()
	x.waitFor("the spare is ready", x.hasReadySpare)
	x.runTurns(40)
}

func (x *mixed) follower() string {
	return slices.DeleteFunc(x.stayingVoters(), func(m string) bool { return m == x.cluster().Status.Leader })[0]
}

func (x *mixed) zoneOf(member string) string {
	return x.nodeNamed(x.podOf(member).Spec.NodeName).Labels[corev1.LabelTopologyZone]
}

func (x *mixed) voterIn(zone string) string {
	voters := x.stayingVoters()
	return voters[slices.IndexFunc(voters, func(m string) bool { return x.zoneOf(m) == zone })]
}

func (x *mixed) voterZones() (zones []string) {
	for _, m := range x.stayingVoters() {
		zones = append(zones, x.zoneOf(m))
	}
	slices.Sort(zones)
	return zones
}

func (x *mixed) threeServe() bool { return x.countServing() == 3 }

func autoscaled(s *clusterSpec) {
	memory := corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("512Mi")}
	s.VerticalAutoscaling, s.Resources = true, corev1.ResourceRequirements{Requests: memory, Limits: memory}
}

func growing(s *clusterSpec) {
	s.Storage.Size, s.Storage.MaxSize = apiresource.MustParse("1Gi"), new(apiresource.MustParse("8Gi"))
}

func autoTLS(s *clusterSpec) {
	s.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
}

func apartBy(key string) func(*clusterSpec) {
	return func(s *clusterSpec) {
		members := &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha2.LabelCluster: demo.Name}}
		s.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{TopologyKey: key, LabelSelector: members}},
		}}
	}
}

func (x *mixed) countMissing(acked []string) int {
	at := slices.IndexFunc(x.kubelet.processes, (*process).Ready)
	keys := x.kubelet.processes[at].Keys()
	return len(slices.DeleteFunc(slices.Clone(acked), func(key string) bool { return slices.Contains(keys, key) }))
}

// summary is a short form of describe.
func (w *world) summary() string {
	s := w.reason() + ": " + w.message()
	for _, kind := range []string{
		v1alpha2.ConditionAvailable, v1alpha2.ConditionSpareReady, v1alpha2.ConditionTLSReady, v1alpha2.ConditionAuthReady,
		v1alpha2.ConditionRecovering,
	} {
		if c := w.conditionOf(kind); c != nil {
			s += fmt.Sprintf("\n%s=%s: %s", kind, c.Status, c.Message)
		}
	}
	for _, m := range w.members() {
		s += fmt.Sprintf("\n%s on %q: voter %t, spare %t, paused %t, removal %v, %s, %s", m.Name, m.Status.NodeName, m.Status.IsVoter,
			m.Spec.Spare, m.Spec.Dormant, m.Spec.Removal, m.Spec.Version, m.Spec.Resources.Requests.Memory())
		if f := m.Status.Failure; f != nil {
			s += ", " + f.Reason
		}
	}
	return s
}
