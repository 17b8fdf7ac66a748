package agent

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// leaderOf returns the leader of the members, according to the leader itself.
func leaderOf(t *testing.T, of []*member) *member {
	t.Helper()
	var leader *member
	eventually(t, "have a leader", func() error {
		for _, m := range of {
			ctx, end := context.WithTimeout(t.Context(), time.Second)
			status, err := m.client.Status(ctx, m.url)
			end()
			if err == nil && status.Leader == status.Header.MemberId {
				leader = m
				return nil
			}
		}
		return errors.New("there is no leader")
	})
	return leader
}

// awaitRevision waits until all members have applied a revision. A write is acknowledged earlier, when a majority has stored it.
func awaitRevision(t *testing.T, members []*member, revision int64) {
	t.Helper()
	for _, m := range members {
		eventually(t, "catch up", func() error {
			status, err := m.client.Status(t.Context(), m.url)
			if err == nil && status.Header.Revision < revision {
				err = fmt.Errorf("the member is at revision %d", status.Header.Revision)
			}
			return err
		})
	}
}

// TestAStreamSurvivesAChangeOfTheLeader changes the leader while a follower, the source, streams a snapshot. The snapshot must contain
// the state at the beginning of the stream.
func TestAStreamSurvivesAChangeOfTheLeader(t *testing.T) {
	etcdtest.NeedReal(t)
	for scenario, change := range map[string]func(t *testing.T, members []*member, leader, source *member){
		"the leader is killed": func(t *testing.T, members []*member, leader, _ *member) {
			t.Helper()
			_ = leader.process.Process.Kill()
			_ = leader.process.Wait()
			var left []*member
			for _, m := range members {
				if m != leader {
					left = append(left, m)
				}
			}
			leaderOf(t, left)
		},
		"the source becomes the leader": func(t *testing.T, members []*member, _, source *member) {
			t.Helper()
			eventually(t, "move the leader", func() error {
				status, err := source.client.Status(t.Context(), source.url)
				if now := leaderOf(t, members); err == nil && now != source {
					_, err = now.client.MoveLeader(t.Context(), status.Header.MemberId)
				}
				return err
			})
			leaderOf(t, []*member{source})
		},
	} {
		t.Run(scenario, func(t *testing.T) {
			members := startCluster(t, "3.6.16", 3)
			leaderOf(t, members).put(t, 40, 1<<20)
			awaitRevision(t, members, 41)
			for name := "nightly"; !saveDuringChange(t, members, name, change); name += "-again" {
				t.Log("saving again, because the snapshot came from the leader after an election")
			}
		})
	}
}

// saveDuringChange saves a snapshot while the leader changes. It returns false if the leader itself was the source, so that the test must
// be repeated.
func saveDuringChange(
	t *testing.T, members []*member, name string, change func(t *testing.T, members []*member, leader, source *member),
) bool {
	t.Helper()
	w := newTestAgent(t)
	what := saveTask(members[0], v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
	what.Snapshot, what.Endpoints = name, nil
	var leader *member // the leader in the middle of the stream, before the change
	for i, m := range members {
		wire := newFaultProxy(t, m.url)
		wire.set(func(piece *packet) {
			if piece.back && piece.offset > 20<<20 && leader == nil { // only one member streams, so the variable leader needs no lock
				if leader = leaderOf(t, members); leader != m {
					change(t, members, leader, m)
				}
			}
		})
		what.Endpoints = append(what.Endpoints, task.Endpoint{Member: string(rune('a' + i)), URL: wire.url})
	}
	saved := w.succeeds(t, task.Save, what)
	source := members[saved.Member[0]-'a']
	if leader == nil {
		t.Fatalf("the stream of %s ended before the test could change the leader", saved.Member)
	}
	if got := source.hash(t, saved.Revision); saved.Revision != 41 || got != saved.HashKV {
		t.Errorf("got %+v, but the member has hash %s", saved, got)
	}
	return source != leader
}
