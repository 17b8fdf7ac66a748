package plan

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

var defragNow = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

// describeDefrag returns a text such as "working Defragmenting b=Pending a=Pending next=b: message".
func describeDefrag(d DefragDecision) string {
	text := fmt.Sprint(d.Status, " ", d.Reason)
	for _, t := range d.Turns {
		text += fmt.Sprintf(" %s=%s", t.Member, t.Outcome)
	}
	return text + " next=" + d.Request + ": " + d.Message
}

func TestWhenAnEtcdDefragStarts(t *testing.T) {
	other := func(name string, later time.Duration) func(*DefragRun) {
		return func(r *DefragRun) { r.Unfinished = []DefragRef{r.DefragRef, {name, r.Created.Add(later)}} }
	}
	for want, change := range map[string]func(*DefragRun){
		"working Defragmenting b=Pending a=Pending next=:": other("a-later-one", time.Second),
		"waiting for the end of EtcdDefrag z-older":        other("z-older", -time.Second),
		"waiting for the end of EtcdDefrag a-twin":         other("a-twin", 0),
		"stuck DeadlineExceeded next=:":                    func(r *DefragRun) { r.Deadline = r.Now.Add(-1) },
		"waiting ClusterMissing next=:":                    func(r *DefragRun) { r.Cluster = nil },
		"waiting ClusterNotReady next=:":                   func(r *DefragRun) { r.Cluster.Members[1].Health = Silent },
		"fulfilled NothingToReclaim b=Skipped a=Skipped":   func(r *DefragRun) { r.Rule.FreeSpace = 4 << 30 },
		`names "c", but the members are a, b`:              func(r *DefragRun) { r.Rule.Only = []string{"a", "c"} },
		"stuck DefragFailed b=Failed a=Failed":             func(r *DefragRun) { r.Cluster.Space.Volume = 2 << 30 },
	} {
		r := DefragRun{DefragRef: DefragRef{"tidy", defragNow}, Now: defragNow, Cluster: &Cluster{Want: 2, ClusterID: 1, Listed: true}}
		for i, line := range []string{"a well leader database-fragmented", "b well database-fragmented"} {
			r.Cluster.Members = append(r.Cluster.Members, parseMember(t, nil, i, line))
		}
		change(&r)
		if got := describeDefrag(NextDefrag(r)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMembersTakeTurnsInAnEtcdDefrag(t *testing.T) {
	type members = map[string]DefragProgress
	done := DefragProgress{true, DefragResult{SizeBefore: 9 << 20, SizeAfter: 2 << 20, Finished: defragNow}}
	failed := DefragProgress{true, DefragResult{Reason: interrupted, Finished: defragNow}}
	past := defragNow.Add(-1)
	for want, r := range map[string]DefragRun{
		"a=Defragmented b=Pending next=b": {Members: members{"a": done, "b": {}}},
		"a=Failed b=Pending next=b":       {Members: members{"a": failed, "b": {}}},
		"fulfilled Defragmented":          {Members: members{"a": done, "b": done}},
		"which freed 7 MiB":               {Members: members{"b": done}},
		"fulfilled MemberGone a=Skipped":  {},
		"stuck DefragFailed a=Failed":     {Members: members{"a": failed, "b": done}},
		"a=Pending b=Pending next=a":      {Members: members{"a": {Begun: true}, "b": {}}, Deadline: past},
		"a=Defragmented b=Failed next=:":  {Members: members{"a": done, "b": {}}, Deadline: past},
		"has the reason QuorumLost":       {Members: members{"a": {}}, Unready: "QuorumLost"},
		"the end of EtcdSnapshot nightly": {Members: members{"a": {}}, Unready: "Defragmenting", Activities: Activities{Yes, "nightly"}},
	} {
		r.Now = defragNow
		for _, name := range []string{"a", "b"} {
			r.Turns = append(r.Turns, DefragTurn{Member: name, Outcome: DefragPending, DefragResult: DefragResult{SizeBefore: 9 << 20}})
		}
		if got := describeDefrag(NextDefrag(r)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
