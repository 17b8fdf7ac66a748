package etcd

import (
	"slices"
	"testing"
	"time"
)

// The cases are successive readings of the leader's metrics. A member counts as connected until its counter has stayed the same for 10 s.
func TestAMemberThatSendsNothingIsNotConnected(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	m := NewMetrics(Adapter{})
	m.now = func() time.Time { return now }
	for _, tc := range []struct {
		name     string
		elapsed  time.Duration      // since the previous case
		received map[uint64]float64 // bytes that the leader has received, by the ID of the sender
		want     []uint64           // IDs of the connected members
	}{
		{"at first all count as connected", 0, map[uint64]float64{1: 10, 2: 20}, []uint64{1, 2}},
		{"member 2 is still connected after 9 s of silence", 9 * time.Second, map[uint64]float64{1: 11, 2: 20}, []uint64{1, 2}},
		{"member 2 is not connected after 10 s of silence", time.Second, map[uint64]float64{1: 11, 2: 20}, []uint64{1}},
		{"a member that sends again is connected", time.Second, map[uint64]float64{1: 12, 2: 21}, []uint64{1, 2}},
		{"a counter that was reset by a restart counts as growing", time.Hour, map[uint64]float64{1: 1, 2: 22}, []uint64{1, 2}},
	} {
		now = now.Add(tc.elapsed)
		if got := m.recentSenders("http://leader", tc.received); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
	now = now.Add(2 * time.Hour)
	if m.recentSenders("http://other", nil); len(m.scrapes) != 1 {
		t.Errorf("%d pages are remembered although only one member is still read", len(m.scrapes))
	}
}

func TestOnlyTheSendersOfTheLastPageAreRemembered(t *testing.T) {
	m := NewMetrics(Adapter{})
	for sender := range uint64(100) {
		m.recentSenders("http://leader", map[uint64]float64{sender: 1})
	}
	if got := len(m.scrapes["http://leader"].senders); got != 1 {
		t.Errorf("%d senders are remembered", got)
	}
}
