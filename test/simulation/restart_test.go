package simulation

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// eachOptionalRestart runs a test for both causes. begin starts the cause, which takes that many restarts.
func eachOptionalRestart(t *testing.T, test func(p *patient, begin func(), restarts int), with ...func(*clusterSpec)) {
	t.Run("a slow disk", func(t *testing.T) {
		p := newPatientOn(t, localDisks, with...)
		test(p, func() {
			p.afflict(p.name, slowFollower, ofNode)
			p.expectMeasured("the member leaves the Service", p.isLeftOut)
		}, 1)
	})
	t.Run("a defragmentation", func(t *testing.T) {
		p := newPatientOn(t, localDisks, with...)
		test(p, func() { defragment(p.world) }, 3)
	})
}

func (p *patient) awaitRestarts(containers int) {
	p.t.Helper()
	p.expectWithin(30*time.Minute, "the restarts are over", func() bool {
		isOpen := len(stored[*v1alpha2.EtcdDefrag](p.world)) > 0 && !isDefragmented(p.world)
		return p.restarts() >= containers && p.isHealed() && !isOpen
	})
	p.runFor(10 * time.Second)
	p.requireRestarts(0, containers)
	p.verify()
}

func (p *patient) refusePods() {
	p.validate = func(o client.Object) error {
		if _, is := o.(*corev1.Pod); is {
			return apierrors.NewForbidden(corev1.Resource("pods"), o.GetName(), errors.New("denied by a policy"))
		}
		return nil
	}
}

func TestOptionalRestartKeepsThePlaceOfThePodAndHoldsDrainsBack(t *testing.T) {
	eachOptionalRestart(t, func(p *patient, begin func(), restarts int) {
		p.kubelet.rivals = map[string]bool{p.node: true}
		p.eachTurn = func() {
			pod := p.podOf(p.name)
			deadline, _ := memberpod.ContainerRestartRequest(pod)
			isAboutToStop := !deadline.IsZero() && memberpod.EtcdStatus(pod).RestartCount == 0 && isReadyPod(pod)
			if isAboutToStop && stored[*policyv1.PodDisruptionBudget](p.world)[0].Spec.MinAvailable.IntValue() < 3 {
				p.t.Fatal("a drain could evict a second member")
			}
		}
		begin()
		p.awaitRestarts(restarts)
	})
}

func TestOptionalRestartWaitsForTheLimitOfTheFleet(t *testing.T) {
	eachOptionalRestart(t, func(p *patient, begin func(), restarts int) {
		p.fleetBusy = true
		begin()
		p.runFor(time.Minute)
		p.requireRestarts(0, 0)
		budget := stored[*policyv1.PodDisruptionBudget](p.world)[0].Spec.MinAvailable.IntValue()
		if !p.ready() || !strings.Contains(p.message(), "limits.rollouts") || budget != 2 {
			p.t.Errorf("the budget needs %d Pods: %s", budget, p.summary())
		}
		p.fleetBusy = false
		p.awaitRestarts(restarts)
	})
}

func TestNoOptionalRestartWithOnDelete(t *testing.T) {
	eachOptionalRestart(t, func(p *patient, begin func(), _ int) {
		begin()
		p.awaitRestarts(0)
	}, func(s *clusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
}

func TestNoOptionalRestartInAPodOfAnEarlierRelease(t *testing.T) {
	eachOptionalRestart(t, func(p *patient, begin func(), _ int) {
		for _, name := range p.first {
			pod := p.podOf(name)
			etcd := &pod.Spec.Containers[0]
			etcd.Args = slices.DeleteFunc(etcd.Args, func(arg string) bool { return strings.HasPrefix(arg, "--restart-request") })
			p.must(p.store.Update(p.t.Context(), pod))
		}
		begin()
		p.waitFor("the status says why", func() bool { return strings.Contains(p.message(), "earlier release") })
		p.awaitRestarts(0)
	})
}

func TestPolicyAgainstPodsBlocksNoDefragmentation(t *testing.T) {
	p := newPatient(t)
	p.refusePods()
	defragment(p.world)
	p.expectWithin(10*time.Minute, "the members are defragmented", func() bool { return isDefragmented(p.world) })
}

func TestRepeatedRestartsAreNoCrashesAndAvoidTheBackOff(t *testing.T) {
	p := newPatient(t)
	p.eachTurn = func() {
		pod := p.podOf(p.name)
		if end := timedExit(pod); end != nil && backOff(memberpod.EtcdStatus(pod).RestartCount, end) > time.Second {
			t.Fatalf("the kubelet holds back %s", p.name)
		}
		for _, m := range stored[*v1alpha2.EtcdMember](p.world) {
			if m.Status.Failure != nil {
				t.Fatalf("%s counts as failed: %+v", m.Name, m.Status.Failure)
			}
		}
	}
	for round := 1; round <= 5; round++ {
		defragment(p.world)
		p.awaitRestarts(3 * round)
		p.must(p.store.Delete(t.Context(), stored[*v1alpha2.EtcdDefrag](p.world)[0]))
	}
	if risks := p.status().Risks; slices.Contains(risks, "Restarts") {
		t.Errorf("got the risks %v", risks)
	}
}

func TestStuckMemberThatRecoversBeforeItsRestartKeepsItsPod(t *testing.T) {
	p := newPatient(t)
	p.refusePods()
	p.afflict(p.name, cutFromPeers, ofProcess)
	p.runFor(45 * time.Second)
	p.requireRestarts(1, 0)
	p.cure(false)
	p.expectWithin(5*time.Minute, "the cluster is ready", p.isHealed)
	p.validate = nil
	p.runFor(time.Minute)
	p.requireRemedies(0, 0)
}
