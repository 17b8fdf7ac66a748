package simulation

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Two properties of the operator's optional steps. An event of the history excuses both, because it changes the circumstances:
//
//	checkVoters    Once an optional step has settled, as many voters serve as before it.
//	noteStep       No remedy repeats without an effect.
type optionalSteps struct {
	events  int            // how many the history had at the last step
	serving int            // voters before that step; 0 once they are back
	at      time.Time      // of that step
	turns   int            // since then
	taken   map[string]int // steps since the last event, by rule and name
}

var remedyRules = []string{"relieve-leader", "relieve-follower", "defragment", "compact-early", "compact-for-hash", "lead-for-hash"}

// noteStep allows each step of a remedy once for each member.
func (r *randomHistory) noteStep(rule, step string) {
	isRemedy := slices.Contains(remedyRules, rule)
	if !isRemedy && rule != "defragment-on-request" && rule != "restart-container" {
		return
	}
	o := &r.optional
	if o.events != len(r.log) {
		*o = optionalSteps{events: len(r.log), taken: map[string]int{}}
	}
	o.serving, o.at, o.turns = max(o.serving, r.countServing()), r.clock.Now(), 0
	o.taken[rule+step]++
	const lostCalls = 2
	if n := o.taken[rule+step]; isRemedy && n > len(r.members())+lostCalls {
		r.t.Fatalf("a remedy repeats without an effect: %s, %d times: %s", step, n, r.summary())
	}
}

func (r *randomHistory) checkVoters() {
	const settling = 30 // turns until the step has stopped its member
	o := &r.optional
	if o.turns++; o.serving == 0 || o.turns < settling {
		return
	}
	switch {
	case o.events != len(r.log), r.countServing() >= min(o.serving, r.wanted()):
		o.serving = 0
	case r.clock.Since(o.at) > repairBound:
		r.t.Fatalf("%d voters served before an optional step, and %d do now: %s", o.serving, r.countServing(), r.summary())
	}
}

// defragmentAmongRivals requests a defragmentation that restarts members, while a Pod waits for the place of each.
func (r *randomHistory) defragmentAmongRivals(m *v1alpha2.EtcdMember) {
	if r.database > 0 || !r.isWhole() || r.reason() != "AsDesired" {
		return
	}
	r.requestDefrag(m)
	r.logf("Pods wait for the places of all members")
	r.kubelet.rivals = map[string]bool{}
	for _, p := range r.kubelet.processes {
		p.SetDBSize(300<<20, 70<<20)
	}
	for _, node := range stored[*corev1.Node](r.world) {
		r.kubelet.rivals[node.Name] = true
	}
	r.within(repairBound, func() bool { return r.optional.serving > 0 })
	r.runFor(30 * time.Second)
	r.within(2*repairBound, func() bool { return r.optional.serving == 0 })
	r.kubelet.rivals = nil
}

// fillBeyondMemory raises NOSPACE in a cluster whose members lack the memory for a defragmentation.
func (r *randomHistory) fillBeyondMemory(m *v1alpha2.EtcdMember) {
	if r.database > 0 || !r.isWhole() {
		return
	}
	r.logf("a defragmentation exceeds the memory limit")
	r.kubelet.defragNeeds = 1 << 40
	r.etcd.SetDefragmentationTime(8 * time.Second)
	r.fillDatabase(m)
	r.within(10*time.Minute, never)
	r.logf("a person defragments the members")
	r.kubelet.defragNeeds = 0
	r.shrinksByHand = true
}

// shrinkByHand stands for the person who acts once the operator has given up.
func (r *randomHistory) shrinkByHand() {
	if !r.shrinksByHand {
		return
	}
	if c := r.conditionOf(v1alpha2.ConditionAvailable); c != nil && strings.Contains(c.Message, "OOM-killed during defragmentation") {
		for _, p := range r.kubelet.processes {
			p.SetDBSize(1<<20, 1<<20)
		}
	}
}
