package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/features"
)

// commonEvents happen to every cluster. Repeated entries are more likely.
func (r *randomHistory) commonEvents() []event {
	return []event{
		r.resize, r.resize, r.pause, r.changeSettings, r.changeVersion, r.changeVersion, r.requestReplacement, r.toggleReconcile,
		r.deletePodOf, r.killProcess, r.deleteVolumeAndPod, r.wipeVolumeOf, r.wipeVolumeOf, r.deletePVCUnderPod, r.deletePVCUnderPod,
		r.reinstallNodeOf, r.deleteEtcdMember, r.recreateNodeObject, r.failWrite, r.failWrite, r.restartOperator, r.addSecondOperator,
		r.hideFromOperator, r.isolate, r.healNetwork, r.rejectKind, r.advanceOneHour, r.cordonNodeOf, r.cordonNodeOf, r.uncordonNodes,
		r.fillNodes,
	}
}

// laterEvents happen to every cluster once it has come into being.
func (r *randomHistory) laterEvents() []event {
	return append(r.openChanges(),
		r.changeMemory, r.downgrade, r.enlargeVolumes, r.fillDatabase, r.requestDefrag, r.limitPVCs, r.drain, r.loseNode, r.rebootNode,
		r.ail, r.ail, r.defragmentAmongRivals, r.fillBeyondMemory)
}

func (r *randomHistory) joinEvents() []event {
	return []event{
		r.stopOutsider, r.restartOutside, r.restartOutside, r.removeOutsider, r.returnOutsiders, r.expelMembers, r.changeStage, r.changeStage,
		r.changeStage, r.changeSettings, r.requestReplacement, r.deletePodOf, r.killProcess, r.wipeVolumeOf, r.failWrite, r.restartOperator,
		r.addSecondOperator, r.hideFromOperator, r.advanceOneHour,
	}
}

func (r *randomHistory) featureEvents() (all []event) {
	of := map[features.Name][]event{
		features.Spare:      {r.cutPower, r.cutPower, r.toggleSpare},
		features.Autoscaler: {r.recommend, r.recommend, r.obstructResize},
		features.Growth:     {r.growDatabase, r.growDatabase},
		features.Turns:      {r.toggleFleet},
		features.Recovery:   {r.loseQuorum, r.restorePresent, r.restorePrevious, r.restoreSnapshot},
		features.TLS: {
			r.changeTLS, r.changeTLS, r.changeTLS, r.changeAuth, r.replaceCA, r.rotateCA, r.renewCertificate, r.deleteUserSecret,
			r.deleteOperatorSecret, r.deleteOperatorSecret, r.advanceClock,
		},
		features.Auth:         {r.changeAuth, r.changePassword},
		features.SignedTokens: {r.rotateKey},
		features.Tuning:       {r.relabel},
		features.Retention:    {r.changeRetention},
	}
	for _, name := range r.set {
		all = append(all, of[name]...)
	}
	return all
}

// runStorm lets events overlap. Then only those faults end that make a repair impossible, and at last all others.
func (r *randomHistory) runStorm() {
	r.kubelet.startDelay = oneOf(r.rng, 0, 0, 5*time.Second, 20*time.Second)
	hasBegun := r.begin(r.set.Origin(), oneOf[int32](r.rng, 1, 2, 3, 3, 3, 5), func(events []event) {
		r.runEvents(events)
		r.allowRepairs()
	})
	if !hasBegun {
		return
	}
	// Some events need a whole cluster, which is rare in a storm. So the seeds take turns to begin with each.
	if remedies := []event{r.defragmentAmongRivals, r.fillBeyondMemory}; r.seed%2 == 0 {
		r.runEvent([]event{remedies[r.seed/2%len(remedies)]})
	}
	later := r.laterEvents()
	r.runEvent([]event{later[r.seed%len(later)]})
	if r.set.Has(features.Recovery) && r.rng.IntN(3) > 0 {
		r.runEvent([]event{r.limitPVCs, r.changeSettings, r.failWrite})
		r.runEvent([]event{r.loseQuorum, r.restorePresent, r.restoreSnapshot})
	}
	if r.seed%3 == 0 {
		r.runEvent([]event{r.changeValue})
	}
	r.runEvents(slices.Concat(r.commonEvents(), r.laterEvents(), r.featureEvents(), r.featureEvents()))
	r.allowRepairs()
	r.cure(true) // a slow member prevents no repair
	r.checkRepair(stormBound)
	r.checkRest()
	r.closeChanges()
	r.awaitEqualData()
	r.awaitSpec()
	r.checkFeatures()
}

func (r *randomHistory) runEvents(events []event) {
	for range 5 + r.rng.IntN(10) {
		if intent.ActiveRecovery(r.cluster()) != nil && r.rng.IntN(5) == 0 {
			r.runEvent([]event{r.withdraw, r.deletePodOfRecovery, r.deletePodOfRecovery})
		}
		r.runEvent(events)
	}
}

// runEvent lets one of the events happen. Then it waits, at most until shortly after the next phase of a recovery has begun.
func (r *randomHistory) runEvent(events []event) {
	if members := r.members(); len(members) > 0 {
		oneOf(r.rng, events...)(new(oneOf(r.rng, members...)))
	}
	phase := func() v1alpha2.RecoveryPhase { return cmp.Or(r.status().Recovery, &v1alpha2.RecoveryStatus{}).Phase }
	for left := oneOf(r.rng, 3, 20, 100); left > 0; left-- {
		before := phase()
		r.turn()
		if phase() != before {
			r.logf("%s: %s", phase(), r.message())
			left = r.rng.IntN(20)
		}
	}
}

// allowRepairs leaves the open changes as they are.
func (r *randomHistory) allowRepairs() {
	r.endFaults()
	r.rolloutsBusy = r.rolloutsBusy || r.fleetBusy
	r.fleetBusy = false
	r.change(func(s *clusterSpec) {
		s.MemberReplacement.Mode = ""
		s.UpdateStrategy.Type = ""
	})
	r.addRoom()
}

// addRoom adds nodes to each zone. Local disks run out otherwise, because the volumes of replaced members are kept.
func (r *randomHistory) addRoom() {
	if r.storage.kind == localDisks || r.set.Has(features.Placement) {
		for _, zone := range slices.Repeat(r.zones(), 3) {
			r.addNode(fmt.Sprint("node-", r.uids), zone)
		}
	}
}

// awaitSpec waits until the cluster is as the spec says, or reports a failed rollout.
func (r *randomHistory) awaitSpec() {
	r.t.Helper()
	r.expectWithin(3*time.Hour, "the spec is fulfilled", func() bool {
		if strings.Contains(r.message(), "DatabaseBelowQuota") {
			r.database = 1 << 20 // the user deletes keys, compacts and defragments
		}
		return r.isWhole() && r.isRecovered() && r.status().Template != nil && (r.tls == nil || r.isSettled())
	})
	r.verify()
}

// checkFeatures requires that each feature has had its effect in the end.
func (r *randomHistory) checkFeatures() {
	if !r.ready() {
		return // the status reports a failed rollout
	}
	if r.tls != nil {
		r.verifyAccess()
	}
	s := r.cluster().Spec
	if s.Auth != nil && s.Auth.Enabled && s.Auth.SignedTokens != nil {
		r.awaitOneKey()
	}
	mayBeFull := r.database > 0 // a full database gets no spare
	if s.MemberReplacement.Spare && *s.Replicas >= 3 && !mayBeFull {
		for _, zone := range r.zones() { // with immediate binding, its volume may be in any zone
			r.addNode("for-spare-in-"+zone, zone)
		}
		r.expectWithin(stormBound, "the spare is ready", r.hasReadySpare)
	}
}
