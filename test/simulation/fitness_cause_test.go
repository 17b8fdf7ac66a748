package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

func littleCPU(s *clusterSpec) {
	s.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: apiresource.MustParse("100m")}
}

func TestBusyClientIsReportedAndRestartsNoMember(t *testing.T) {
	for name, tc := range map[string]struct {
		with  []func(*clusterSpec)
		leads bool
		want  string
	}{
		"at the limit":    {[]func(*clusterSpec){littleCPU}, false, "CPULimit"},
		"without a limit": {nil, false, "Overloaded"},
		"at the leader":   {nil, true, "Overloaded"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t, tc.with...)
			p.afflict(p.name, ailment{Ailment: busyClient.Ailment, hitsLeader: tc.leads}, ofClient)
			leader, processes := p.leader(), slices.Clone(p.kubelet.processes)
			risks := func() string { return p.conditionOf(v1alpha2.ConditionAtRisk).Message }
			p.expectOnlyAReportOfCPU()
			if p.within(10*time.Minute, never); !strings.Contains(risks(), tc.want) || strings.Contains(risks(), "Slow") {
				t.Error(risks())
			}
			if p.leader() != leader || !slices.Equal(processes, p.kubelet.processes) {
				t.Errorf("leadership has moved, or a member has restarted: %s", p.summary())
			}
			p.cure(false)
			p.expectWithin(5*time.Minute, "the warnings end", func() bool {
				return p.conditionOf(v1alpha2.ConditionMembersSlow) == nil && !strings.Contains(risks(), tc.want)
			})
		})
	}
}

func TestReportFollowsABusyClientWhoseProcessEnds(t *testing.T) {
	p := newPatient(t)
	p.afflict(p.name, busyClient, ofClient)
	p.expectOnlyAReportOfCPU()
	p.kubelet.client.to.Stop()
	p.expectMeasured("only another member is reported", func() bool {
		slow := slices.DeleteFunc(p.cluster().Status.Members, func(m v1alpha2.MemberSummary) bool { return m.Slow == "" })
		return len(slow) == 1 && slow[0].Name != p.name
	})
}

func TestSlowDiskIsFoundAtTheCPULimit(t *testing.T) {
	p := newPatient(t, littleCPU)
	p.afflict(p.name, ailment{SyncTime: slowFollower.SyncTime, BusyCores: 0.1}, ofNode)
	p.expectMeasured("the member leaves the Service", p.isLeftOut)
}

// A storage system slows down one volume first, and then the others.
func TestFastestOfSlowMembersReturnsToTheService(t *testing.T) {
	p := newPatient(t)
	p.afflict(p.name, slowFollower, ofNode)
	p.awaitRelief()
	for _, other := range slices.DeleteFunc(p.stayingVoters(), func(m string) bool { return m == p.name }) {
		p.kubelet.setAilment(p.podOf(other), etcdfake.Ailment{SyncTime: 900 * time.Millisecond})
	}
	if p.runFor(5 * time.Minute); len(p.leftOutVoters()) > 0 {
		t.Error(p.conditionOf(v1alpha2.ConditionMembersSlow).Message)
	}
}
