package compaction

import (
	"testing"
	"time"
)

// scene has three members that have compacted at revision 100. The leader a has checked that.
type scene struct {
	Tracker
	round   Round
	leads   string
	members map[string]*Metrics // nil while the member is down
}

func newScene() *scene {
	s := &scene{round: Round{Time: time.Unix(1e9, 0), CheckTime: time.Minute}, leads: "a"}
	s.members = map[string]*Metrics{"a": {Revision: 500}, "b": {Revision: 500}, "c": {Revision: 500}}
	s.pass(0)
	s.compact(100)
	s.pass(clientCompactionWindow)
	return s
}

func (s *scene) pass(d time.Duration) {
	s.round.Time, s.round.Members = s.round.Time.Add(d), nil
	for _, name := range []string{"a", "b", "c"} {
		m := Member{Name: name, Leads: name == s.leads, Responds: s.members[name] != nil, UpFor: time.Hour}
		if m.Responds {
			m.Metrics = new(*s.members[name])
		}
		s.round.Members = append(s.round.Members, m)
	}
	s.Tracker = s.Next(s.round)
}

func (s *scene) compact(revision int64) {
	for _, m := range s.members {
		m.CompactRevision = revision
		m.CompactionsBegun++
		m.CompactionsEnded++
	}
	s.pass(time.Minute)
}

func (s *scene) restart(name, leader string) {
	s.members[name], s.leads = nil, leader
	s.pass(time.Second)
	s.members[name] = &Metrics{Revision: 500, CompactRevision: s.CompactRevision}
	s.pass(time.Second)
}

func (s *scene) hash(name string) {
	s.members[name].FullHashes++
	s.pass(time.Minute)
}

func TestOnlyAMemberThatTheLeaderAsksLacksAHash(t *testing.T) {
	for name, tc := range map[string]struct {
		play            func(*scene)
		lacks, rehashes string
	}{
		"the leader restarts":         {func(s *scene) { s.restart("a", "b") }, "a", ""},
		"a follower restarts":         {func(s *scene) { s.restart("b", "a") }, "", ""},
		"it does so before the check": {func(s *scene) { s.compact(200); s.restart("b", "a") }, "b", ""},
		"the leader changes later":    {func(s *scene) { s.restart("b", "a"); s.leads = "c"; s.pass(0) }, "b", ""},
		"a rollout":                   {func(s *scene) { s.restart("b", "a"); s.restart("c", "a"); s.restart("a", "b") }, "", ""},
		"a restart after the remedy":  {func(s *scene) { s.restart("a", "b"); s.compact(102); s.restart("b", "c") }, "", ""},
		"the operator restarts":       {func(s *scene) { s.restart("b", "a"); s.Tracker = Tracker{}; s.pass(0) }, "", ""},
		"an unexpected full hash":     {func(s *scene) { s.hash("b"); s.pass(0) }, "b", "b"},
		"that member gets the lead":   {func(s *scene) { s.hash("b"); s.leads = "b"; s.pass(0) }, "", ""},
		"a client asks for a hash":    {func(s *scene) { s.members["b"].HashCallsBegun++; s.hash("b") }, "", ""},
		"the spec asks for hashes":    {func(s *scene) { s.round.HasFullHashing = true; s.hash("b") }, "", ""},
		"a member compacts slowly":    {func(s *scene) { s.members["b"].CompactionsEnded--; s.compact(200); s.hash("b") }, "", ""},
	} {
		s := newScene()
		if tc.play(s); s.MemberWithoutHash != tc.lacks || s.RehashingMember != tc.rehashes {
			t.Errorf("%s: got %+v", name, s.Findings)
		}
	}
}

func TestCompactionsOfTheOperatorAreNotThoseOfAClient(t *testing.T) {
	s := newScene()
	s.restart("a", "b")
	s.compact(102)
	s.round.PlannedRevision = 200
	s.pass(0)
	s.round.PlannedRevision = 300
	if s.compact(200); s.ClientCompacts {
		t.Error("a client is expected to compact")
	}
	if s.compact(250); !s.ClientCompacts {
		t.Error("the compaction of a client was not noticed")
	}
}

func TestHistoryFromBeforeARestartMayHaveOldValues(t *testing.T) {
	for puts, want := range map[int64]int64{1000: 1001, 0: 0, 400: 0} {
		leader := Member{Name: "a", Leads: true, Metrics: &Metrics{Revision: 1001, Puts: puts, Keys: max(puts, 400)}}
		if got := (Tracker{}).Next(Round{Members: []Member{leader}}); got.NewKeysUpTo != want {
			t.Errorf("after %d puts: got %+v", puts, got.Findings)
		}
	}
}

func TestARevisionAgesForAsLongAsHistoryIsKept(t *testing.T) {
	var tracker Tracker
	for now := int64(1); now < 200; now++ {
		tracker = tracker.Next(Round{Time: time.Unix(now, 0), Revision: now})
		if age := time.Duration(now-tracker.AgedRevision) * time.Second; age > 2*KeptHistory || (tracker.AgedRevision > 0 && age < KeptHistory) {
			t.Fatalf("at %d, revision %d counts as aged", now, tracker.AgedRevision)
		}
	}
}
