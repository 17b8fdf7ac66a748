package etcdfake

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// entry is an entry of a Raft log. Entries are linked backwards, so an entry also stands for the whole log that ends with it. A nil entry
// is the empty log.
type entry struct {
	prev        *entry
	index, term uint64
	state       *state // after this entry was applied
	key         string // the key that this entry writes; empty if it writes none
	writes      int64  // entries with a key, up to this one
}

// state is the result of applying a log, apart from the keys. It is never modified.
type state struct {
	members      []etcd.Member // ordered by ID
	removed      []uint64
	alarms       []etcd.Alarm
	auth         authStore
	hiddenLogins uint64 // entries that reported indexes leave out
	compact      int64  // revision of the last compaction
	compactions  int64  // their number
	unhashed     int64  // revision of the last one that began during another, so that no member has stored its hash
	version      string // of the cluster, MAJOR.MINOR; empty until it is decided
	target       string // of the current downgrade, MAJOR.MINOR; empty if there is none
	alarmsLifted bool   // 3.5 only: alarms are raised but do not stop writes, because another alarm was disarmed
}

// lastIndex returns the index of the last entry.
func (e *entry) lastIndex() uint64 {
	if e == nil {
		return 0
	}
	return e.index
}

// revision returns the revision of the key space: 1 if it is empty, plus one for each write.
func (e *entry) revision() int64 {
	if e == nil {
		return 1
	}
	return 1 + e.writes
}

// reportedIndex returns the index that callers get to see.
func (e *entry) reportedIndex() uint64 { return e.lastIndex() - e.lastState().hiddenLogins }

// lastState returns the state after the last entry.
func (e *entry) lastState() *state {
	if e == nil {
		return &state{}
	}
	return e.state
}

// newer reports whether e is more up to date than other (etcd: raft.(*raftLog).isUpToDate).
func (e *entry) newer(other *entry) bool {
	if e == nil || other == nil {
		return e != nil
	}
	if e.term != other.term {
		return e.term > other.term
	}
	return e.index > other.index
}

// continues reports whether the log e begins with the log other.
func (e *entry) continues(other *entry) bool {
	for e.lastIndex() > other.lastIndex() {
		e = e.prev
	}
	return e == other
}

func (e *entry) append(term uint64, s *state, key string) *entry {
	next := &entry{prev: e, index: e.lastIndex() + 1, term: term, state: s, key: key, writes: e.revision() - 1}
	if key != "" {
		next.writes++
	}
	return next
}

// initialLog returns the log that all initial members start with (etcd: bootstrap.go, bootstrapRaftFromCluster).
func initialLog(initial []etcd.Member) *entry {
	var e *entry
	for _, m := range initial {
		e = e.append(1, &state{members: byID(append(slices.Clone(e.lastState().members), m))}, "")
	}
	return e
}

func (s *state) member(id uint64) (etcd.Member, bool) {
	for _, m := range s.members {
		if m.ID == id {
			return m, true
		}
	}
	return etcd.Member{}, false
}

func (s *state) votes(id uint64) bool {
	m, listed := s.member(id)
	return listed && !m.Learner
}

func (s *state) voters() []etcd.Member {
	return slices.DeleteFunc(slices.Clone(s.members), func(m etcd.Member) bool { return m.Learner })
}

func (s *state) majority() int { return quorum.Size(len(s.voters())) }

// The functions below check a change as api/membership.(*RaftCluster).ValidateConfigurationChange does when etcd applies it.

// add returns the state with m as a learner. If its ID was used before, etcd answers that the member was removed or exists already.
func (s *state) add(m etcd.Member) (*state, error) {
	if slices.Contains(s.removed, m.ID) {
		return nil, etcd.ErrMemberNotFound
	}
	learners := 0
	for _, other := range s.members {
		if other.ID == m.ID || slices.Contains(other.PeerURLs, m.PeerURLs[0]) {
			return nil, etcd.ErrPeerURLExists
		}
		if other.Learner {
			learners++
		}
	}
	if m.Learner && learners > 0 { // etcd: api/membership.ValidateMaxLearnerConfig
		return nil, etcd.ErrTooManyLearners
	}
	return s.with(append(slices.Clone(s.members), m)), nil
}

func (s *state) promote(id uint64) (*state, error) {
	m, listed := s.member(id)
	if !listed {
		return nil, etcd.ErrMemberNotFound
	}
	if !m.Learner {
		return nil, etcd.ErrNotLearner
	}
	m.Learner = false
	return s.replace(m), nil
}

func (s *state) updatePeerURL(id uint64, peerURL string) (*state, error) {
	m, listed := s.member(id)
	if !listed {
		return nil, etcd.ErrMemberNotFound
	}
	for _, other := range s.members {
		if other.ID != id && slices.Contains(other.PeerURLs, peerURL) {
			return nil, etcd.ErrPeerURLExists
		}
	}
	m.PeerURLs = []string{peerURL}
	return s.replace(m), nil
}

func (s *state) remove(id uint64) (*state, error) {
	if _, listed := s.member(id); !listed {
		return nil, etcd.ErrMemberNotFound
	}
	next := s.with(slices.DeleteFunc(slices.Clone(s.members), func(m etcd.Member) bool { return m.ID == id }))
	next.removed = append(slices.Clone(s.removed), id)
	return next, nil
}

func (s *state) replace(m etcd.Member) *state {
	members := slices.Clone(s.members)
	members[slices.IndexFunc(members, func(old etcd.Member) bool { return old.ID == m.ID })] = m
	return s.with(members)
}

func (s *state) with(members []etcd.Member) *state {
	next := *s
	next.members = byID(members)
	return &next
}

func byID(members []etcd.Member) []etcd.Member {
	slices.SortFunc(members, func(a, b etcd.Member) int {
		if a.ID < b.ID {
			return -1
		}
		return 1
	})
	return members
}
