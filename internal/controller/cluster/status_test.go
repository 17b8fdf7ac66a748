package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func voter(name string) model.Member {
	return model.Member{
		Name: name, ID: 1, Role: model.Voter, Health: model.Serves, Ready: true,
		Admitted: true, Recorded: true, RecordedVoter: true,
	}
}

// healthyCluster returns a cluster of three healthy voters whose spec asks for want members. Listed means that the operator could read
// the member list from a quorum.
func healthyCluster(want int) model.Cluster {
	return model.Cluster{
		Want: want, ClusterID: 0xc1, HasMemberList: true, OrdinalsRecorded: true, ProgressDeadline: 10 * time.Minute,
		Members: []model.Member{voter("a"), voter("b"), voter("c")},
	}
}

func with(c model.Cluster, change func(*model.Cluster)) model.Cluster {
	change(&c)
	return c
}

// statusOf returns the status of c, as the reconciler builds it.
func statusOf(c model.Cluster) v1alpha2.EtcdClusterStatus {
	s := &observe.State{Cluster: &v1alpha2.EtcdCluster{Name: "demo", Generation: 2}}
	return buildStatus(s, c, plan.Next(c), noon)
}

// kstatus is the library with which tools such as Flux decide whether an object is current (done), in progress or failed.
func TestConditionsAreReadCorrectlyByKstatus(t *testing.T) {
	for name, tc := range map[string]struct {
		observed  model.Cluster
		want      status.Status
		ready     metav1.ConditionStatus
		available metav1.ConditionStatus
	}{
		"a ready cluster is current": {healthyCluster(3), status.CurrentStatus, metav1.ConditionTrue, metav1.ConditionTrue},
		"a growing cluster is in progress and available": {
			healthyCluster(5), status.InProgressStatus, metav1.ConditionFalse, metav1.ConditionTrue,
		},
		"a paused cluster is current but not available": {
			with(healthyCluster(0), func(c *model.Cluster) {
				c.HasMemberList = false
				for i := range c.Members {
					c.Members[i] = model.Member{Name: "x", Role: model.Voter, ShouldPause: true, Presence: model.PodStopped}
				}
			}),
			status.CurrentStatus, metav1.ConditionTrue, metav1.ConditionFalse,
		},
		"a forming cluster is in progress": {
			model.Cluster{Want: 3, InitialMembers: []string{"a"},
				Members: []model.Member{{Name: "a", InitialMember: true}}},
			status.InProgressStatus, metav1.ConditionFalse, metav1.ConditionFalse,
		},
		"a cluster without quorum is in progress, because it may recover by itself": {
			with(healthyCluster(3), func(c *model.Cluster) {
				c.HasMemberList = false
				for i := range c.Members {
					c.Members[i].Health, c.Members[i].Ready = []model.Health{model.Responds, model.Silent, model.Silent}[i], false
				}
			}),
			status.InProgressStatus, metav1.ConditionFalse, metav1.ConditionFalse,
		},
		// An alarm is NOSPACE unless Corrupt is set. It stays, because a database of 1 byte exceeds the quota, which is 0 here.
		"a cluster without space is current but not available, because it rejects writes": {
			with(healthyCluster(3), func(c *model.Cluster) {
				c.Alarms, c.Members[1].DBSize = []model.Alarm{{ID: 1}}, 1
			}),
			status.CurrentStatus, metav1.ConditionTrue, metav1.ConditionFalse,
		},
		"a cluster whose Service name is taken has failed, because a user must resolve that": {
			with(healthyCluster(3), func(c *model.Cluster) { c.NameConflicts = []string{"Service demo"} }),
			status.FailedStatus, metav1.ConditionFalse, metav1.ConditionTrue,
		},
		"a cluster with a member that is not ready is in progress and available": {
			with(healthyCluster(3), func(c *model.Cluster) { c.Members[2].Health, c.Members[2].Ready = model.Responds, false }),
			status.InProgressStatus, metav1.ConditionFalse, metav1.ConditionTrue,
		},
	} {
		t.Run(name, func(t *testing.T) {
			st := statusOf(tc.observed)
			object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&v1alpha2.EtcdCluster{
				Name: "demo", Generation: 2, Status: st,
			})
			if err != nil {
				t.Fatal(err)
			}
			res, err := status.Compute(&unstructured.Unstructured{Object: object})
			if err != nil {
				t.Fatal(err)
			}
			if res.Status != tc.want {
				t.Errorf("kstatus is %s (%s), want %s", res.Status, res.Message, tc.want)
			}
			if got := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionReady).Status; got != tc.ready {
				t.Errorf("Ready is %s, want %s", got, tc.ready)
			}
			if got := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionAvailable); got.Status != tc.available {
				t.Errorf("Available is %s (%s), want %s", got.Status, got.Reason, tc.available)
			}
		})
	}
}

// The planner cannot import the API, so it spells the types itself.
func TestThePlannerNamesItsConditionsAsTheAPIDoes(t *testing.T) {
	want := []string{
		v1alpha2.ConditionRollingOut, v1alpha2.ConditionUpgradeReady, v1alpha2.ConditionProgressing, v1alpha2.ConditionAvailable,
		v1alpha2.ConditionDegraded, v1alpha2.ConditionQuotaNearVolumeSize, v1alpha2.ConditionMembersSlow,
		v1alpha2.ConditionCustomizationIgnored, v1alpha2.ConditionVolumeGrowthBlocked, v1alpha2.ConditionSmallVolume,
		v1alpha2.ConditionEvenSize, v1alpha2.ConditionSpareReady, v1alpha2.ConditionComparisonRequested, v1alpha2.ConditionRecovering,
	}
	var got []string
	for _, c := range plan.Conditions(healthyCluster(3), model.Decision{}) {
		got = append(got, c.Type)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAnEvenNumberOfMembersSetsACondition(t *testing.T) {
	for replicas, warned := range map[int]bool{0: false, 1: false, 2: true, 3: false, 4: true} {
		st := statusOf(healthyCluster(replicas))
		if got := meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionEvenSize); got != warned {
			t.Errorf("%d members: EvenSize is %v", replicas, got)
		}
	}
}

func TestAMissedProgressDeadlineIsReportedAndDoesNotStallTheCluster(t *testing.T) {
	overdue := with(healthyCluster(3), func(c *model.Cluster) {
		c.Members[2].Health = model.Responds
		c.SinceLastStep = c.ProgressDeadline
	})
	st := statusOf(overdue)
	progressing := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionProgressing)
	if progressing.Status != metav1.ConditionFalse || progressing.Reason != v1alpha2.ReasonDeadlineExceeded {
		t.Errorf("Progressing is %s/%s", progressing.Status, progressing.Reason)
	}
	if meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionStalled) {
		t.Error("a missed deadline sets Stalled, although the operator still retries")
	}
}

// A nudge is a write without effect that helps a learner start. It may be repeated for ever, so it must not reset the progress deadline.
func TestANudgeDoesNotCountAsProgress(t *testing.T) {
	for step, want := range map[model.Step]bool{model.Nudge{}: false, model.Nothing{}: false, model.Promote{}: true} {
		s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
		if st := buildStatus(s, model.Cluster{}, model.Decision{Step: step}, noon); st.LastProgressTime != nil != want {
			t.Errorf("%T: progress at %s", step, st.LastProgressTime)
		}
	}
}

func TestStatusKeepsTheIdentityAndVersionOfTheClusterWhileNothingIsObserved(t *testing.T) {
	s := &observe.State{Cluster: &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{
		ClusterID: "c1", ClusterToken: "t", InitialMembers: []string{"a"}, LastOrdinal: 7, ClusterVersion: "3.6",
	}}}
	st := buildStatus(s, model.Cluster{}, plan.Next(model.Cluster{}), noon)
	if st.ClusterID != "c1" || st.ClusterToken != "t" || len(st.InitialMembers) != 1 || st.LastOrdinal != 7 || st.ClusterVersion != "3.6" {
		t.Errorf("lost a recorded fact: %+v", st)
	}
	st = buildStatus(s, model.Cluster{Versions: model.Versions{Cluster: "3.7.0"}}, plan.Next(model.Cluster{}), noon)
	if st.ClusterVersion != "3.7" {
		t.Errorf("the members agreed on 3.7, but status has %q", st.ClusterVersion)
	}
}

// A template is the settings of the members. status.template is the one that all members run with, so here a retry has succeeded.
func TestAFailedRolloutIsClearedWhenAllMembersRunWithItsSettings(t *testing.T) {
	c := etcdCluster(unchanged)
	template := intent.Template(c)
	c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: intent.TemplateHash(template)}}
	st := c.Status.DeepCopy()
	if clearOutdatedFailure(c, st); st.Rollout == nil {
		t.Fatal("the failure is cleared while the spec still asks for the same template")
	}
	st.Template = &template
	if clearOutdatedFailure(c, st); st.Rollout != nil {
		t.Error("the failure is kept although all members run the template")
	}
}

func TestAMemberThatDeniesAccessDoesNotCountAsUnhealthy(t *testing.T) {
	hour := metav1.NewTime(noon.Add(-time.Hour))
	silent := voter("a")
	silent.Health = model.Silent
	if got := unhealthySince(silent, &hour, noon); got == nil || !got.Equal(&hour) {
		t.Errorf("the voter has been unhealthy since %v", got)
	}
	silent.Access = model.AuthRejected
	if got := unhealthySince(silent, &hour, noon); got != nil {
		t.Errorf("a member that denies access has been unhealthy since %v", got)
	}
}

// TestTimesInTheFutureAreSetToNow covers times that a wrong clock has written. Timeouts that start at them would last
// too long.
func TestTimesInTheFutureAreSetToNow(t *testing.T) {
	ahead := metav1.NewTime(noon.Add(8 * time.Hour))
	st := v1alpha2.EtcdClusterStatus{
		LastProgressTime: ahead.DeepCopy(), CorruptSince: ahead.DeepCopy(), Replacements: []v1alpha2.ReplacementRecord{{Time: ahead}},
		Members: []v1alpha2.MemberSummary{{UnhealthySince: ahead.DeepCopy(), MissedSince: ahead.DeepCopy()}},
	}
	correctFutureTimes(&st, metav1.NewTime(noon))
	for _, at := range []*metav1.Time{
		st.LastProgressTime, st.CorruptSince, &st.Replacements[0].Time, st.Members[0].UnhealthySince, st.Members[0].MissedSince,
	} {
		if !at.Time.Equal(noon) {
			t.Errorf("%s is ahead of %s", at, noon)
		}
	}
}

// MissedSince in the status is the time since which a member has been silent. In all cases it was set an hour ago, and nil clears it.
func TestMissedSinceIsKeptOnlyWhileAMemberAnswersNeitherOperatorNorLeader(t *testing.T) {
	hour := metav1.NewTime(noon.Add(-time.Hour))
	silent := voter("a")
	silent.Health = model.Silent
	answering := silent
	answering.Health = model.Responds
	for name, tc := range map[string]struct {
		m    observe.Member
		p    model.Member
		want *metav1.Time
	}{
		"silent, the leader cannot be queried": {observe.Member{}, silent, &hour},
		"silent, also to the leader":           {observe.Member{UnheardByLeader: true}, silent, &hour},
		"silent, but the leader hears it":      {observe.Member{HeardByLeader: true}, silent, nil},
		"unhealthy, but answers the operator":  {observe.Member{}, answering, nil},
	} {
		if got := unheardSince(&tc.m, tc.p, &hour, noon); !got.Equal(tc.want) {
			t.Errorf("%s: missed since %v, want %v", name, got, tc.want)
		}
	}
}

func TestDeniedAccessIsNotReportedAsALostQuorum(t *testing.T) {
	observed := with(healthyCluster(3), func(c *model.Cluster) {
		c.HasMemberList = false
		for i := range c.Members {
			c.Members[i].Health, c.Members[i].Access = model.Silent, model.AuthRejected
		}
	})
	got := meta.FindStatusCondition(statusOf(observed).Conditions, v1alpha2.ConditionAvailable)
	if got.Status != metav1.ConditionFalse || got.Reason != v1alpha2.ReasonAuthRequired {
		t.Errorf("Available is %s %s: %s", got.Status, got.Reason, got.Message)
	}
}

// A new size is shown only if it differs from the previous one by at least 1 MiB and by at least a tenth.
func TestSizesInStatusChangeOnlyWhenTheyDifferNoticeably(t *testing.T) {
	for name, tc := range map[string]struct{ before, now, want int64 }{
		"a freed page of an empty database is ignored":                 {20480, 16384, 20480},
		"growth by a MiB is shown":                                     {20480, 20480 + 1<<20, 20480 + 1<<20},
		"a large database that shrinks by over a tenth is shown":       {1 << 30, 900 << 20, 900 << 20},
		"a change of less than a tenth of a large database is ignored": {1 << 30, 1000 << 20, 1 << 30},
	} {
		t.Run(name, func(t *testing.T) {
			before, now := quantity(tc.before), quantity(tc.now)
			if got := keepSimilarSize(now, before); got.Value() != tc.want {
				t.Errorf("got %d bytes after %d and then %d, want %d", got.Value(), tc.before, tc.now, tc.want)
			}
		})
	}
}

func quantity(bytes int64) *apiresource.Quantity {
	return apiresource.NewQuantity(bytes, apiresource.BinarySI)
}

// Scripts connect as soon as all members are ready, so the status counts one member fewer until the Service exists.
func TestReadyMembersStaysBelowReplicasUntilTheClientServiceExists(t *testing.T) {
	c := healthyCluster(3)
	for exists, want := range map[bool]int32{true: 3, false: 2} {
		c.Objects = []model.Object{{Kind: model.ClientService, Exists: exists}}
		if got := statusOf(c).ReadyMembers; got != want {
			t.Errorf("the client Service exists: %t; %d members are ready, want %d", exists, got, want)
		}
	}
}
