package plan

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// observe fills c with the planner's input for the simulated cluster w: the part of the true state that the operator could see. It reuses
// the memory of c.
func (w *world) observe(c *model.Cluster) {
	members, objects := c.Members[:0], c.Objects[:0]
	*c = model.Cluster{
		Want: w.want, ManualReplacement: w.manualReplacement, InMemory: w.memory, HasMemberList: w.answers(), OrdinalsRecorded: true,
		ProgressDeadline: progress.IdleDelay, Rollout: w.rollout(),
		Objects: append(objects, model.Object{Kind: model.ClientService, Exists: w.clientService, Current: w.clientService}),
	}
	w.observeActivities(c)
	if w.oldEtcd {
		c.Versions.Members = []model.MemberVersion{{Runs: "3.6.10"}}
	}
	if w.formed {
		c.ClusterID = testClusterID
	}
	if w.answers() {
		c.ObservedID = testClusterID
	}
	if w.orphanVolumes {
		c.Orphans = []model.Orphan{{Volume: "data-a", Member: "a"}}
	}
	if w.overdue {
		c.SinceLastStep = time.Hour
	}
	if c.MaxReplacementsPerHour = maxMembers; w.budgetSpent {
		c.MaxReplacementsPerHour = 0
	}
	if w.hasFreeNode {
		c.FreeNodes = freePlaces
	}
	if w.moveGivenUp {
		c.RecentReplacements = []model.RecentReplacement{{Reason: "NodeCordoned", GiveUpReason: "no node takes it"}}
	}
	for i := range w.initialMembers {
		c.InitialMembers = append(c.InitialMembers, memberLetters[i:i+1])
	}
	for i := range w.n {
		if w.members[i].orphaned {
			w.observeOrphan(c, i)
			continue
		}
		members = append(members, w.observeMember(i))
	}
	c.Members = members
	w.observeSpare(c)
	if s, ok := unknownMembers[w.unknownMember]; ok && w.answers() {
		c.UnknownMembers = append(c.UnknownMembers, s)
	}
}

var freePlaces = []model.Topology{{Node: "free"}}

// observeOrphan adds the traces of member i, whose EtcdMember is gone: its volume, and its entry in etcd's member list.
func (w *world) observeOrphan(c *model.Cluster, i int) {
	actual, name := w.members[i], memberLetters[i:i+1]
	hasVolume := !actual.lost && !actual.volumeSetAside
	if hasVolume {
		c.Orphans = append(c.Orphans, model.Orphan{Volume: volumePrefix + name, Member: name, Voter: actual.volumeRecordsVote})
	}
	if w.answers() && actual.role != model.Unlisted {
		c.UnknownMembers = append(c.UnknownMembers, model.UnknownMember{
			ID: uint64(i + 1), Name: name, PeerURL: "http://" + name, Member: name, Learner: actual.role == model.Learner, Remains: hasVolume,
		})
	}
}

var unknownMembers = map[unknownKind]model.UnknownMember{
	unstartedLearner: {ID: 0xee, PeerURL: "http://x:2380", Member: "x", Learner: true},
	foreignVoter:     {ID: 0xee, PeerURL: "http://y:2380", Name: "y"},
	foreignLearner:   {ID: 0xee, PeerURL: "http://y:2380", Learner: true},
}

func (w *world) observeMember(i int) model.Member {
	actual := w.members[i]
	m := model.Member{
		Name: memberLetters[i : i+1], ID: uint64(i + 1), Role: actual.role, ShouldPause: actual.paused,
		Presence:      max(stateIf(actual.process == noPod, model.PodStopped), stateIf(actual.gone, model.PodAndVolumeGone)),
		Removal:       max(stateIf(actual.leaving, model.RemovalWanted), stateIf(actual.removalConfirmed, model.RemovalConfirmed)),
		Damage:        max(stateIf(actual.broken, model.DataUnusable), stateIf(actual.lost, model.DataLost)),
		InitialMember: actual.initialMember, Admitted: actual.admitted, Recorded: actual.recorded, RecordedVoter: actual.recordedVoter,
		VolumeRecordsVote: actual.volumeRecordsVote, StartGranted: actual.granted || actual.admitted, VolumeMarked: actual.recorded,
		Starting: actual.process == starting, Down: actual.process == noPod || actual.process == down,
		Lost: actual.lost, ReplacementRequested: actual.replacementRequested, ReplacementRecorded: actual.replacementRecorded,
	}
	if actual.lost {
		m.LossReason = "DataLost"
	}
	if w.lacksRoom(actual) {
		m.LossReason, m.LacksCapacity, m.RecoversItself, m.Problem = "Unschedulable", true, true, "no node takes it"
		m.UnreadyFor = lifecycle.UnschedulableTimeout
	}
	if m.Topology.Node, m.Cordoned = memberLetters[i:i+1], model.No; actual.cordoned {
		m.Cordoned = model.Yes
	}
	if actual.moving {
		m.MoveReason = "NodeCordoned"
	}
	w.observeTemplate(&m, actual)
	if !w.answers() {
		m.Role = model.Unlisted // the status of an EtcdMember only records voters
		if actual.recordedVoter || actual.initialMember {
			m.Role = model.Voter
		}
	}
	switch {
	case actual.process != up || actual.role == model.Unlisted:
	case !w.answers() && actual.role != model.Learner:
		m.Health = model.Responds
	case w.leader == i:
		m.Health = model.Leads
	default:
		m.Health = model.Serves
	}
	m.Ready = m.Healthy() && actual.ready && actual.role == model.Voter
	actual.observeActivity(&m)
	m.CaughtUp = actual.caughtUp && actual.role == model.Learner
	if actual.lost || actual.broken || actual.process == down || actual.process == unreachable {
		m.Problem = "unhealthy"
	}
	return m
}

// stateIf returns state if holds is true, and otherwise the first state of its kind.
func stateIf[S ~uint8](holds bool, state S) S {
	if holds {
		return state
	}
	return 0
}

func (w *world) rollout() model.Rollout {
	r := model.Rollout{
		HasRecord: w.recordedTemplate != noTemplate, IsUntested: w.recordedTemplate != noTemplate && w.target() != w.recordedTemplate,
	}
	if w.rolloutFailed {
		r.FailureMessage = "a"
	}
	given := map[template]bool{}
	for i := range w.n {
		if !w.members[i].orphaned {
			given[w.members[i].template] = true
		}
	}
	r.Unrecorded = len(given) == 1 && !given[w.recordedTemplate]
	return r
}

// observeTemplate sets how the settings (the template) of a member compare with the wanted and the recorded ones, and how long the member
// has been up or unready.
func (w *world) observeTemplate(m *model.Member, actual realMember) {
	target := w.target()
	switch {
	case actual.template == target:
	case w.needsNewMembers || w.memory:
		m.ReplacementChanges = "storage.medium"
	default:
		m.RestartChanges = "options"
	}
	m.PodOutdated = isPodOutdated(actual) && !w.memory
	m.HasLastGoodTemplate, m.HasNewTemplate = actual.template == w.recordedTemplate, w.hasNewTarget() && actual.template == target
	if m.UpFor = progress.IdleDelay; w.overdue {
		m.UpFor = time.Hour
	}
	if actual.process == down || w.overdue && actual.process == starting {
		m.UnreadyFor = time.Hour
	}
}
