package doctor

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
)

type delays = v1alpha2.MemberDelays

// delay records the delays of the first members.
func (s *Subject) delay(all ...delays) {
	for i := range all {
		s.Cluster.Status.Members[i].Delays = &all[i]
	}
}

func evidenceOf(findings []Finding, check string) string {
	if i := slices.IndexFunc(findings, func(f Finding) bool { return f.Check == check }); i >= 0 {
		return findings[i].Evidence
	}
	return ""
}

func TestChecksOfSpeedNameTheWorstMember(t *testing.T) {
	for _, tc := range []struct {
		check  string
		delays []delays
		slowC  string // the verdict on member c
		want   string
	}{
		{"SlowDisk", []delays{{LogMilliseconds: 12}, {LogMilliseconds: 300}}, "",
			"WAL fsyncs of b took about 300ms in the last minutes; at most 10ms is recommended; also slow: a"},
		{"SlowDisk", []delays{{LogMilliseconds: 60}, {LogMilliseconds: 70}, {LogMilliseconds: 80}}, "SlowDisk",
			"WAL fsyncs of c took about 80ms in the last minutes; at most 10ms is recommended; all 3 voters are slow"},
		{"SlowDisk", []delays{{LogMilliseconds: 12}}, "SlowDisk", "WAL fsyncs of c are slow; at most 10ms is recommended; also slow: a"},
		{"SlowDisk", []delays{{DatabaseMilliseconds: 40}}, "SlowNetwork", ""},
		{"SlowDatabase", []delays{{}, {DatabaseMilliseconds: 40}}, "SlowDisk",
			"backend commits of b took about 40ms in the last minutes; at most 25ms is recommended"},
		{"SlowNetwork", []delays{{}, {NetworkMilliseconds: 1200}}, "",
			"the shortest round trips of b took about 1.2s in the last minutes; at most 50ms is recommended"},
		{"SlowNetwork", nil, "SlowNetwork", "the shortest round trips of c are slow; at most 50ms is recommended"},
		{"CPULimit", nil, "CPULimit", "c has too low a CPU limit"},
		{"Overloaded", nil, "Overloaded", "c has more requests than its CPU can handle"},
		{"LeaderChanges", []delays{{Elections: 5}, {Elections: 9}}, "",
			"b has seen 9 leader changes in about 15 minutes; fewer than 5 are normal"},
	} {
		s := healthy()
		s.delay(tc.delays...)
		s.Cluster.Status.Members[2].Slow = tc.slowC
		live := evidenceOf(Examine(s), tc.check)
		s.State, s.PlannerInput.Members = nil, nil
		if recorded := evidenceOf(ExamineRecorded(s), tc.check); live != tc.want || recorded != tc.want {
			t.Errorf("%s: got %q, and from the status %q; want %q", tc.check, live, recorded, tc.want)
		}
	}
}

func TestAPausedClusterIsNotSlow(t *testing.T) {
	s := healthy()
	s.delay(delays{LogMilliseconds: 300, Elections: 9})
	s.PlannerInput.Want = 0
	if got := slowDisk(s) + leaderChanges(s); got != "" {
		t.Error(got)
	}
}

// A member that loses packets answers a read now and then.
func TestMemberDownNamesWhyAMemberDoesNotServe(t *testing.T) {
	want := "b (NotServing: " + fitness.LosesPackets.Explain() + ")"
	for _, degraded := range []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse} {
		s := healthy()
		s.condition(v1alpha2.ConditionDegraded, degraded, "ToleranceReduced")
		s.Cluster.Status.Members[1].NotServing = &v1alpha2.NotServing{Cause: string(fitness.LosesPackets)}
		s.PlannerInput.Members[1].Stuck = fitness.LosesPackets
		live := evidenceOf(Examine(s), "MemberDown")
		s.State, s.PlannerInput.Members = nil, nil
		if recorded := evidenceOf(ExamineRecorded(s), "MemberDown"); !strings.HasSuffix(live, want) || !strings.HasSuffix(recorded, want) {
			t.Errorf("got %q, and from the status %q; want %q", live, recorded, want)
		}
	}
}
