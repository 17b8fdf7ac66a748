package defrag

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var testNow = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

// describe returns a text such as "working Defragmenting b=Pending a=Pending next=b: message".
func describe(d Decision) string {
	text := fmt.Sprint(d.Status, " ", d.Reason)
	for _, t := range d.MemberRuns {
		text += fmt.Sprintf(" %s=%s", t.Member, t.Outcome)
	}
	return text + " next=" + d.Request + ": " + d.Message
}

func fragmented(name string, id uint64, health model.Health) model.Member {
	m := model.Member{Name: name, ID: id,
		Role:    model.Voter,
		Health:  health,
		DBSize:  2000 << 20,
		DBInUse: 100 << 20}
	return m
}

func TestWhenAnEtcdDefragStarts(t *testing.T) {
	other := func(name string, later time.Duration) func(*Run) {
		return func(r *Run) { r.Unfinished = []Ref{r.Ref, {name, r.Created.Add(later)}} }
	}
	for want, change := range map[string]func(*Run){
		"working Defragmenting b=Pending a=Pending next=:": other("a-later-one", time.Second),
		"waiting for EtcdDefrag z-older to finish":         other("z-older", -time.Second),
		"waiting for EtcdDefrag a-twin to finish":          other("a-twin", 0),
		"stuck DeadlineExceeded next=:":                    func(r *Run) { r.Deadline = r.Now.Add(-1) },
		"waiting ClusterMissing next=:":                    func(r *Run) { r.Cluster = nil },
		"waiting ClusterNotReady next=:":                   func(r *Run) { r.Cluster.Members[1].Health = model.Silent },
		"fulfilled NothingToReclaim b=Skipped a=Skipped":   func(r *Run) { r.Rule.FreeSpace = 4 << 30 },
		`names "c", but the members are a, b`:              func(r *Run) { r.Rule.Only = []string{"a", "c"} },
		"stuck DefragFailed b=Failed a=Failed":             func(r *Run) { r.Cluster.Space.Volume = 2 << 30 },
	} {
		r := Run{Ref: Ref{"tidy", testNow}, Now: testNow, Cluster: &model.Cluster{Want: 2, ClusterID: 1, HasMemberList: true}}
		r.Cluster.Members = []model.Member{fragmented("a", 1, model.Leads), fragmented("b", 2, model.Serves)}
		change(&r)
		if got := describe(Next(r)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMembersTakeTurnsInAnEtcdDefrag(t *testing.T) {
	type members = map[string]Progress
	done := Progress{true, Result{SizeBefore: 9 << 20, SizeAfter: 2 << 20, Finished: testNow}}
	failed := Progress{true, Result{Reason: "Interrupted", Finished: testNow}}
	past := testNow.Add(-1)
	saving := model.Activities{SnapshotRunning: model.Yes, Snapshot: "nightly"}
	for want, r := range map[string]Run{
		"a=Defragmented b=Pending next=b": {Members: members{"a": done, "b": {}}},
		"a=Failed b=Pending next=b":       {Members: members{"a": failed, "b": {}}},
		"fulfilled Defragmented":          {Members: members{"a": done, "b": done}},
		"which freed 7 MiB":               {Members: members{"b": done}},
		"fulfilled MemberGone a=Skipped":  {},
		"stuck DefragFailed a=Failed":     {Members: members{"a": failed, "b": done}},
		"a=Pending b=Pending next=a":      {Members: members{"a": {Begun: true}, "b": {}}, Deadline: past},
		"a=Defragmented b=Failed next=:":  {Members: members{"a": done, "b": {}}, Deadline: past},
		"the restart of a waits":          {Members: members{"a": {}}, ReadyMessage: "the restart of a waits"},
		"has the reason QuorumLost":       {Members: members{"a": {}}, UnreadyReason: "QuorumLost"},
		"EtcdSnapshot nightly to finish":  {Members: members{"a": {}}, UnreadyReason: "Defragmenting", Activities: saving},
	} {
		r.Now = testNow
		for _, name := range []string{"a", "b"} {
			r.MemberRuns = append(r.MemberRuns, MemberRun{Member: name, Outcome: Pending, SizeBefore: 9 << 20})
		}
		if got := describe(Next(r)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
