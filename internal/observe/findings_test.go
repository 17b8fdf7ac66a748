package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// withFailure returns a change after which the member does not answer, and its status has a failure of this age and count.
func withFailure(reason string, since time.Duration, times int32) func(*State) {
	return func(s *State) {
		s.Members[0].Probe = ProbeResult{}
		s.Members[0].Object.Status.Failure = &v1alpha2.MemberFailure{
			Reason: reason, Message: "because.", Since: &metav1.Time{Time: noon.Add(-since)}, Times: times,
		}
	}
}

// unheardByLeader adds to change that the leader receives no raft messages from the member.
func unheardByLeader(change func(*State)) func(*State) {
	return func(s *State) { change(s); s.Members[0].UnheardByLeader = true }
}

// withDataCheck records a comparison of the members' data that covered the member a1. diverged lists the IDs of members with other data.
func withDataCheck(verdict v1alpha2.ConsistencyVerdict, ago time.Duration, diverged ...string) func(*State) {
	return func(s *State) {
		s.Cluster.Status.Consistency = &v1alpha2.ConsistencyCheck{
			CheckedAt: metav1.NewTime(noon.Add(-ago)), Verdict: verdict, Compared: []string{"a1"}, Diverged: diverged, Message: "it differs",
		}
	}
}

func allOf(changes ...func(*State)) func(*State) {
	return func(s *State) {
		for _, change := range changes {
			change(s)
		}
	}
}

// silentFor makes the member run without answering. The status says that neither the operator nor the leader has heard it for this long.
func silentFor(ago time.Duration) func(*State) {
	return func(s *State) {
		s.Members[0].Probe = ProbeResult{}
		s.Members[0].Pod.Status.ContainerStatuses = runningEtcd()
		s.Cluster.Status.Members = []v1alpha2.MemberSummary{{
			Name: "demo-a", UnhealthySince: &metav1.Time{Time: noon.Add(-time.Hour)}, MissedSince: &metav1.Time{Time: noon.Add(-ago)},
		}}
	}
}

// provenFailure marks the failure that change sets as proven by a single crash, for example by a wrong checksum.
func provenFailure(change func(*State)) func(*State) {
	return allOf(change, func(s *State) { s.Members[0].Object.Status.Failure.Proven = true })
}

// whileServing makes the member answer although change reports a failure.
func whileServing(change func(*State)) func(*State) {
	return func(s *State) {
		answer := s.Members[0].Probe
		change(s)
		s.Members[0].Probe = answer
	}
}

func requestReplacement(s *State) {
	s.Members[0].Object.Annotations = map[string]string{v1alpha2.AnnotationReplace: "true"}
}

// In the expected values, Lost means "replace it now", ReplacementCondition ("x" for any text) names what must happen before a replacement,
// and RecoversItself means that the failure can be repaired without one. MayBeInfraFault means that a new member may fail in the same way.
func TestFailureDecidesAboutReplacement(t *testing.T) {
	const minute = time.Minute
	var (
		replaceForData   = model.Member{Damage: model.DataLost, Lost: true}
		waitForData      = model.Member{Damage: model.DataLost, ReplacementCondition: "x"}
		replaceForOutage = model.Member{Lost: true, MayBeInfraFault: true}
		waitForOutage    = model.Member{MayBeInfraFault: true, ReplacementCondition: "x"}
		keep             = model.Member{RecoversItself: true}
	)
	justStarted := func(s *State) {
		s.Members[0].Pod.Status.ContainerStatuses[0].State.Running.StartedAt = metav1.NewTime(noon.Add(-time.Second))
	}
	for name, tc := range map[string]struct {
		change func(*State)
		want   model.Member
	}{
		"lost memory: replace at once":    {withFailure("MemoryLost", 0, 0), replaceForData},
		"lost data: replace at once":      {withFailure("DataLost", 0, 0), replaceForData},
		"data of others: replace at once": {withFailure("ForeignData", 0, 0), replaceForData},
		"missing volume: replace at once": {withFailure("VolumeMissing", 0, 0), replaceForData},
		"deleted volume: replace": {
			func(s *State) { s.Members[0].PVC.DeletionTimestamp = &metav1.Time{Time: noon} }, model.Member{Lost: true},
		},
		"unreadable data: never replace": {
			withFailure("DataUnreadable", 60*minute, 9), model.Member{Damage: model.DataUnusable, RecoversItself: true},
		},
		"out of memory: never replace": {withFailure("OutOfMemory", 60*minute, 99), keep},
		"missing image: never replace": {withFailure("ImageUnavailable", 60*minute, 0), keep},
		// A corrupt log must crash etcd twice, or be proven. Crashes of unknown cause must happen 5 times, and last 5 minutes.
		"corrupt log, one crash: wait":       {withFailure("CorruptLog", minute, 1), waitForData},
		"corrupt log, proven: replace":       {provenFailure(withFailure("CorruptLog", 0, 1)), replaceForData},
		"corrupt log, two crashes: replace":  {withFailure("CorruptLog", 0, 2), replaceForData},
		"crashing for four minutes: wait":    {withFailure("Crashing", 4*minute, 9), waitForOutage},
		"crashing for five minutes: replace": {withFailure("Crashing", 5*minute, 5), replaceForOutage},

		// A member out of reach is replaced after 5 minutes, and only if the leader does not hear it either, or if it has no Pod.
		"node lost for four minutes: wait":            {unheardByLeader(withFailure("NodeLost", 4*minute, 0)), waitForOutage},
		"node lost for five minutes: replace":         {unheardByLeader(withFailure("NodeLost", 5*minute, 0)), replaceForOutage},
		"node lost, but the leader may hear it: wait": {withFailure("NodeLost", 60*minute, 0), waitForOutage},
		"node lost, and the Pod is gone: replace": {
			allOf(withFailure("NodeLost", 5*minute, 0), func(s *State) { s.Members[0].Pod = nil }), replaceForOutage,
		},
		"unreachable for a minute: wait":                {unheardByLeader(silentFor(minute)), waitForOutage},
		"unreachable for five minutes: replace":         {unheardByLeader(silentFor(5 * minute)), replaceForOutage},
		"unreachable only for the operator: no failure": {silentFor(60 * minute), model.Member{}},
		"unreachable, but etcd has just started: wait":  {unheardByLeader(allOf(silentFor(60*minute), justStarted)), waitForOutage},
		"silent while it opens 5 GB: no failure":        {unheardByLeader(allOf(silentFor(12*minute), opening5GB)), model.Member{}},
		"still silent after that: wait":                 {unheardByLeader(allOf(silentFor(15*minute), opening5GB)), waitForOutage},
		"still silent five minutes later: replace":      {unheardByLeader(allOf(silentFor(18*minute), opening5GB)), replaceForOutage},

		// A member that crashes because its data differs is replaced only after a later comparison finds the same data on the others.
		"inconsistent data: wait for a comparison": {withFailure("DataInconsistent", minute, 2), waitForData},
		"inconsistent data, compared too early: wait": {
			allOf(withFailure("DataInconsistent", minute, 2), withDataCheck("Agreed", 2*minute)), waitForData,
		},
		"inconsistent data, others agree since: replace": {
			allOf(withFailure("DataInconsistent", minute, 2), withDataCheck("Agreed", 0)), replaceForData,
		},
		"diverged data, although it serves: replace": {withDataCheck("Diverged", minute, "a1"), replaceForData},
		"unclear comparison: no failure":             {withDataCheck("Unclear", minute), model.Member{}},

		"a failure is over when the member answers": {whileServing(withFailure("DataLost", 0, 0)), model.Member{}},
		"a refused Pod is reported although it serves": {
			whileServing(withFailure("PodRefused", minute, 0)), model.Member{PodRefusedFor: minute, RecoversItself: true},
		},
		"an injected sidecar fails: never replace":  {whileServing(withFailure("SidecarFailing", 60*minute, 99)), keep},
		"a webhook does not answer: never replace":  {withFailure("WebhookUnavailable", 60*minute, 0), keep},
		"replacement requested, although it serves": {requestReplacement, model.Member{ReplacementRequested: true}},
		"replacement requested, and the failure is shown": {
			allOf(withFailure("DiskFull", 0, 1), requestReplacement),
			model.Member{ReplacementRequested: true, RecoversItself: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState()
			tc.change(s)
			m := BuildCluster(s, noon).Members[0]
			got := model.Member{
				Damage: m.Damage, ReplacementRequested: m.ReplacementRequested, PodRefusedFor: m.PodRefusedFor, Lost: m.Lost,
				MayBeInfraFault: m.MayBeInfraFault, RecoversItself: m.RecoversItself,
			}
			if m.ReplacementCondition != "" {
				got.ReplacementCondition = "x"
			}
			if got != tc.want {
				t.Errorf("got %+v (%s; %s), want %+v", got, m.Problem, m.ReplacementCondition, tc.want)
			}
		})
	}
}

func TestDataAgreesOnlyIfAllVotersWereCompared(t *testing.T) {
	s := healthyState()
	withDataCheck("Agreed", 0)(s)
	if !BuildCluster(s, noon).DataAgrees {
		t.Error("the only voter was compared, but the data does not count as equal")
	}
	other := etcd.Member{ID: 0xb1, Name: "demo-b", PeerURLs: []string{"http://demo-b.demo.ns.svc:2380"}}
	s.MemberList.Members = append(s.MemberList.Members, other)
	if BuildCluster(s, noon).DataAgrees {
		t.Error("the data counts as equal although one voter was not compared")
	}
}

// An upgrade to the next minor version waits for a comparison of the members' data. None was made here, so the condition Compared
// holds only if the database is so large that the comparison is skipped.
func TestLargeDatabaseIsNotComparedBeforeUpgrade(t *testing.T) {
	for size, holds := range map[int64]bool{64 << 20: false, 1 << 30: true} {
		s := healthyState()
		s.Cluster.Spec.Version = "3.7.3"
		s.Members[0].Probe.Status.DBSize = size
		if got := BuildCluster(s, noon).Versions.Compared; got.Holds != holds {
			t.Errorf("%d bytes: %+v", size, got)
		}
	}
}

func TestARecentComparisonThatMissesAVoterIsReportedAsIncomplete(t *testing.T) {
	s := healthyState()
	s.Cluster.Spec.Version = "3.7.3"
	withDataCheck("Agreed", 0)(s)
	s.MemberList.Members = append(s.MemberList.Members, etcd.Member{ID: 0xb1, Name: "demo-b"})
	got := BuildCluster(s, noon).Versions.Compared
	if got.Holds || got.Reason != upgrade.NotCompared || !strings.Contains(got.Message, "the last comparison does not cover all") {
		t.Errorf("got %+v", got)
	}
}

func opening5GB(s *State) {
	s.Cluster.Status.DBSize = new(apiresource.MustParse("5G"))
	s.Members[0].Pod.Status.ContainerStatuses[0].Started = new(false)
}

func runningEtcd() []corev1.ContainerStatus {
	return []corev1.ContainerStatus{{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
}

func TestReplaceAnnotationCanBeWithdrawn(t *testing.T) {
	for value, asked := range map[string]bool{
		"": false, "false": false, "False": false, "no": false, "cancel": false, "true": true, "now": true,
	} {
		s := healthyState()
		s.Members[0].Object.Annotations = map[string]string{v1alpha2.AnnotationReplace: value}
		if BuildCluster(s, noon).Members[0].ReplacementRequested != asked {
			t.Errorf("replace=%q: want ReplacementRequested to be %t", value, asked)
		}
	}
}
