package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
)

// ailment is a lasting fault under which a member runs on.
type ailment struct {
	name string
	etcdfake.Ailment
	hitsLeader bool // the member leads when the fault begins
}

var (
	slowFollower  = ailment{name: "a slow disk", SyncTime: 300 * time.Millisecond}
	slowLeader    = ailment{name: "a slow disk as the leader", Ailment: slowFollower.Ailment, hitsLeader: true}
	cutFromPeers  = ailment{name: "a cut from all peers", CutFromAll: true}
	cutOneWay     = ailment{name: "a cut in one direction", CutOneWay: true}
	cutFromLeader = ailment{name: "a cut from the leader", CutFrom: presentLeader}
	packetLoss    = ailment{name: "heavy packet loss", LosesPackets: true}
	hangingDisk   = ailment{name: "a disk that hangs", DiskHangs: true}
	busyClient    = ailment{name: "a client that uses up its CPU", BusyCores: 1.5}
	stuckAilments = []ailment{cutFromPeers, cutOneWay, cutFromLeader, packetLoss, hangingDisk}
	everyAilment  = slices.Concat([]ailment{slowLeader, slowFollower}, stuckAilments, []ailment{busyClient})
)

// presentLeader stands for the peer URL of the member that leads when the fault begins.
const presentLeader = "leader"

func (a ailment) isSlow() bool { return a.SyncTime > 0 || a.BusyCores > 0 }

// binding says to what an ailment clings.
type binding string

const (
	ofProcess binding = "process" // a restart ends it
	ofNode    binding = "node"    // each process that starts on the node has it
	ofClient  binding = "client"  // when the process ends, it moves to another member of the client Service
)

// harmfulClient gives an ailment to the member that it is connected to.
type harmfulClient struct {
	causes etcdfake.Ailment
	to     *process // nil while it has no connection
	pod    *corev1.Pod
}

func (k *kubelet) connectClient(pod *corev1.Pod) {
	a := k.client.causes
	if limit := memberpod.CPULimit(pod); limit > 0 {
		a.BusyCores = min(a.BusyCores, limit)
	}
	k.client.to, k.client.pod = k.find(pod.UID), pod
	k.setAilment(pod, a)
}

// reconnectClient moves the client once its process has ended. It keeps its connection to a member that only leaves the Service.
func (k *kubelet) reconnectClient() {
	if k.client == nil || k.client.to != nil && k.client.to.Exited() == nil {
		return
	}
	ready, _ := k.w.votersByService()
	ready = slices.DeleteFunc(ready, func(pod *corev1.Pod) bool {
		hasJustEnded := k.client.to != nil && pod.Name == k.client.pod.Name
		return hasJustEnded || !isReadyPod(pod) || k.find(pod.UID) == nil || k.ailing[peerURLOf(pod)] != etcdfake.Ailment{}
	})
	slices.SortFunc(ready, func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	if k.client.to = nil; len(ready) > 0 {
		k.connectClient(oneOf(k.w.rng, ready...))
	}
}

func peerURLOf(pod *corev1.Pod) string {
	return parseFlags(slices.Concat(pod.Spec.Containers[0].Command, pod.Spec.Containers[0].Args))["initial-advertise-peer-urls"]
}

// leader returns the name of the member that leads, according to etcd.
func (w *world) leader() string {
	for _, p := range w.kubelet.processes {
		if p.Leads() {
			return w.podByUID(p.pod).Name
		}
	}
	return ""
}

// afflict gives a running member an ailment.
func (w *world) afflict(member string, a ailment, bound binding) {
	if a.hitsLeader {
		w.makeLeader(member)
	} else if w.leader() == member && (a.isSlow() || a.CutFrom != "") {
		w.makeLeader(slices.DeleteFunc(w.stayingVoters(), func(m string) bool { return m == member })[0])
	}
	if a.CutFrom == presentLeader {
		a.CutFrom = peerURLOf(w.podOf(w.leader()))
	}
	pod := w.podOf(member)
	if bound == ofClient {
		w.kubelet.client = &harmfulClient{causes: a.Ailment}
		w.kubelet.connectClient(pod)
		return
	}
	if bound == ofNode {
		w.kubelet.ailingNodes[pod.Spec.NodeName] = a.Ailment
	}
	w.kubelet.setAilment(pod, a.Ailment)
}

func (k *kubelet) setAilment(pod *corev1.Pod, a etcdfake.Ailment) {
	if url := peerURLOf(pod); k.ailing[url] != a {
		k.ailing[url] = a
		k.w.etcd.Afflict(url, a)
	}
}

// cure ends all ailments, or all but the slow ones.
func (w *world) cure(staySlow bool) {
	ends := func(_ string, a etcdfake.Ailment) bool { return !staySlow || !ailment{Ailment: a}.isSlow() }
	for _, url := range slices.Sorted(maps.Keys(w.kubelet.ailing)) {
		if ends(url, w.kubelet.ailing[url]) {
			w.etcd.Afflict(url, etcdfake.Ailment{})
		}
	}
	maps.DeleteFunc(w.kubelet.ailing, ends)
	maps.DeleteFunc(w.kubelet.ailingNodes, ends)
	if c := w.kubelet.client; c != nil && ends("", c.causes) {
		w.kubelet.client = nil
	}
}

// routineRound is the longest time between two measurements. The fake answers at once, so no slow read prompts one.
const routineRound = 5 * time.Minute

// whileMeasured is like within, but the clock jumps only to the next routine round: a verdict takes many rounds in a row.
func (x *mixed) whileMeasured(done func() bool) bool {
	for range 4 { // a process that is new has no earlier sample, and a move that was due starts another one
		for began := x.clock.Now(); x.clock.Since(began) < 10*time.Second || x.isMeasuring(began); x.turn() {
			if done() {
				return true
			}
		}
		x.jump(routineRound)
	}
	return false
}

// isMeasuring reports whether the operator asks for passes at the pace of its rounds, for at most three minutes.
func (x *mixed) isMeasuring(began time.Time) bool {
	last := x.workers[workerKey{"cluster", demo}]
	return x.clock.Since(began) < 3*time.Minute && (last == nil || last.nextRun.Sub(x.clock.Now()) <= 5*time.Second)
}

// fallIll gives m an ailment, unless the cluster has other trouble.
func (r *randomHistory) fallIll(m *v1alpha2.EtcdMember, a ailment, bound binding) bool {
	if !r.isWhole() || r.wanted() < 3 || !r.servingVoters()[m.Name] || len(r.hiddenURLs) > 0 || len(r.stayingVoters()) < 3 {
		return false
	}
	node := r.nodeNamed(r.podOf(m.Name).Spec.NodeName)
	if node == nil || r.countNear(node, corev1.LabelHostname, r.livePods()) > 1 {
		bound = ofProcess // or else that is more than one fault
	}
	if a == busyClient {
		bound = ofClient
	}
	r.logf("%s has %s, which clings to the %s", m.Name, a.name, bound)
	r.afflict(m.Name, a, bound)
	return true
}

// ail lets the next events of a storm meet the remedy at any of its stages.
func (r *randomHistory) ail(m *v1alpha2.EtcdMember) {
	a := oneOf(r.rng, everyAilment...)
	if !r.fallIll(m, a, oneOf(r.rng, ofProcess, ofNode)) {
		return
	}
	if a.isSlow() {
		r.whileMeasured(func() bool { return r.conditionOf(v1alpha2.ConditionMembersSlow) != nil })
	}
	r.runFor(time.Duration(r.rng.IntN(90)) * time.Second)
}

// ailUntilHealed returns the fault of a trial. The seeds take turns, so the default ones have each ailment with each binding.
func (r *randomHistory) ailUntilHealed() event {
	a := everyAilment[r.seed%len(everyAilment)]
	bound := []binding{ofProcess, ofNode}[r.seed/len(everyAilment)%2]
	return func(m *v1alpha2.EtcdMember) {
		if !r.fallIll(m, a, bound) || !a.isSlow() {
			return
		}
		r.allowRepairs()
		if a == busyClient {
			r.expectOnlyAReportOfCPU()
			return
		}
		isRelieved := func() bool {
			return !r.countsAsAiling(m.Name) || r.leader() != m.Name && slices.Contains(r.leftOutVoters(), m.Name)
		}
		if !r.whileMeasured(isRelieved) {
			r.t.Fatalf("the slow member %s keeps the lead or its clients: %s", m.Name, r.summary())
		}
	}
}

// expectOnlyAReportOfCPU requires that a busy client is reported as such, and that no member loses its clients for it.
func (x *mixed) expectOnlyAReportOfCPU() {
	x.t.Helper()
	isReported := func() bool {
		slow := x.conditionOf(v1alpha2.ConditionMembersSlow)
		return slow != nil && fitness.Cause(slow.Reason).IsCPUStarvation()
	}
	if !x.whileMeasured(isReported) {
		x.t.Fatalf("MembersSlow is %v: %s", x.conditionOf(v1alpha2.ConditionMembersSlow), x.summary())
	}
	x.runFor(fitness.StaysSlow + fitness.SlowAfter)
	for _, m := range x.members() {
		if out := m.Spec.WithoutClients; out != nil && strings.HasPrefix(out.Reason, "Slow") {
			x.t.Fatalf("%s loses its clients for %s: %s", m.Name, out.Reason, x.summary())
		}
	}
}

// countsAsAiling reports whether a member has a Pod and an ailment. A rollout may end either.
func (r *randomHistory) countsAsAiling(member string) bool {
	pod := r.findPod(member)
	return pod != nil && r.kubelet.ailing[peerURLOf(pod)] != etcdfake.Ailment{}
}
