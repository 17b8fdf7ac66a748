package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// trialsPerHistory is how many faults are measured, one after the other. The last one is an ailment.
const trialsPerHistory = 3

// compareTrials runs the trials. If they have done harm, a twin gets the same faults, with only those features that have a price.
func (r *randomHistory) compareTrials() {
	harms := r.runTrials()
	plain := r.set.Only(func(f features.Feature) bool { return f.IsOrigin || f.Price != "" })
	if !slices.ContainsFunc(harms, func(h harm) bool { return h.exceeds(harm{}) }) {
		return
	}
	for i, twin := range newRandomHistory(r.t, r.seed, plain).runTrials() {
		if harms[i].exceeds(twin) {
			r.t.Errorf("a feature makes the cluster worse: trial %d: %v has %v, and %v has %v", i+1, r.set, harms[i], plain, twin)
		}
	}
}

func (r *randomHistory) runTrials() (harms []harm) {
	r.begin(features.New, 3, nil) // storms cover the origins, which take long
	for i := range trialsPerHistory {
		if i > 0 {
			r.endTrial()
		}
		if r.set.Has(features.Spare) {
			r.within(repairBound, r.hasSpareCondition)
		}
		r.logf("trial %d, with the Pods %s", i+1, r.placesOfPods())
		harms = append(harms, r.runTrial(i == trialsPerHistory-1))
	}
	return harms
}

// runTrial opens up to two changes, and lets one fault hit the whole cluster. No person ends either of them.
func (r *randomHistory) runTrial(isAilment bool) harm {
	r.harm = &harm{at: r.clock.Now(), hadZones: r.storage.kind != zonalImmediate && r.toleratesZoneLoss()}
	for range r.script.IntN(3) {
		oneOf(r.script, r.openChanges()...)(nil)
	}
	r.runTurns(60)
	r.checkRepair(repairBound)
	fault := oneOf(r.script, r.deletePodOf, r.deleteVolumeAndPod, r.deleteVolumeAndPod, r.loseNode, r.rebootBriefly, r.rebootBriefly,
		r.exhaustMemory, r.exhaustMemory, r.loseQuorum)
	if isAilment {
		fault = r.ailUntilHealed()
	}
	fault(r.voterNear(oneOf(r.script, "zone-a", "zone-b", "zone-c", "zone-c")))
	r.runTurns(10)
	if r.set.Has(features.ByHand) {
		r.runTurns(60)
		r.allowRepairs()
	}
	r.checkRepair(repairBound)
	r.cure(true) // a spare or a move would try the node of a stuck member again
	r.checkRest()
	r.logf("at rest: %s; replacements: %v", r.message(), r.status().Replacements)
	return *r.harm
}

// endTrial also lets the limits on replacements and moves run out.
func (r *randomHistory) endTrial() {
	r.harm = nil
	r.closeChanges()
	r.withdraw(nil)
	if r.storage.kind == localDisks && len(r.claims()) >= len(r.nodes()) {
		r.addRoom()
	}
	r.jump(time.Hour)
	r.awaitSpec()
	if all := r.status().Replacements; len(all) > 0 && r.clock.Since(all[len(all)-1].Time.Time) < time.Hour {
		r.jump(time.Hour) // a move has just used up its limit again
		r.awaitSpec()
	}
	r.requestSnapshot(fmt.Sprint("saved-", r.uids))
	r.waitFor("the snapshot is saved", r.hasSnapshot)
}

// voterNear returns a voter in the zone, or any voter. Names differ between twins, and zones do not.
func (r *randomHistory) voterNear(zone string) *v1alpha2.EtcdMember {
	serving := r.servingVoters()
	voters := slices.DeleteFunc(r.members(), func(m v1alpha2.EtcdMember) bool { return !serving[m.Name] })
	return &voters[max(0, slices.IndexFunc(voters, func(m v1alpha2.EtcdMember) bool { return r.zoneOf(m.Name) == zone }))]
}

// rebootBriefly takes longer than the grace period with a spare, and shorter than that without one.
func (r *randomHistory) rebootBriefly(m *v1alpha2.EtcdMember) {
	node := r.podOf(m.Name).Spec.NodeName
	if r.countNear(r.nodeNamed(node), corev1.LabelHostname, r.livePods()) > 1 {
		return // that is more than one fault
	}
	r.logf("the node of %s, %s, is off for 45 s", m.Name, node)
	r.powerOff(node)
	r.within(45*time.Second, never)
	r.powerOn(node)
}

// exhaustMemory kills m or all members at their limit. The autoscaler then asks for twice as much, or else a person does.
func (r *randomHistory) exhaustMemory(m *v1alpha2.EtcdMember) {
	limit := r.podOf(m.Name).Spec.Containers[0].Resources.Limits.Memory().Value() >> 20
	hit := oneOf(r.script, []string{m.Name}, nil)
	r.logf("%d MiB are too little for %s", limit, cmp.Or(strings.Join(hit, ""), "all members"))
	r.needMemory(fmt.Sprint(limit+1, "Mi"), hit...)
	r.runTurns(20)
	more := fmt.Sprint(2*limit, "Mi")
	if r.set.Has(features.Autoscaler) {
		r.sizes.recommend("InPlaceOrRecreate", more)
	} else {
		r.sizes.setMemory(more, more)
	}
}
