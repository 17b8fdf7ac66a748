package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/events"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// The member's metrics show no load, so only the result of the restart reveals the client.
func TestOneRestartIsTheLastIfSlownessFollowsTheClients(t *testing.T) {
	p := newPatient(t)
	recorder := events.NewFakeRecorder(1000)
	p.operator.Cluster.Recorder = recorder
	p.afflict(p.name, slowFollower, ofClient)
	p.awaitRelief()
	for range 3 {
		p.runFor(3 * time.Minute)
		p.jump(time.Hour)
	}
	p.requireRestarts(0, 1)
	slow := p.conditionOf(v1alpha2.ConditionMembersSlow).Message
	if len(p.leftOutVoters()) > 0 || !strings.Contains(slow, "not move them") || !slices.Contains(p.status().Risks, "RemedyFailed") {
		t.Errorf("the Service leaves out %v, and the risks are %v: %s", p.leftOutVoters(), p.status().Risks, slow)
	}
	var recorded strings.Builder
	for len(recorder.Events) > 0 {
		recorded.WriteString(<-recorder.Events + "\n")
	}
	if strings.Count(recorded.String(), "Warning RemedyFailed") != 1 {
		t.Errorf("want one Event for the failure, got:\n%s", &recorded)
	}
}

func TestDefragmentationAfterAnOOMKillWaitsForMoreMemory(t *testing.T) {
	p := newPatient(t)
	p.sizes.setMemory("1Gi", "1Gi")
	p.waitFor("the members have the limit", p.isHealed)
	pods, _ := p.countRestarts()
	p.kubelet.defragNeeds = 2 << 30
	p.etcd.SetDefragmentationTime(8 * time.Second)
	for _, process := range p.kubelet.processes {
		process.SetDBSize(memberpod.QuotaOfPod(p.podOf(p.name)), 100<<20)
	}
	p.must(p.kubelet.processes[0].RaiseAlarm(etcd.AlarmNoSpace))
	p.runFor(time.Minute)
	p.startOperator()
	p.within(time.Hour, never)
	p.requireRestarts(pods, 1)
	if advice := p.conditionOf(v1alpha2.ConditionAvailable).Message; !strings.Contains(advice, "raise spec.resources.limits.memory") {
		t.Fatal(advice)
	}
	p.sizes.setMemory("1Gi", "2Gi")
	p.expectWithin(10*time.Minute, "etcd accepts writes", func() bool { return isAvailable(p.world) })
	p.requireRestarts(pods, 1)
	p.verify()
}
