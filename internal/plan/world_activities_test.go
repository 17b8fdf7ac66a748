package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// This file adds evictions, snapshots, full databases and defragmentations to the model in world_test.go.

// memberActivities are the things that may happen to a serving member.
var memberActivities = []func(*realMember){
	func(*realMember) {},
	func(m *realMember) { m.evicted = true },
	func(m *realMember) { m.full = true },
	func(m *realMember) { m.defragRequested = true },
	func(m *realMember) { m.defragRecorded, m.defragmenting, m.process = true, true, unreachable },
	func(m *realMember) { m.podTemplate = 1 }, // it is about to restart
}

// eachBusyCluster visits clusters of serving members in which the first two have every pair of memberActivities. A third member has each
// of the memberStates.
func eachBusyCluster(visit func(*world)) {
	for n := 1; n <= maxSize; n++ {
		w := world{formed: true, clientService: true, n: n, want: n}
		for _, third := range memberStates {
			for _, a := range memberActivities {
				for _, b := range memberActivities {
					copy(w.members[:n], []realMember{serving.with(a), serving.with(b), third, serving, serving})
					w.noSpace = w.any(func(m realMember) bool { return m.full })
					for _, w.leader = range w.leaders() {
						visit(&w)
						visit(w.with(func(w *world) { w.snapshot, w.noSpace = true, true }))
						visit(w.with(func(w *world) { w.specTemplate = 2 }))
					}
				}
			}
			if n < 3 {
				break
			}
		}
	}
}

func (w *world) observeActivities(c *model.Cluster) {
	if c.Activities.SnapshotRunning = model.No; w.snapshot {
		c.Activities.SnapshotRunning = model.Yes
	}
	if w.noSpace {
		c.Alarms, c.History = []model.Alarm{{}}, model.KeyHistory{
			Revision: 9, PlannedRevision: 9, Compacted: true, Since: lifecycle.CountingTimeout,
		}
	}
}

func (m realMember) observeActivity(into *model.Member) {
	into.Presence = max(into.Presence, stateIf(m.evicted, model.PodEvicted))
	into.Defragmentation = model.Defragmentation{Requested: m.defragRequested, Running: m.defragRecorded}
	if m.full && into.Responded() {
		into.DBSize, into.DBInUse, into.Quota = 2000<<20, 100<<20, 2048<<20
	}
}

// actOnDatabases takes the steps that concern defragmentations and alarms.
func (w *world) actOnDatabases(s model.Step) error {
	switch s := s.(type) {
	case model.Defragment:
		m := w.memberAt(s.Member)
		m.defragmenting, m.process = true, unreachable
	case model.DefragmentOnRequest:
		m := w.memberAt(s.Member)
		m.defragmenting, m.process, m.defragRequested, m.defragRecorded = true, unreachable, false, true
	case model.RecordDefragmentation:
		w.memberAt(s.Member).defragRecorded = false
	case model.DisarmAlarm:
		w.noSpace = false
	default:
		return fmt.Errorf("take step %T: unknown", s)
	}
	return nil
}

// endActivity completes the eviction or the defragmentation of m, and reports whether there was one.
func (m *realMember) endActivity() bool {
	switch {
	case m.evicted:
		m.process, m.ready = noPod, false
	case m.defragmenting && m.process == unreachable:
		m.process, m.full = up, false
	case !m.defragmenting:
		return false
	}
	m.evicted, m.defragmenting = false, false
	return true
}

func goesOnServing(m realMember) bool { return healthyVoter(m) && !m.evicted }

// defragViolation returns why no member must be defragmented now, or an empty string.
func (w *world) defragViolation() string {
	restarts := func(m realMember) bool { return m.role == model.Voter && !m.leaving && isPodOutdated(m) }
	return first(
		unless(w.count(goesOnServing) == w.voters(), "defragments while a voter is silent or being evicted"),
		unless(w.overdue || !w.any(restarts), "defragments while a voter is about to restart"))
}
