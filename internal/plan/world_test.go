package plan

import (
	"errors"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// realMember is the true state of one member of a simulated cluster (see world): its role in etcd, its process, its data and its
// EtcdMember. The operator observes only a part of it.
type realMember struct {
	role     model.Role
	process  process
	caughtUp bool // it is a learner that etcd would promote
	ready    bool // its readiness probe would succeed
	lost     bool // its data is lost
	broken   bool // it cannot use its data until it is repaired
	gone     bool // it has neither a Pod nor a volume

	initialMember bool
	granted       bool // it may start on an empty volume
	admitted      bool // its Pod may start
	recorded      bool // its EtcdMember has its ID
	recordedVoter bool // its EtcdMember records that it is a voter

	paused, leaving, removalConfirmed bool

	template, podTemplate template // of its EtcdMember, and of its Pod

	replacementRequested bool // an annotation asks for its replacement
	replacementRecorded  bool // status records its replacement
	cordoned             bool // its node is cordoned
	moving               bool // status records that it moves to another node
	orphaned             bool // it has no EtcdMember
	volumeRecordsVote    bool // its volume is annotated as that of a voter
	volumeSetAside       bool // its volume was taken out of use

	evicted         bool // its Pod is about to be deleted
	full            bool // its database is full of deleted data
	defragRequested bool // it has its turn in an EtcdDefrag
	defragRecorded  bool // its EtcdMember records that this defragmentation has begun
	defragmenting   bool // it is unreachable until its defragmentation ends
}

// template is the number of a set of settings for members. New clusters have template 0.
type template int8

const (
	noTemplate    template = -1
	templateCount template = 3
)

type process int8

const (
	noPod       process = iota
	starting            // the kubelet starts it
	up                  // it serves its peers and answers the operator
	unreachable         // it serves its peers, but the operator cannot reach it
	down                // it cannot start until something is repaired
)

func (p process) connected() bool { return p == up || p == unreachable }

// unknownKind is the kind of an entry in etcd's member list without an EtcdMember.
type unknownKind int8

const (
	noUnknownMember  unknownKind = iota
	unstartedLearner             // a learner of the operator whose EtcdMember was deleted before it started
	foreignVoter                 // a voter that was added without the operator
	foreignLearner               // a learner that was added without the operator
)

const (
	maxMembers    = 10 // more members than any run has
	memberLetters = "abcdefghij"
	testClusterID = 0xc1
)

// world is a model of a whole cluster, against which tests run the planner: observe yields the planner's input, act takes its step, and
// tick lets Kubernetes and etcd react. Equal worlds develop in the same way.
type world struct {
	members                [maxMembers]realMember
	spare                  realSpare
	n                      int // how many entries of members are in use
	leader                 int // index of the leader; -1 for none
	want                   int // how many members the spec asks for
	initialMembers         int // how many initial members are recorded in status
	formed                 bool
	memory                 bool // members keep their data in memory
	clientService          bool // the client Service exists
	orphanVolumes          bool // volumes without an EtcdMember exist
	unknownMember          unknownKind
	overdue                bool     // no step was taken for longer than the progress deadline
	budgetSpent            bool     // no more replacements may start
	manualReplacement      bool     // voters are replaced only on request
	specTemplate           template // template of the spec
	recordedTemplate       template // template that is recorded in status
	rolloutFailed          bool     // status records that a member failed with the template of the spec
	badTemplates           uint8    // bit mask of the templates with which members fail to start
	oldEtcd                bool     // etcd adds members only while all voters are up
	needsNewMembers        bool     // only new members can get another template
	hasFreeNode            bool     // a node could take a new member
	moveGivenUp            bool     // status records that a member stays on its node
	noSpace                bool     // etcd has raised NOSPACE
	snapshot               bool     // a snapshot is being taken, and never ends
	room                   int      // how many Pods the nodes can take; 0 means any number
	advancesEveryReconcile bool     // Kubernetes and etcd act in every reconcile; otherwise only when the operator has no step
}

// key encodes a world in few bytes. Equal worlds have equal keys.
type key struct {
	members    [maxMembers]uint32
	cluster    uint64
	nodes      uint32
	activities uint64
	spare      realSpare
}

func (w *world) key() (k key) {
	for i := range w.n {
		m := &w.members[i]
		k.members[i] = 1<<31 | uint32(m.role)<<8 | uint32(m.process)<<4 | bits(m.caughtUp, m.ready, m.lost, m.broken)
		k.members[i] |= bits(m.gone, m.initialMember, m.admitted, m.recorded, m.recordedVoter, m.paused, m.leaving, m.removalConfirmed) << 12
	}
	k.spare = w.spare
	k.activities = uint64(bits(w.noSpace, w.snapshot))
	k.nodes = uint32(w.room)<<2 | bits(w.hasFreeNode, w.moveGivenUp)
	for i := range w.n {
		m := &w.members[i]
		k.activities = k.activities<<5 | uint64(bits(m.evicted, m.full, m.defragRequested, m.defragRecorded, m.defragmenting))
		k.nodes |= bits(m.cordoned, m.moving) << (8 + 2*i)
		k.members[i] |= bits(m.replacementRecorded, m.orphaned, m.volumeRecordsVote, m.volumeSetAside)<<21 | uint32(m.template)<<25 |
			uint32(m.podTemplate)<<27 | bits(m.replacementRequested, m.granted)<<29
	}
	k.cluster = uint64(w.leader+1)<<32 | uint64(w.want)<<24 | uint64(w.initialMembers)<<16 | uint64(w.unknownMember)<<12 |
		uint64(bits(w.formed, w.memory, w.clientService, w.orphanVolumes, w.overdue, w.advancesEveryReconcile, w.budgetSpent,
			w.manualReplacement))
	k.cluster |= uint64(w.specTemplate)<<40 | uint64(w.recordedTemplate+1)<<44 | uint64(w.badTemplates)<<52 |
		uint64(bits(w.oldEtcd, w.needsNewMembers, w.rolloutFailed))<<60
	return k
}

func bits(flags ...bool) (b uint32) {
	for _, f := range flags {
		b <<= 1
		if f {
			b |= 1
		}
	}
	return b
}

func (w *world) count(is func(realMember) bool) (n int) {
	for i := range w.n {
		if is(w.members[i]) {
			n++
		}
	}
	return n
}

func (w *world) any(is func(realMember) bool) bool { return w.count(is) > 0 }

// voters counts the voters that etcd lists. Until the cluster has formed, these are the initial members.
func (w *world) voters() int {
	if !w.formed && w.initialMembers > 0 {
		return w.initialMembers
	}
	n := w.count(func(m realMember) bool { return m.role == model.Voter })
	if w.unknownMember == foreignVoter {
		n++
	}
	return n
}

func (w *world) learners() int {
	n := w.count(func(m realMember) bool { return m.role == model.Learner })
	if w.unknownMember == unstartedLearner || w.unknownMember == foreignLearner {
		n++
	}
	return n
}

// connected counts the voters that can reach each other. A foreign voter always can.
func (w *world) connected() int {
	n := w.count(func(m realMember) bool { return m.role == model.Voter && m.process.connected() })
	if w.unknownMember == foreignVoter {
		n++
	}
	return n
}

// reachable counts the voters that answer the operator.
func (w *world) reachable() int {
	return w.count(func(m realMember) bool { return m.role == model.Voter && m.process == up })
}

func majority(n int) int { return n/2 + 1 }

func (w *world) hasQuorum() bool { return w.voters() > 0 && w.connected() >= majority(w.voters()) }

// answers reports whether the operator can reach a voter of a cluster with a quorum.
func (w *world) answers() bool { return w.hasQuorum() && w.reachable() > 0 }

// votersWithData counts the voters whose data is not lost.
func (w *world) votersWithData() int {
	return w.count(func(m realMember) bool { return m.role == model.Voter && !m.lost })
}

// dropInvalidLeader removes the leadership of a member that cannot lead.
func (w *world) dropInvalidLeader() {
	if l := w.leader; l >= 0 && (l >= w.n || w.members[l].role != model.Voter || !w.members[l].process.connected() || !w.hasQuorum()) {
		w.leader = -1
	}
}

// act takes a step, or refuses it as Kubernetes and etcd would.
func (w *world) act(s model.Step) error {
	defer w.dropInvalidLeader()
	if s != model.Step(model.Nothing{}) {
		w.overdue = false
	}
	if w.isForSpare(s) {
		w.actOnSpare(s)
		return nil
	}
	switch s := s.(type) {
	case model.Nothing:
	case model.Apply:
		w.clientService = true
	case model.NameInitialMembers:
		w.initialMembers = s.Count
	case model.CreateInitialMember:
		return w.create(realMember{role: model.Voter, process: starting, ready: true, initialMember: true, admitted: true})
	case model.RecordCluster:
		w.formed = true
	case model.CreateMember:
		return w.createNewMember()
	case model.RecordMember:
		m := w.memberAt(s.Member)
		m.recorded, m.recordedVoter, m.volumeRecordsVote = true, s.Voter, s.Voter && !w.memory
	case model.GrantEmptyStart:
		w.memberAt(s.Member).granted = true
	case model.AdmitMember:
		m := w.memberAt(s.Member)
		m.admitted, m.process, m.podTemplate = true, starting, m.template
	case model.MarkLeaving:
		w.memberNamed(s.Name).leaving = true
	case model.ConfirmRemoval:
		w.memberNamed(s.Name).removalConfirmed = true
	case model.DeleteMember:
		w.drop(w.index(s.Name))
	case model.PauseMember:
		w.memberNamed(s.Name).paused = true
	case model.ResumeMember:
		w.memberNamed(s.Name).paused = false
	case model.AddLearner:
		return w.addLearner(w.memberNamed(s.Name))
	case model.Promote:
		return w.promote(w.memberAt(s.Member))
	case model.MoveLeader:
		return w.moveLeader(w.index(s.From.Name), w.index(s.To.Name))
	case model.Remove:
		return w.remove(w.memberAt(s.Member))
	case model.RemoveUnknownMember:
		return w.removeUnknownMember(s.ID)
	default:
		return w.actOnRecords(s)
	}
	return nil
}

// actOnRecords takes the steps that concern replacements, volumes and templates.
func (w *world) actOnRecords(s model.Step) error {
	switch s := s.(type) {
	case model.RecordReplacement:
		m := w.memberNamed(s.Name)
		m.replacementRecorded, m.moving = true, m.moving || model.IsMove(s.Reason)
	case model.GiveUpMove:
		m := w.memberNamed(s.Name)
		m.replacementRecorded, m.moving, w.moveGivenUp = false, false, true
	case model.AdoptVolume:
		m := w.memberNamed(s.Name)
		m.orphaned, m.recorded, m.recordedVoter, m.admitted, m.initialMember = false, false, false, true, false
	case model.RestoreRecord:
		w.memberNamed(s.Name).recorded, w.memberNamed(s.Name).recordedVoter = true, true
	case model.SetAside:
		w.memberNamed(strings.TrimPrefix(s.Volume, volumePrefix)).volumeSetAside = true
		w.dropForgottenMembers()
	case model.UpdateMember:
		w.memberNamed(s.Name).template = w.target()
	case model.RecordTemplate:
		w.recordedTemplate = w.members[0].template
	case model.RecordFailure:
		w.rolloutFailed = true
	default:
		return w.actOnDatabases(s)
	}
	return nil
}

// target returns the template that members have to get now.
func (w *world) target() template {
	if w.rolloutFailed && w.recordedTemplate != noTemplate {
		return w.recordedTemplate
	}
	return w.specTemplate
}

// isPodOutdated reports whether the Pod of m has another template than its EtcdMember.
func isPodOutdated(m realMember) bool { return m.process != noPod && m.podTemplate != m.template }

const volumePrefix = "data-"

// dropForgottenMembers drops members that have neither an EtcdMember, nor a usable volume, nor an entry in etcd.
func (w *world) dropForgottenMembers() {
	for i := w.n - 1; i >= 0; i-- {
		if m := w.members[i]; m.orphaned && m.role == model.Unlisted && (m.volumeSetAside || m.lost) {
			w.drop(i)
		}
	}
}

func (w *world) create(m realMember) error {
	if w.n == maxMembers {
		return errors.New("too many members")
	}
	w.members[w.n] = m
	w.members[w.n].template, w.members[w.n].podTemplate = w.target(), w.target()
	w.n++
	return nil
}

func (w *world) createNewMember() error {
	var c model.Cluster
	w.observe(&c)
	err := w.create(realMember{ready: true})
	if err == nil && lifecycle.GetsFormerSettings(c) {
		w.members[w.n-1].template = w.recordedTemplate
		w.members[w.n-1].podTemplate = w.recordedTemplate
	}
	return err
}

// drop removes member i. Names are positions here, so the later members get other names.
func (w *world) drop(i int) {
	if w.formed && i < w.initialMembers {
		w.initialMembers--
	}
	copy(w.members[i:], w.members[i+1:w.n])
	w.n--
	w.members[w.n] = realMember{}
	switch {
	case w.leader == i:
		w.leader = -1
	case w.leader > i:
		w.leader--
	}
}

func (w *world) index(name string) int               { return int(name[0] - memberLetters[0]) }
func (w *world) memberNamed(name string) *realMember { return &w.members[w.index(name)] }
func (w *world) memberAt(r model.Ref) *realMember    { return w.memberNamed(r.Name) }

// lacksRoom reports whether no node takes the first Pod of a learner.
func (w *world) lacksRoom(m realMember) bool {
	return w.room > 0 && m.role == model.Learner && m.admitted && !m.orphaned && !m.removalConfirmed && m.process == noPod &&
		w.count(func(o realMember) bool { return o.process != noPod }) >= w.room
}

func isStayingMember(m realMember) bool { return !m.leaving && !m.orphaned }
func isUnhealthy(m realMember) bool     { return m.process == down || m.process == unreachable }
func healthyVoter(m realMember) bool    { return m.role == model.Voter && m.process == up }

func (w *world) hasUnhealthyVoter() bool {
	return w.any(func(m realMember) bool { return m.role == model.Voter && isUnhealthy(m) })
}

// healthyVotersExcept counts the healthy voters other than m.
func (w *world) healthyVotersExcept(m realMember) int {
	if healthyVoter(m) {
		return w.reachable() - 1
	}
	return w.reachable()
}

// tick lets Kubernetes and etcd act. It reports whether anything has changed.
func (w *world) tick() bool {
	before := *w
	w.spare.advance(w.memory, w.badTemplates)
	for i := range w.n {
		if !w.members[i].endActivity() && !w.lacksRoom(w.members[i]) {
			w.members[i].advance(w.memory, w.badTemplates)
		}
	}
	w.dropInvalidLeader()
	if w.leader < 0 && w.hasQuorum() {
		for i := range w.n { // the most inconvenient member wins: one that leaves, then the youngest
			m := w.members[i]
			if m.role == model.Voter && m.process.connected() && (w.leader < 0 || m.leaving || !w.members[w.leader].leaving) {
				w.leader = i
			}
		}
	}
	return *w != before
}

// advance lets Kubernetes and etcd take one step with a member. bad is the bit mask of the templates with which members fail to start.
func (m *realMember) advance(memory bool, bad uint8) {
	switch {
	case m.removalConfirmed:
		m.process, m.gone = noPod, true
	case m.orphaned:
		m.process = noPod
	case m.paused:
		m.process = noPod
		m.lost = m.lost || memory
	case isPodOutdated(*m) && m.process == down && (m.lost || bad>>m.podTemplate&1 == 0): // it is down for another reason than its template
		m.podTemplate = m.template
	case isPodOutdated(*m) && !memory:
		m.process, m.ready = noPod, m.role != model.Voter
	case m.process == noPod && m.admitted && !m.lost:
		m.process, m.podTemplate = starting, m.template
		if m.broken || m.role == model.Unlisted {
			m.process = down
		}
	case m.process == starting && (m.role == model.Unlisted || bad>>m.podTemplate&1 > 0):
		m.process = down
	case m.process == starting:
		m.process = up
	case m.process == up && m.role == model.Learner:
		m.caughtUp, m.ready = true, true
	case m.process == up:
		m.ready = true
	case m.process == noPod && m.admitted:
		m.process = down
	}
}
