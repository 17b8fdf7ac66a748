package observe

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// healthyState is a healthy cluster with ID c1 and one member with ID a1 on the volume v1. The member is "recorded": status.incarnation
// has its ID and volume. Its "grant", the operator's permission for a first start, was used on that volume.
func healthyState() *State {
	entry := etcd.Member{ID: 0xa1, Name: "demo-a", PeerURLs: []string{"http://demo-a.demo.ns.svc:2380"}}
	m := &Member{
		Object: &v1alpha2.EtcdMember{
			Name: "demo-a", Namespace: "ns",
			Spec: v1alpha2.EtcdMemberSpec{ClusterName: "demo", PeerURL: entry.PeerURLs[0], InitialCluster: "x", Bootstrap: true},
			Status: v1alpha2.EtcdMemberStatus{
				MemberID: "a1", IsVoter: true, Incarnation: &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: "v1"},
				Grant: &v1alpha2.StartGrant{State: v1alpha2.GrantUsed, VolumeUID: "v1"},
			},
		},
		Pod: &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n1"}, Status: corev1.PodStatus{
			Phase:      corev1.PodRunning,
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		}},
		PVC: &corev1.PersistentVolumeClaim{UID: types.UID("v1")},
		Probe: ProbeResult{Healthy: true, Status: &etcd.Status{
			ClusterID: 0xc1, MemberID: 0xa1, Leader: 0xa1, RaftIndex: 5000, RaftAppliedIndex: 5000, RaftTerm: 2,
		}},
	}
	s := &State{
		Cluster: &v1alpha2.EtcdCluster{
			Name: "demo", Namespace: "ns", CreationTimestamp: metav1.NewTime(noon.Add(-time.Hour)),
			Status: v1alpha2.EtcdClusterStatus{ClusterID: "c1", InitialMembers: []string{"demo-a"}},
		},
		Members:    []*Member{m},
		MemberList: &etcd.MemberList{ClusterID: 0xc1, Members: []etcd.Member{entry}},
	}
	s.matchListEntries()
	return s
}

func TestOnlyAnswersOfRecordedMemberCount(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*State)
		healthy bool
	}{
		"an answer of the recorded member counts": {func(*State) {}, true},
		"an answer of another cluster does not count": {
			func(s *State) { s.Members[0].Probe.Status.ClusterID = 0xbad }, false,
		},
		"an answer of another member does not count": {
			func(s *State) { s.Members[0].Probe.Status.MemberID = 0xbad }, false,
		},
		"an answer from another volume does not count": {
			func(s *State) { s.Members[0].PVC.UID = "v2" }, false,
		},
		"an answer without a volume does not count": {
			func(s *State) { s.Members[0].PVC = nil }, false,
		},
		"a member that is not recorded yet counts if its list entry matches": {
			func(s *State) { s.Members[0].Object.Status.Incarnation = nil }, true,
		},
		"a member that is not recorded does not count if its ID differs from the list": {
			func(s *State) {
				s.Members[0].Object.Status.Incarnation = nil
				s.Members[0].Probe.Status.MemberID = 0xbad
			}, false,
		},
		"a member that is not recorded counts only on the volume that its grant was used for": {
			func(s *State) {
				s.Members[0].Object.Status.Incarnation = nil
				s.Members[0].Object.Status.Grant.VolumeUID = "v2"
			}, false,
		},
		"a member that does not answer is not healthy": {func(s *State) { s.Members[0].Probe = ProbeResult{Err: errNotRunning} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState()
			tc.change(s)
			c := BuildCluster(s, noon)
			if got := c.Members[0].Healthy(); got != tc.healthy {
				t.Errorf("healthy is %v, want %v", got, tc.healthy)
			}
			if counted := c.ObservedID != 0; counted != tc.healthy {
				t.Errorf("the observed cluster ID is %x; it must be set exactly if the answer counts", c.ObservedID)
			}
		})
	}
}

// etcd's member list cannot be read, so the EtcdMember decides: it is a voter if it has status.isVoter or spec.bootstrap (initial member).
func TestRolesComeFromRecordsWithoutMemberList(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1alpha2.EtcdMember)
		want   model.Role
	}{
		"a recorded voter is a voter":  {func(*v1alpha2.EtcdMember) {}, model.Voter},
		"an initial member is a voter": {func(m *v1alpha2.EtcdMember) { m.Status = v1alpha2.EtcdMemberStatus{} }, model.Voter},
		"a joining member that never voted is unlisted": {func(m *v1alpha2.EtcdMember) {
			m.Spec.Bootstrap, m.Status.IsVoter = false, false
		}, model.Unlisted},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState()
			s.MemberList, s.Members[0].Entry = nil, nil
			tc.change(s.Members[0].Object)
			if got := BuildCluster(s, noon).Members[0].Role; got != tc.want {
				t.Errorf("role is %v, want %v", got, tc.want)
			}
		})
	}
}

// etcd lists a member that has no EtcdMember. It is "ours" if its peer URL has the form that members of the cluster ns/demo get.
func TestUnknownMembersAreIdentifiedByPeerURL(t *testing.T) {
	for url, ours := range map[string]bool{
		"http://demo-x1y2z.demo.ns.svc:2380":    true,
		"https://demo-x1y2z.demo.ns.svc:2380":   true,
		"http://demo-x1y2z.demo.other.svc:2380": false,
		"http://other-1.demo.ns.svc:2380":       false,
		"http://10.0.0.1:2380":                  false,
	} {
		s := healthyState()
		s.MemberList.Members = append(s.MemberList.Members, etcd.Member{ID: 0xee, PeerURLs: []string{url}})
		s.matchListEntries()
		c := BuildCluster(s, noon)
		if len(c.UnknownMembers) != 1 || (c.UnknownMembers[0].Member != "") != ours {
			t.Errorf("%s: unknown members are %+v, want one with ours=%v", url, c.UnknownMembers, ours)
		}
	}
}

func TestMemberMatchesListEntryByIDAfterPeerURLChange(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*State)
		matched bool
	}{
		"a voter by its recorded ID":         {func(*State) {}, true},
		"a joining member by its annotation": {func(s *State) { makeJoining(s, "a1") }, true},
		"not by another ID":                  {func(s *State) { makeJoining(s, "a2") }, false},
		"not without a recorded ID":          {func(s *State) { makeJoining(s, "") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState()
			tc.change(s)
			s.Members[0].Entry = nil
			s.MemberList.Members[0].PeerURLs = []string{"http://elsewhere:2380"}
			s.matchListEntries()
			if got := s.Members[0].Entry != nil; got != tc.matched {
				t.Errorf("matched is %v, want %v", got, tc.matched)
			}
		})
	}
}

func TestListEntryMatchesByPeerURLBeforeID(t *testing.T) {
	s := healthyState()
	other := etcd.Member{ID: 0xb1, PeerURLs: s.MemberList.Members[0].PeerURLs}
	s.MemberList.Members = []etcd.Member{{ID: 0xa1, PeerURLs: []string{"http://elsewhere:2380"}}, other}
	s.Members[0].Entry = nil
	s.matchListEntries()
	if e := s.Members[0].Entry; e == nil || e.ID != other.ID {
		t.Errorf("matched %+v, want %x", e, other.ID)
	}
}

// makeJoining turns the member into a joining one that has never run. id is annotated as its member ID.
func makeJoining(s *State, id string) {
	o := s.Members[0].Object
	o.Status = v1alpha2.EtcdMemberStatus{}
	o.Annotations = map[string]string{v1alpha2.AnnotationMemberID: id}
}

// An ordinal is the serial number of a member. recorded is status.lastOrdinal, and highest is the highest ordinal of the existing objects.
// If the status was lost, the age of the cluster in seconds takes its place: the operator creates at most one member a second.
func TestOrdinalsAreNotReusedAfterStatusLoss(t *testing.T) {
	for name, tc := range map[string]struct {
		recorded, highest, want int64
	}{
		"the recorded number counts":                          {recorded: 9, highest: 3, want: 9},
		"a lost number is replaced by the age of the cluster": {recorded: 0, highest: 3, want: 3600},
		"a new cluster starts with no number":                 {recorded: 0, highest: 0, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState() // created an hour before noon
			s.Cluster.Status.LastOrdinal, s.LastOrdinal = tc.recorded, max(tc.recorded, tc.highest)
			s.restoreLastOrdinal(noon)
			if s.LastOrdinal != tc.want {
				t.Errorf("got %d, want %d", s.LastOrdinal, tc.want)
			}
		})
	}
}

// The planner waits for removed members, but not forever: neither for a Pod on a dead node, nor for a volume that another Pod mounts.
func TestOverdueTimeCountsFromTheDeletionOfThePodOrElseOfTheVolume(t *testing.T) {
	since := &metav1.Time{Time: noon.Add(-time.Hour)}
	for name, tc := range map[string]struct {
		change func(*Member)
		want   time.Duration
	}{
		"nothing is being deleted":       {func(*Member) {}, 0},
		"the Pod does not stop":          {func(m *Member) { m.Pod.DeletionTimestamp = since }, time.Hour},
		"volume deleted, Pod still runs": {func(m *Member) { m.PVC.DeletionTimestamp = since }, 0},
		"volume deleted, Pod is gone":    {func(m *Member) { m.Pod, m.PVC.DeletionTimestamp = nil, since }, time.Hour},
		"neither Pod nor volume remain":  {func(m *Member) { m.Pod, m.PVC = nil, nil }, 0},
	} {
		s := healthyState()
		tc.change(s.Members[0])
		if got := BuildCluster(s, noon).Members[0].EndOverdueFor; got != tc.want {
			t.Errorf("%s: overdue for %s, want %s", name, got, tc.want)
		}
	}
}

func TestAServiceWhoseNameIsTakenIsAConflictAndNotMissing(t *testing.T) {
	s := healthyState()
	s.NameConflicts = map[model.ObjectKind]string{model.ClientService: "Service demo-client"}
	c := BuildCluster(s, noon)
	if !slices.Equal(c.NameConflicts, []string{"Service demo-client"}) || c.Lacks(model.ClientService) || !c.Lacks(model.HeadlessService) {
		t.Errorf("the conflicts are %v, the objects %v", c.NameConflicts, c.Objects)
	}
}

// Before 3.5.19 etcd reports a learner as ready. If the budget ignored it, a drain could evict one voter too many.
func TestDisruptionBudgetCountsReadyLearners(t *testing.T) {
	s := healthyState()
	before := s.Desired(model.DisruptionBudget, model.Cluster{}).(*policyv1.PodDisruptionBudget).Spec.MinAvailable.IntValue()
	s.Members = append(s.Members, &Member{
		Object: s.Members[0].Object, Entry: &etcd.Member{ID: 9, Learner: true},
		Pod: &corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}},
	})
	if now := s.Desired(model.DisruptionBudget, model.Cluster{}).(*policyv1.PodDisruptionBudget).Spec.MinAvailable.IntValue(); now != before+
		1 {
		t.Errorf("the budget keeps %d Pods, and %d with the learner", before, now)
	}
}

func TestBuildClusterDoesNotChangeTheState(t *testing.T) {
	for name, change := range map[string]func(*State){
		"at rest": func(*State) {},
		"during an upgrade": func(s *State) {
			s.Members[0].Object.Spec.Version = "3.5.21"
			s.Cluster.Spec.Version = "3.6.14"
		},
		"during a downgrade": func(s *State) { s.Members[0].Probe.Status.Downgrade = "3.5" },
		"during a recovery":  func(s *State) { s.Recovery().addSource("data-a", model.OnVolume, nil).inspectionPod = &corev1.Pod{} },
	} {
		s, want := healthyState(), healthyState()
		change(s)
		change(want)
		BuildCluster(s, noon)
		if !reflect.DeepEqual(s, want) {
			t.Errorf("%s: BuildCluster has changed the State", name)
		}
	}
}

// specRollout returns the observer for a rollout that plan does not restrict.
func specRollout(s *State) *RolloutObserver { return s.Rollout(model.RolloutChoice{}) }

func observeMember(s *State, m *Member) model.Member {
	rollout := specRollout(s)
	return s.buildMember(rollout, rollout.templatesFor(rollout.Target()), m, noon)
}

func TestARevertedServiceNamesTheFieldAndTheWayToChangeIt(t *testing.T) {
	s := healthyState()
	edited := resource.ClientService(s.Cluster)
	edited.Spec.Type = corev1.ServiceTypeNodePort
	s.Objects = map[model.ObjectKind]client.Object{model.ClientService: edited}
	c := BuildCluster(s, noon)
	c.Objects = c.Objects[len(c.Objects)-1:]
	if got := plan.Next(c).Message; !strings.Contains(got, "spec.type") || !strings.Contains(got, "spec.clientService") {
		t.Error(got)
	}
}

// Otherwise the last member loses the new options before it restarts, again and again.
func TestTranslatedOptionsThatAMemberHasNeedNoStartupCheck(t *testing.T) {
	s := healthyState()
	s.Cluster.Spec.Version = "3.7.5"
	s.Cluster.Status.Template = new(intent.Template(s.Cluster))
	s.Cluster.Spec.ExtraArgs = map[string]string{"log-level": "debug"}
	s.Members[0].Object.Spec = resource.Member(s.Cluster, resource.MemberIntent{Ordinal: 1}).Spec
	if s.Rollout(model.RolloutChoice{}).needsStartupCheck() {
		t.Error("the check would be repeated")
	}
}
