package space

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const testQuota = 1000 << 20

// workload writes one revision a second for three hours. Sizes are in percent of the quota.
type workload struct {
	present      float64 // at the beginning
	perSecond    float64
	imports      int64 // the first writes add keys
	overwrites   bool  // later ones leave old values; otherwise there are none
	clientPeriod int64 // in seconds; like kube-apiserver, a client compacts up to the revision of its previous turn
	clientEnds   int64
}

type compactions struct {
	count, useless int
	youngest       time.Duration // of the dropped revisions
	peak           float64
}

func (w workload) run() compactions {
	got := compactions{youngest: time.Hour}
	c := model.Cluster{HasMemberList: true, ObservedID: 1, Members: make([]model.Member, 1)}
	h, m := &c.History, compaction.Metrics{}
	var tracker compaction.Tracker
	for now := int64(1); now < 3*3600; now++ {
		if now <= w.imports || w.overwrites {
			m.Revision, m.Puts, m.Keys = now, now, min(now, w.imports)
		}
		if w.clientPeriod > 0 && now%w.clientPeriod == 0 && (w.clientEnds == 0 || now < w.clientEnds) {
			m.CompactRevision = max(m.CompactRevision, now-w.clientPeriod)
		}
		firstOld := max(m.CompactRevision, m.Keys)
		share := w.present + w.perSecond*float64(m.Keys+m.Revision-firstOld)
		used := int64(share * testQuota / 100)
		got.peak = max(got.peak, share)
		tracker = tracker.Next(compaction.Round{
			Time: time.Unix(now, 0), Revision: m.Revision, InUse: used, PlannedRevision: h.PlannedRevision,
			Members: []compaction.Member{{Name: "a", Leads: true, Responds: true, Metrics: new(m)}},
		})
		c.Members[0].DBInUse, c.Members[0].Quota = used, testQuota
		h.Revision, h.Findings, h.Since = m.Revision, tracker.Findings, h.Since+time.Second
		if _, compacts := CompactEarly(c); compacts {
			got.count++
			got.youngest = min(got.youngest, h.Since)
			if h.PlannedRevision <= firstOld {
				got.useless++
			}
			m.CompactRevision, h.Compacted, h.Since = max(m.CompactRevision, h.PlannedRevision), true, 0
		} else if NextMark(c) == SetMark {
			h.PlannedRevision, h.UsedAtMark, h.Compacted, h.Since = h.Revision, used, false, 0
		}
	}
	return got
}

func TestHistoryNeverFillsADatabaseWithRoom(t *testing.T) {
	for present := 0.0; present <= 85; present += 5 {
		got := workload{present: present, perSecond: 0.1, overwrites: true}.run()
		if got.peak > max(lifecycle.MaxShareForSpare, present+12) || got.youngest < keptHistory || got.useless > 0 {
			t.Errorf("with %v %% of present data: %+v", present, got)
		}
	}
}

func TestEarlyCompactionKeepsRecentHistoryUnlessThatFillsTheDatabase(t *testing.T) {
	if got := (workload{present: 60, perSecond: 0.4, overwrites: true}).run(); got.youngest < keptHistory || got.peak > 90 {
		t.Errorf("with room for 100 s: %+v", got)
	}
	if got := (workload{present: 10, perSecond: 3, overwrites: true}).run(); got.peak > 90 {
		t.Errorf("with room for 30 s: %+v", got)
	}
}

func TestEarlyCompactionFreesSomething(t *testing.T) {
	if got := (workload{perSecond: 1, imports: 88}).run(); got.count > 0 {
		t.Errorf("an import: %+v", got)
	}
	if got := (workload{perSecond: 0.1, imports: 750, overwrites: true}).run(); got.useless > 0 || got.peak > 90 {
		t.Errorf("overwrites after an import: %+v", got)
	}
}

func TestEarlyCompactionLeavesTheHistoryToAClientThatCompacts(t *testing.T) {
	for name, w := range map[string]workload{
		"kube-apiserver":           {present: 60, perSecond: 8.0 / 300, overwrites: true, clientPeriod: 300},
		"its data grows, up to 91": {perSecond: 8.0 / 300, imports: 2800, overwrites: true, clientPeriod: 300},
		"every half hour":          {present: 30, perSecond: 0.008, imports: 3600, overwrites: true, clientPeriod: 1800},
	} {
		if got := w.run(); got.count > 0 || got.peak < 75 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestEarlyCompactionStepsInForAClientThatIsLate(t *testing.T) {
	for name, w := range map[string]workload{
		"it ends":           {present: 60, perSecond: 8.0 / 300, overwrites: true, clientPeriod: 300, clientEnds: 1000},
		"it keeps too much": {perSecond: 0.1, imports: 650, overwrites: true, clientPeriod: 300},
	} {
		if got := w.run(); got.peak > 97 || got.youngest < keptHistory {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
