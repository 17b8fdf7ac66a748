package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// The four properties know no feature. They are checked while faults and open changes last, from processes, Pods and nodes:
//
//	harm.exceeds   With the same faults, a feature never costs the quorum, and lowers the tolerance for at most toleranceBound.
//	checkRepair    A possible repair ends within a bound, whatever else waits.
//	checkPromise   A recovery loses no write that a reachable copy has.
//	checkRest      At rest, no member is created.
const (
	// repairBound is for one fault: the grace period of a lost node, the forced detach of its volume, and a learner that is given up.
	repairBound = 15 * time.Minute
	// stormBound is for many faults, which may spend the hourly budget of replacements.
	stormBound = 90 * time.Minute
	// toleranceBound leaves time for a move, which begins after five calm minutes.
	toleranceBound = 15 * time.Minute
	// outageBound is how much longer an outage may be if the twin has one too.
	outageBound = 5 * time.Minute
	// restTime is how long no member may be created.
	restTime = 24 * time.Minute
	// settleBound is how long after a repair members may still come: for a rollout, for a move, or as a spare.
	settleBound = time.Hour
)

// harm is what clients and users have suffered in one trial.
type harm struct {
	outage   time.Duration // without a quorum
	weakened time.Duration // with less tolerance for the loss of a member or a zone than before

	at       time.Time // of the last measurement
	hadZones bool      // the cluster tolerated the loss of a zone, and not by the luck of a provisioner that ignores Pods
}

func (h harm) String() string {
	return fmt.Sprintf("no quorum for %s and less tolerance for %s", h.outage, h.weakened.Round(time.Second))
}

// exceeds counts no time beyond restTime, because trials differ in length.
func (h harm) exceeds(twin harm) bool {
	costsQuorum := (h.outage > 0 && twin.outage == 0) || h.outage > twin.outage+outageBound
	return costsQuorum || min(h.weakened, restTime) > twin.weakened+toleranceBound
}

func (r *randomHistory) measureHarm() {
	h := r.harm
	if h == nil {
		return
	}
	passed := r.clock.Since(h.at)
	h.at = r.clock.Now()
	serving := r.countServing()
	if serving == 0 {
		h.outage += passed
	}
	if serving < r.wanted() || (h.hadZones && !r.toleratesZoneLoss()) {
		h.weakened += passed
	}
}

func (r *randomHistory) wanted() int {
	return int(*stored[*v1alpha2.EtcdCluster](r.world)[0].Spec.Replicas)
}

func (r *randomHistory) toleratesZoneLoss() bool {
	zones := map[string]int{}
	most := 0
	for _, p := range r.kubelet.processes {
		if node := r.nodeNamed(r.podByUID(p.pod).Spec.NodeName); node != nil && p.Ready() {
			zone := node.Labels[corev1.LabelTopologyZone]
			zones[zone]++
			most = max(most, zones[zone])
		}
	}
	return most <= quorum.Tolerance(r.countServing())
}

// isWhole reports whether etcd has the wanted number of voters, and each serves and keeps its data.
func (r *randomHistory) isWhole() bool {
	isEnding := func(p *process) bool { return r.podByUID(p.pod).UID == "" }
	if r.wanted() == 0 || r.countServing() != r.wanted() || slices.ContainsFunc(r.kubelet.processes, isEnding) {
		return false
	}
	voters := r.servingVoters()
	for name, serves := range voters {
		if !serves || !r.keepsData(name) {
			return false
		}
	}
	return len(voters) == r.wanted()
}

func (r *randomHistory) checkRepair(bound time.Duration) {
	r.t.Helper()
	hasEnded := func() bool { return r.isWhole() || r.asksForOutage() }
	r.expectWithin(bound, "a possible repair ends", func() bool { return hasEnded() || r.isRecoveringIntoOlderMinor() })
	if !hasEnded() {
		r.correctSpec()
		r.expectWithin(bound, "the recovery ends with a correct spec", hasEnded)
	}
	if r.asksForOutage() {
		r.pauseAndResume()
		r.expectWithin(bound, "the repair ends after the advised outage", r.isWhole)
	}
	r.logf("the cluster is whole")
	r.verify()
}

// isRecoveringIntoOlderMinor reports whether a recovery needs a correct spec: the last known good settings would undo the downgrade.
func (r *randomHistory) isRecoveringIntoOlderMinor() bool {
	c := stored[*v1alpha2.EtcdCluster](r.world)[0]
	if intent.ActiveRecovery(c) == nil || c.Status.Template == nil {
		return false
	}
	desired, _ := etcdversion.Parse(c.Spec.Version)
	lastGood, _ := etcdversion.Parse(c.Status.Template.Version)
	return desired.LessMinor(lastGood)
}

func (r *randomHistory) asksForOutage() bool {
	return strings.Contains(r.message(), "to accept a short outage")
}

func (r *randomHistory) pauseAndResume() {
	for _, m := range r.members() {
		if strings.Contains(r.message(), "delete pod "+m.Name) {
			r.watchdog.disabled = true // the deleted volume goes with the Pod
			r.stopPod(m.Name)
			r.watchdog.disabled = false
		}
	}
	size := *r.cluster().Spec.Replicas
	r.pause(nil)
	r.expectWithin(repairBound, "the cluster is paused", func() bool { return r.reason() == "Paused" })
	r.scale(size)
}

// checkRest requires a restTime without a new member. A member counts once it starts, and so copies the data: one that gets no Pod is how
// the operator retries refused settings.
func (r *randomHistory) checkRest() {
	r.t.Helper()
	created := func() int { return len(r.watchdog.started) }
	began := r.clock.Now()
	for {
		before := created()
		if _, isRestless := r.within(restTime, func() bool { return created() > before }); !isRestless {
			return
		}
		r.logf("a new member starts; Pods: %s", r.placesOfPods())
		if r.clock.Since(began) > settleBound {
			r.t.Fatalf("members are created at rest, %s after the repair: %s", r.clock.Since(began), r.summary())
		}
	}
}

// promise is what the recovery with a token has to keep, whatever loss the status announces.
type promise struct {
	token  string
	writes []string // acknowledged, and in a process that the operator could reach at the time of the consent
}

// consent agrees to the recovery that the status offers after loseQuorum.
func (r *randomHistory) consent() {
	loss := r.status().QuorumLoss
	if loss == nil || r.status().ClusterID != r.lostClusterID || r.awaitsPreparation(loss) {
		return
	}
	if !r.acceptLoss() || (r.promise != nil && r.promise.token == loss.Token) {
		return
	}
	r.logf("the recovery from %s is accepted; its preparation is %q", loss.Data.Name, r.preparation().State)
	r.promise = &promise{token: loss.Token}
	var reachable []string
	for _, p := range r.kubelet.processes {
		if p.Exited() == nil && !slices.Contains(r.hiddenURLs, p.url) {
			reachable = append(reachable, p.Keys()...)
		}
	}
	r.promise.writes = slices.DeleteFunc(slices.Clone(r.writer.acked), func(key string) bool { return !slices.Contains(reachable, key) })
}

// awaitsPreparation lets half of the histories consent late. The wait is limited, because some sources are never prepared.
func (r *randomHistory) awaitsPreparation(loss *v1alpha2.QuorumLossStatus) bool {
	return r.seed%2 == 0 && !isPrepared(r.world) && r.clock.Since(loss.Since.Time) < 2*time.Minute
}

func (r *randomHistory) checkPromise() {
	last := r.status().Recovery
	if r.promise == nil || last == nil || last.Request.Token != r.promise.token || r.countServing() == 0 {
		return
	}
	if lost := r.countMissing(r.promise.writes); lost > 0 {
		r.t.Fatalf("a recovery loses %d of %d writes that a reachable copy has: it took %+v", lost, len(r.promise.writes), last.Data)
	}
	r.promise = nil
}

func (r *randomHistory) placesOfPods() (places []string) {
	for _, pod := range r.livePods() {
		places = append(places, pod.Name+"@"+pod.Spec.NodeName)
	}
	return places
}
