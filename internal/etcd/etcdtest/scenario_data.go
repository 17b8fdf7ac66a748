package etcdtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Texts of the errors of writes while an alarm is raised.
const (
	refusedCorrupt = "corrupt cluster"
	refusedNoSpace = "database space exceeded"
)

// writeTime is the longest time until etcd has written acknowledged entries from its log to its database.
const writeTime = 500 * time.Millisecond

// comparingHashes is the scenario that checks when members return a hash of their data, and when their hashes are equal.
func comparingHashes(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	c.formCluster(t, names...)
	wantOK(t, "put", c.h.Put(t, "a", 10))

	step(t, "members with equal data have equal hashes at each revision", func(t *testing.T) {
		last := c.wantEqualHashes(t, 11, 0, names...)
		if last != c.wantEqualHashes(t, 11, 11, names...) {
			t.Error("the hash of the latest revision depends on whether its number is given")
		}
		if last == c.wantEqualHashes(t, 6, 6, names...) {
			t.Error("an earlier revision has the same hash")
		}
	})
	step(t, "a future revision has no hash", func(t *testing.T) {
		_, err := c.dial(t, "b").HashKV(within(t, timeout), 12)
		wantErr(t, "hash", err, etcd.ErrFutureRevision)
	})
	step(t, "a compacted revision has no hash, and each hash contains the revision of the last compaction", func(t *testing.T) {
		c.h.Compact(t, "a", 6)
		for _, name := range names {
			c.eventually(t, "compact "+name, func() error {
				_, err := c.dial(t, name).HashKV(within(t, timeout), 5)
				if !errors.Is(err, etcd.ErrCompacted) {
					return fmt.Errorf("got %w, want %w", err, etcd.ErrCompacted)
				}
				return nil
			})
			if hash := c.hash(t, name, 0); hash.CompactRevision != 6 {
				t.Errorf("the hash of %s begins at revision %d, want 6", name, hash.CompactRevision)
			}
		}
		c.wantEqualHashes(t, 11, 0, names...)
	})
	step(t, "a learner does not return hashes", func(t *testing.T) {
		added := c.add(t, "a", "d")
		c.join(t, "d", names...)
		_, err := c.dial(t, "d").HashKV(within(t, timeout), 0)
		wantErr(t, "hash", err, etcd.ErrLearnerRefuses)
		c.remove(t, "a", added.ID)
	})
	step(t, "a member with other data has another hash", func(t *testing.T) {
		c.corrupt(t, "b")
		others := c.wantEqualHashes(t, 11, 0, "a", "c")
		if c.hash(t, "b", 0) == others {
			t.Error("member b has the same hash as the others, although its data differs")
		}
	})
	step(t, "a member returns its hash without a quorum", func(t *testing.T) {
		before := c.hash(t, "c", 0)
		c.h.Kill(t, "a")
		c.h.Kill(t, "b")
		c.h.Pass(noticeTime)
		if after := c.hash(t, "c", 0); after != before {
			t.Errorf("got %+v, want %+v", after, before)
		}
	})
}

// corrupt stops a member, changes values in its database, and starts it again.
func (c *cluster) corrupt(t testing.TB, name string) {
	t.Helper()
	c.h.Pass(writeTime)
	c.h.Kill(t, name)
	c.h.Corrupt(t, name)
	c.restart(t, name)
	c.waitServing(t, name)
}

func (c *cluster) hash(t testing.TB, name string, revision int64) etcd.HashKV {
	t.Helper()
	hash, err := c.dial(t, name).HashKV(within(t, timeout), revision)
	wantOK(t, "hash the data of "+name, err)
	return hash
}

// wantEqualHashes waits until the members have reached revision, and requests their hashes up to asked (0 means the latest). The hashes
// must be equal and end at revision.
func (c *cluster) wantEqualHashes(t testing.TB, revision, asked int64, names ...string) etcd.HashKV {
	t.Helper()
	first := etcd.HashKV{}
	for i, name := range names {
		c.eventually(t, name+" reach the revision", func() error {
			if s := c.status(t, name); s.Revision < revision {
				return fmt.Errorf("it is at %d", s.Revision)
			}
			return nil
		})
		hash := c.hash(t, name, asked)
		if i == 0 {
			first = hash
		}
		if hash != first || hash.Revision != revision {
			t.Errorf("%s has %+v, and %s has %+v at revision %d", names[0], first, name, hash, revision)
		}
	}
	return first
}

// replacingCorruptMember replaces a member whose data differs, while the alarm CORRUPT is raised.
func replacingCorruptMember(t *testing.T, c *cluster) {
	c.checkAtCompaction = true
	c.formCluster(t, "a", "b", "c")
	via, followers := c.roles(t, "a", "b", "c")
	bad, good, badID := followers[0], followers[1], c.id(t, via, followers[0])
	wantOK(t, "put", c.h.Put(t, via, 20))
	c.corrupt(t, bad)
	alarm := etcd.Alarm{Type: etcd.AlarmCorrupt}
	if featuresOf(c.h.Version()).namesCorrupt {
		alarm.MemberID = badID
	}

	step(t, "after a compaction the alarm is raised", func(t *testing.T) {
		c.h.Compact(t, via, c.status(t, via).Revision)
		c.eventually(t, "raise an alarm", func() error {
			if raised := c.status(t, good).Alarms; !slices.Equal(raised, []etcd.Alarm{alarm}) {
				return fmt.Errorf("%v is raised, want %v", raised, alarm)
			}
			return nil
		})
	})
	step(t, "while the alarm is raised, writes are refused and everything else works", func(t *testing.T) {
		wantRefused(t, c.h.Put(t, via, 1), refusedCorrupt)
		for _, name := range []string{via, good, bad} {
			wantOK(t, "read", c.dial(t, name).Read(within(t, timeout)))
			wantOK(t, "read locally", c.dial(t, name).ReadLocal(within(t, timeout)))
			c.list(t, name)
		}
		if c.hash(t, bad, 0) == c.wantEqualHashes(t, 21, 0, via, good) {
			t.Errorf("%s has the same hash as the others", bad)
		}
	})
	all := []string{via, good, bad}
	c.stepWithLeader(t, "while the alarm is raised, leadership can move", all, func(t testing.TB, leader string, followers []string) {
		undamaged := slices.DeleteFunc(followers, func(name string) bool { return name == bad })
		wantOK(t, "move leader", c.dial(t, leader).MoveLeader(within(t, timeout), c.id(t, leader, undamaged[0])))
	})
	step(t, "while the alarm is raised, a restarted member serves", func(t *testing.T) {
		c.h.Kill(t, bad)
		c.restart(t, bad)
		c.waitServing(t, bad)
	})
	step(t, "the damaged member can be removed and replaced", func(t *testing.T) {
		c.h.Kill(t, bad)
		c.h.Pass(noticeTime)
		c.remove(t, via, badID)
		added := c.add(t, via, "d")
		c.join(t, "d", via, good)
		c.promote(t, via, added.ID)
		c.wantEqualHashes(t, 21, 0, via, good, "d")
	})
	step(t, "the alarm remains after the removal, and can be disarmed", func(t *testing.T) {
		if raised := c.status(t, "d").Alarms; !slices.Equal(raised, []etcd.Alarm{alarm}) {
			t.Errorf("%v is raised, want %v", raised, alarm)
		}
		wantOK(t, "disarm", c.dial(t, via).Disarm(within(t, timeout), alarm))
		wantOK(t, "put", c.h.Put(t, via, 1))
		if raised := c.status(t, via).Alarms; len(raised) > 0 {
			t.Errorf("%v is still raised", raised)
		}
	})
}

func wantRefused(t testing.TB, err error, reason string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("got %v, want an error with %q", err, reason)
	}
}

// separateAlarms raises NOSPACE and CORRUPT together, and checks that each is disarmed on its own.
func separateAlarms(t *testing.T, c *cluster) {
	c.formCluster(t, "a", "b", "c")
	noSpace := etcd.Alarm{MemberID: c.id(t, "a", "a"), Type: etcd.AlarmNoSpace}
	corrupt := etcd.Alarm{MemberID: c.id(t, "a", "b"), Type: etcd.AlarmCorrupt}
	raised := func(t *testing.T, want ...etcd.Alarm) {
		t.Helper()
		listed, err := c.dial(t, "a").Alarms(within(t, timeout))
		wantOK(t, "list alarms", err)
		if !sameAlarms(listed, want) || !sameAlarms(c.status(t, "a").Alarms, want) {
			t.Errorf("%v are listed and %v are in the status, want %v", listed, c.status(t, "a").Alarms, want)
		}
	}
	c.h.RaiseAlarm(t, "a", etcd.AlarmNoSpace)
	wantRefused(t, c.h.Put(t, "a", 1), refusedNoSpace)
	c.h.RaiseAlarm(t, "b", etcd.AlarmCorrupt)

	step(t, "disarming an alarm that is not raised succeeds and changes nothing", func(t *testing.T) {
		for _, notRaised := range []etcd.Alarm{
			{MemberID: unknownID, Type: etcd.AlarmCorrupt}, {MemberID: corrupt.MemberID, Type: etcd.AlarmNoSpace}, {Type: etcd.AlarmCorrupt},
		} {
			wantOK(t, "disarm", c.dial(t, "a").Disarm(within(t, timeout), notRaised))
		}
		raised(t, noSpace, corrupt)
	})
	step(t, "disarming an unknown alarm fails and changes nothing", func(t *testing.T) {
		for _, kind := range []etcd.AlarmType{"", "NONE", "FIRE"} {
			if err := c.dial(t, "a").Disarm(within(t, timeout), etcd.Alarm{Type: kind}); err == nil {
				t.Errorf("%q was disarmed", kind)
			}
		}
		raised(t, noSpace, corrupt)
	})
	step(t, "disarming one alarm leaves the other one raised", func(t *testing.T) {
		wantOK(t, "disarm", c.dial(t, "c").Disarm(within(t, timeout), corrupt))
		raised(t, noSpace)
		if featuresOf(c.h.Version()).separateAlarms {
			wantRefused(t, c.h.Put(t, "a", 1), refusedNoSpace)
		} else {
			wantOK(t, "put", c.h.Put(t, "a", 1)) // 3.5 refuses writes again once a member restarts
		}
	})
	step(t, "writes succeed after the second alarm is disarmed too", func(t *testing.T) {
		wantOK(t, "disarm", c.dial(t, "a").Disarm(within(t, timeout), noSpace))
		raised(t)
		wantOK(t, "put", c.h.Put(t, "a", 1))
	})
	step(t, "without a quorum nothing is disarmed", func(t *testing.T) {
		c.h.RaiseAlarm(t, "b", etcd.AlarmCorrupt)
		c.h.Kill(t, "b")
		c.h.Kill(t, "c")
		wantErr(t, "disarm", c.dialNow(t, "a").Disarm(within(t, deadline), corrupt), etcd.ErrAmbiguous)
	})
}

func sameAlarms(a, b []etcd.Alarm) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(alarm etcd.Alarm) bool { return !slices.Contains(b, alarm) })
}

// checkingDataAtStart restarts members that compare their data with their peers before they serve.
func checkingDataAtStart(t *testing.T, c *cluster) {
	c.checkAtStart = true
	c.formCluster(t, "a", "b", "c")
	_, followers := c.roles(t, "a", "b", "c")
	bad, good := followers[0], followers[1]
	wantOK(t, "put", c.h.Put(t, "a", 30))
	c.h.Pass(writeTime)

	step(t, "a member with equal data starts", func(t *testing.T) {
		c.h.Kill(t, good)
		c.restart(t, good)
		c.waitServing(t, good)
	})
	step(t, "a member with other data does not start", func(t *testing.T) {
		c.h.Kill(t, bad)
		c.h.Corrupt(t, bad)
		c.restart(t, bad)
		wantExit(t, c.waitExit(t, bad), 1, "found data inconsistency with peers")
	})
	step(t, "an undamaged member does not start while the damaged one runs", func(t *testing.T) {
		unchecked := c.args[bad]
		unchecked.CheckAtStart = false
		c.h.Start(t, unchecked)
		c.waitServing(t, bad)
		c.h.Kill(t, good)
		c.restart(t, good)
		wantExit(t, c.waitExit(t, good), 1, "found data inconsistency with peers")
	})
}
