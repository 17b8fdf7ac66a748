package plugin

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func timeAgo(d time.Duration) metav1.Time { return metav1.NewTime(now.Add(-d)) }

func report(s *observe.State, kind string, status metav1.ConditionStatus, reason, message string) {
	meta.SetStatusCondition(&s.Cluster.Status.Conditions, metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message})
}

// withSlowFollower returns a cluster whose last member has a slow disk, and has left the client Service.
func withSlowFollower() *observe.State {
	s := demoState(3)
	publishStatus(s, 12*time.Second)
	s.Cluster.Status.Members[2].Slow = "SlowDisk"
	s.Cluster.Status.Members[2].Delays = &v1alpha2.MemberDelays{LogMilliseconds: 300}
	s.Members[2].Object.Spec.WithoutClients = &v1alpha2.WithoutClients{Reason: "SlowDisk", Since: timeAgo(time.Minute)}
	for _, m := range s.Members {
		m.Pod.Labels = resource.Pod(m.Object, resource.PodIntent{}).Labels
	}
	s.Objects[model.ClientService] = s.Desired(model.ClientService, model.Cluster{})
	report(s, v1alpha2.ConditionMembersSlow, metav1.ConditionTrue, "SlowDisk",
		"demo-m4dzf has a slow disk; the client Service excludes demo-m4dzf")
	return s
}

// becomeUnready makes the Pod of m unready for the last ten seconds. Its process has been running for upFor.
func becomeUnready(m *observe.Member, upFor time.Duration) {
	m.Pod.Status.ContainerStatuses[0].State.Running.StartedAt = timeAgo(upFor)
	m.Pod.Status.Conditions[0].Status, m.Pod.Status.Conditions[0].LastTransitionTime = corev1.ConditionFalse, timeAgo(10*time.Second)
}

// withStuckFollower returns a cluster whose last member has had no leader for an hour. The mode Manual keeps it from being healed.
func withStuckFollower() *observe.State {
	s := demoState(3)
	s.Cluster.Spec.MemberReplacement.Mode = v1alpha2.ReplacementManual
	loseLeader(s.Members[2])
	becomeUnready(s.Members[2], 2*time.Hour)
	publishStatus(s, 12*time.Second)
	summary := &s.Cluster.Status.Members[2]
	summary.NotServing = &v1alpha2.NotServing{Since: timeAgo(time.Hour), Cause: "NoLeader"}
	summary.Reason, summary.Message = v1alpha2.FailureNotServing, "NotServing: "+fitness.NoLeader.Explain()
	seen := observe.BuildCluster(s, now)
	seen.Members[2].Verdict, seen.Members[2].StuckFor = fitness.Verdict{Stuck: fitness.NoLeader, StuckNow: true}, time.Hour
	d := plan.Next(plan.Assess(plan.Facts(seen)))
	report(s, v1alpha2.ConditionReady, metav1.ConditionFalse, d.Reason, d.Message)
	report(s, v1alpha2.ConditionStalled, metav1.ConditionTrue, d.Reason, d.Message)
	return s
}

func TestSlowAndStuckMembersDegradeTheClusterAndAreNamed(t *testing.T) {
	for name, state := range map[string]func() *observe.State{"slow": withSlowFollower, "not-serving": withStuckFollower} {
		t.Run(name, func(t *testing.T) {
			live, recorded := testEnv{state: state()}, testEnv{state: state(), forbidden: []string{"PodList"}}
			for file, run := range map[string]func() (string, error){
				"status-" + name:               func() (string, error) { return live.run(t, "status", "demo") },
				"status-" + name + "-recorded": func() (string, error) { return recorded.run(t, "status", "demo") },
				"list-" + name:                 func() (string, error) { return live.run(t, "status") },
			} {
				out, err := run()
				if code, _ := cli.CodeOf(err); code != cli.ExitDegraded {
					t.Errorf("%s: the exit code is %d", file, code)
				}
				golden(t, file, out)
			}
			out, _ := live.run(t, "explain", "demo")
			contains(t, out, "made the same decision")
			golden(t, "explain-"+name, out)
		})
	}
}

func TestAStepThatFollowsFromMeasurementsIsNotCalledUnexpected(t *testing.T) {
	s := withSlowFollower()
	report(s, v1alpha2.ConditionReady, metav1.ConditionFalse, "FreeingClients", "restarting demo-m4dzf")
	if out, _ := (testEnv{state: s}).run(t, "status", "demo"); strings.Contains(out, "Expected") {
		t.Error(out)
	}
	out, _ := testEnv{state: s}.run(t, "explain", "demo")
	contains(t, out, "is based on the operator's measurements")
}

func TestAPausedClusterIsNotSlow(t *testing.T) {
	s := observations["paused"]().State
	s.Members = nil // they have no Pods, which the fake Kubernetes would need
	s.Cluster.Status.Members[2].Slow = "SlowDisk"
	report(s, v1alpha2.ConditionMembersSlow, metav1.ConditionTrue, "SlowDisk", "demo-m4dzf has a slow disk")
	if out, _ := (testEnv{state: s, forbidden: []string{"PodList"}}).run(t, "status", "demo"); strings.Contains(out, "slow disk") {
		t.Error(out)
	}
}

func TestAFailingMemberIsDescribedTrulyBeforeTheOperatorHasAVerdict(t *testing.T) {
	hang := func(m *observe.Member) { stopAnswering(m, false) }
	for claim, c := range map[string]struct {
		fail  func(*observe.Member)
		upFor time.Duration
		want  string
	}{
		"it hangs":                {hang, time.Hour, "not serving"},
		"it is cut off":           {loseLeader, time.Hour, "not serving\n\ndemo-m4dzf: it has no leader"},
		"it does not answer yet":  {hang, 10 * time.Second, "starting"},
		"it has no leader yet":    {loseLeader, 10 * time.Second, "starting"},
		"its login gets no reply": {func(m *observe.Member) { hang(m); m.Probe.Err = etcd.ErrLoginUnanswered }, time.Hour, "not serving"},
	} {
		t.Run(claim, func(t *testing.T) {
			s := demoState(3)
			publishStatus(s, 0)
			c.fail(s.Members[2])
			becomeUnready(s.Members[2], c.upFor)
			out, _ := testEnv{state: s}.run(t, "status", "demo")
			contains(t, out, "  "+c.want)
		})
	}
}
