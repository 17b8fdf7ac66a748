package resource_test

import (
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestMemberNamesOfAClusterNeverRepeat(t *testing.T) {
	for _, uid := range []string{clusterUID, "", "another"} {
		seen := map[string]int64{}
		for ordinal := range int64(20000) {
			name := identity.MemberName("db", types.UID(uid), ordinal)
			if earlier, repeated := seen[name]; repeated {
				t.Fatalf("ordinals %d and %d of %q are both %s", earlier, ordinal, uid, name)
			}
			seen[name] = ordinal
		}
	}
}

func TestMemberNameIsDNSLabelAndDependsOnUID(t *testing.T) {
	longest := "a23456789-123456789-123456789-123456789-123456789-123456"
	if len(longest) != 56 {
		t.Fatalf("the longest cluster name has %d characters", len(longest))
	}
	name := identity.MemberName(longest, clusterUID, 7)
	if problems := validation.IsDNS1123Label(name); len(problems) > 0 {
		t.Errorf("%s: %v", name, problems)
	}
	if !regexp.MustCompile(`-[a-z0-9]{5}$`).MatchString(name) {
		t.Errorf("%s does not end with a dash and five letters or digits", name)
	}
	if again := identity.MemberName(longest, "another-uid", 7); again == name {
		t.Errorf("a cluster with another UID also has the member %s", name)
	}
}

func TestSelectorsMatchTheMemberPodsOfOneCluster(t *testing.T) {
	c := plainCluster()
	pod := resource.Pod(member(c), resource.PodIntent{})
	otherCluster := plainCluster()
	otherCluster.UID = "another-uid"
	other := resource.Pod(member(otherCluster), resource.PodIntent{})

	for name, text := range map[string]string{"cluster": identity.Selector(c), "member": identity.MemberSelector(member(c))} {
		selector, err := labels.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if !selector.Matches(labels.Set(pod.Labels)) {
			t.Errorf("%s: %s does not match the Pod's %v", name, text, pod.Labels)
		}
		if selector.Matches(labels.Set(other.Labels)) {
			t.Errorf("%s: %s matches a Pod of another cluster of this name", name, text)
		}
		if selector.Matches(labels.Set(resource.HeadlessService(c).Labels)) {
			t.Errorf("%s: %s matches another component", name, text)
		}
	}
	if client := resource.ClientService(c).Spec.Selector; labels.SelectorFromSet(client).Matches(labels.Set(pod.Labels)) {
		t.Error("the client Service selects the Pod of a member that is not a voter yet")
	}
}

// minAvailable is a quorum of the current voters or of the wanted members, whichever is larger. Ready learners are added, because
// Kubernetes counts their Pods as available although they do not vote.
func TestDisruptionBudgetKeepsAQuorumOfBothCurrentAndWantedMembers(t *testing.T) {
	for _, tt := range []struct{ voters, wanted, learners, want int32 }{
		{3, 3, 0, 2}, {3, 5, 0, 3}, {5, 3, 0, 3}, {3, 0, 0, 2}, {1, 1, 0, 1}, {2, 2, 0, 2}, {0, 0, 0, 1}, {3, 3, 1, 3},
	} {
		if got := resource.DisruptionBudget(plainCluster(), tt.voters, tt.wanted, tt.learners).Spec.MinAvailable.IntVal; got != tt.want {
			t.Errorf("%d voters, %d wanted: minAvailable is %d, want %d", tt.voters, tt.wanted, got, tt.want)
		}
	}
}

func TestManualEditIsReverted(t *testing.T) {
	c := plainCluster()
	desired := resource.ClientService(c)
	served := desired.DeepCopy()
	served.Spec.ClusterIP = "10.0.0.7"
	served.Spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol}
	served.Spec.SessionAffinity = corev1.ServiceAffinityNone
	served.Labels["added-by"] = "others"
	if !resource.IsCurrent(desired, served) {
		t.Error("defaults of the API server count as drift")
	}
	for name, edit := range map[string]func(*corev1.Service){
		"a narrower selector": func(s *corev1.Service) { s.Spec.Selector["zone"] = "a" },
		"another port":        func(s *corev1.Service) { s.Spec.Ports[0].Port = 1 },
		"an additional port":  func(s *corev1.Service) { s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Name: "x", Port: 1}) },
		"not-ready addresses": func(s *corev1.Service) { s.Spec.PublishNotReadyAddresses = true },
		"a label changed":     func(s *corev1.Service) { s.Labels[v1alpha2.LabelClusterUID] = "" },
	} {
		edited := served.DeepCopy()
		edit(edited)
		if resource.IsCurrent(desired, edited) {
			t.Errorf("%s is not detected", name)
		}
		if diff := cmp.Diff(served, resource.ApplyDesired(desired, edited)); diff != "" {
			t.Errorf("%s is not reverted (-want +got):\n%s", name, diff)
		}
	}
}

func TestDisruptionBudgetDriftIsDetected(t *testing.T) {
	c := plainCluster()
	if resource.IsCurrent(resource.DisruptionBudget(c, 5, 5, 0), resource.DisruptionBudget(c, 3, 3, 0)) {
		t.Error("a budget for fewer voters counts as current")
	}
	if !resource.IsCurrent(resource.DisruptionBudget(c, 3, 3, 0), resource.DisruptionBudget(c, 3, 3, 0)) {
		t.Error("the same budget counts as drift")
	}
}

// A grant permits a Pod to start etcd on an empty volume. Such a Pod is created with a scheduling gate.
func TestOnlyPodWithGrantIsGated(t *testing.T) {
	m := member(plainCluster())
	granted := resource.Pod(m, resource.PodIntent{Grant: memberpod.GrantEmpty, VolumeUID: "v"})
	if !memberpod.HoldsGrant(granted) || !memberpod.IsGated(granted) {
		t.Error("a Pod with a grant has no gate")
	}
	memberpod.RemoveGate(granted)
	if !memberpod.HoldsGrant(granted) || memberpod.IsGated(granted) {
		t.Error("after RemoveGate, the Pod still has its gate, or has lost its grant")
	}
	plain := resource.Pod(m, resource.PodIntent{VolumeUID: "v"})
	if memberpod.HoldsGrant(plain) || memberpod.IsGated(plain) {
		t.Error("a Pod without a grant has a gate")
	}
	if !memberpod.StartsOn(plain, "v") || memberpod.StartsOn(plain, "w") {
		t.Error("StartsOn does not recognize the volume of a Pod")
	}
}

func TestOnlyAnInitialMemberOfANewClusterStartsWithStateNew(t *testing.T) {
	c := plainCluster()
	initial := member(c)
	joining := resource.Member(c, resource.MemberIntent{Ordinal: 4})
	for _, tt := range []struct {
		name    string
		m       *v1alpha2.EtcdMember
		mayForm bool
		state   string
	}{
		{"an initial member before the cluster has formed", initial, true, "new"},
		{"an initial member after the cluster has formed", initial, false, "existing"},
		{"a joining member before the cluster has formed", joining, true, "existing"},
		{"a joining member after the cluster has formed", joining, false, "existing"},
	} {
		args := resource.Pod(tt.m, resource.PodIntent{MayFormCluster: tt.mayForm}).Spec.Containers[0].Args
		if !slices.Contains(args, "--initial-cluster-state="+tt.state) {
			t.Errorf("%s does not start with state %s: %v", tt.name, tt.state, args)
		}
	}
}

func TestVersionIsReadFromTheTagOfTheEtcdImage(t *testing.T) {
	const digest = "@sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	for image, want := range map[string]string{
		"quay.io/coreos/etcd:v3.6.1":                 "3.6.1",
		"quay.io/coreos/etcd:v3.6.1" + digest:        "3.6.1",
		"registry.example:5000/etcd:v3.6.1" + digest: "3.6.1",
		"registry.example:5000/etcd" + digest:        "",
		"registry.example/etcd":                      "",
		"registry.example/etcd:latest":               "",
	} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "proxy", Image: "p:v1"}, {Name: "etcd", Image: image}}}}
		if got := memberpod.VersionOf(pod); got != want {
			t.Errorf("%s: got the version %q, want %q", image, got, want)
		}
	}
}
