package agent

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// newSource returns a healthy member that a snapshot could be taken from, and applies change to its status. The cluster has the ID c1,
// and its leader the ID 1.
func newSource(name string, id uint64, change func(*etcd.Status)) memberSource {
	s := memberSource{
		Member: name, status: etcd.Status{ClusterID: 0xc1, MemberID: id, Leader: 1, RaftAppliedIndex: 5000},
	}
	if change != nil {
		change(&s.status)
	}
	return s
}

func TestHealthyAndRecentFollowersArePreferred(t *testing.T) {
	leader := newSource("leader", 1, nil)
	follower := newSource("follower", 2, nil)
	ahead := newSource("ahead", 3, func(s *etcd.Status) { s.RaftAppliedIndex = 5001 })
	lagging := newSource("lagging", 4, func(s *etcd.Status) { s.RaftAppliedIndex = 3000 })
	preferred := newSource("preferred", 1, func(s *etcd.Status) { s.RaftAppliedIndex = 3000 })
	preferred.Preferred = true
	ailing := newSource("ailing", 5, func(s *etcd.Status) { s.Errors = []string{"alarm:NOSPACE"} })
	for _, tc := range []struct {
		claim string
		found []memberSource
		want  string
	}{
		{"followers come before the leader", []memberSource{leader, follower}, "follower leader"},
		{"the follower with the most recent data comes first", []memberSource{follower, ahead}, "ahead follower"},
		{"members with errors come after the leader, and lagging ones last", []memberSource{lagging, ailing, leader}, "leader ailing lagging"},
		{"the member that the operator prefers comes before all others", []memberSource{follower, preferred}, "preferred follower"},
		{"a lagging member is used if there is no other", []memberSource{lagging}, "lagging"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			sortSources(tc.found)
			var got []string
			for _, s := range tc.found {
				got = append(got, s.Member)
			}
			if strings.Join(got, " ") != tc.want {
				t.Errorf("got %v, want %s", got, tc.want)
			}
		})
	}
}

func TestUnfitMembersAreNotUsed(t *testing.T) {
	corrupt := func(id uint64) func(*etcd.Status) {
		return func(s *etcd.Status) { s.Alarms = []etcd.Alarm{{MemberID: id, Type: etcd.AlarmCorrupt}} }
	}
	for _, tc := range []struct {
		claim string
		s     memberSource
		fit   bool
	}{
		{"a follower is fit", newSource("a", 2, nil), true},
		{"the leader is fit", newSource("a", 1, nil), true},
		{"a member is fit while another one is corrupt", newSource("a", 2, corrupt(3)), true},
		{"a corrupt member is not", newSource("a", 2, corrupt(2)), false},
		{"a learner is not", newSource("a", 2, func(s *etcd.Status) { s.Learner = true }), false},
		{"a member of another cluster is not", newSource("a", 2, func(s *etcd.Status) { s.ClusterID = 0xbad }), false},
		{"a member without a leader is not", newSource("a", 2, func(s *etcd.Status) { s.Leader = 0 }), false},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			if err := checkSource(tc.s, "c1"); (err == nil) != tc.fit {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestAccessIsDeniedOnlyIfAllMembersRejectTheCredentials(t *testing.T) {
	denied, gone := fmt.Errorf("a: %w", etcd.ErrAuthFailed), fmt.Errorf("b: %w", etcd.ErrUnreachable)
	for _, tc := range []struct {
		claim string
		errs  []error
		want  task.Reason
	}{
		{"no login finishes", []error{etcd.ErrLoginUnanswered}, task.NoHealthyMember},
		{"all members reject the credentials", []error{denied, denied}, task.EtcdAccessDenied},
		{"one member rejects them, the other does not answer", []error{denied, gone}, task.NoHealthyMember},
		{"there are no members", nil, task.NoHealthyMember},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			err := noSourceError(tc.errs)
			if got := reasonOf(t.Context(), err); got != tc.want || !errors.Is(err, errNoSource) {
				t.Errorf("got %s: %v", got, err)
			}
		})
	}
}

func TestAgentAsksAgainUntilTheNetworkAdmitsIt(t *testing.T) {
	for patience, want := range map[time.Duration]error{0: etcd.ErrUnreachable, time.Hour: etcd.ErrAuthFailed} {
		results := []error{etcd.ErrUnreachable, etcd.ErrUnreachable, etcd.ErrAuthFailed}
		a := &Agent{RetryTimeout: patience, Getenv: func(string) string { return "" }, Dial: func(etcd.Target) (_ etcd.Saver, err error) {
			err, results = results[0], results[1:]
			return nil, err
		}}
		if got := a.readStatuses(t.Context(), task.Task{Endpoints: []task.Endpoint{{Member: "m"}}}, nil); !errors.Is(got[0].err, want) {
			t.Errorf("with a patience of %s: got %v, want %v", patience, got[0].err, want)
		}
	}
}
