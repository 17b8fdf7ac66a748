package auth

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// runBatch takes the steps of one batch, and lists their types. "store" is a write of the record. etcd does not answer the step fails.
func runBatch(a State, fails Step) (steps string, record Record) {
	var taken []string
	batch := NewBatch(a, time.Time{})
	for d, ok := Next(a), true; ok; d, ok = batch.Next(a) {
		if batch.Add(d.Step) {
			taken = append(taken, "store")
		}
		taken = append(taken, strings.TrimPrefix(fmt.Sprintf("%T", d.Step), "auth."))
		if d.Step == fails {
			return strings.Join(taken, " "), batch.End(a, fails)
		}
		a.Record, _ = a.Record.With(d.Step)
		if password, isKnown := a.Observed.Acknowledged(d.Step); isKnown {
			a.Record, _ = a.Record.With(password)
		}
		a.Observed = a.Observed.After(d.Step)
	}
	return strings.Join(taken, " "), batch.End(a, Nothing{})
}

func TestBatches(t *testing.T) {
	declareMore := func(a *State) {
		a.Want.Roles = slices.Concat(roleR, []Role{{Name: "s", Permissions: []Permission{permOne}}, {Name: "t"}})
		a.Want.Users = append(a.Want.Users, User{Name: "v", Password: "A", Roles: []string{"s"}}, User{Name: "w", Password: "A"})
	}
	const roles = "RecordRole RecordRole store AddRole"
	const users = roles + " GrantPermission AddRole RecordUser RecordUser store AddUser"
	for _, tc := range []struct {
		name          string
		change        func(*State)
		fails         Step
		steps, record string
	}{
		{"new names are stored in two writes", declareMore, nil, users + " GrantRole AddUser", "r s t root u v w"},
		{"after a timeout, only that role stays recorded", declareMore, AddRole{"s"}, roles, "r s root u"},
		{"after a timeout, only that user stays recorded", declareMore, AddUser{"v", "A"}, users, "r s t root u v"},
		{"a name from an earlier batch stays recorded", func(a *State) {
			declareMore(a)
			a.Record.Users["w"] = ""
		}, AddRole{"s"}, roles, "r s root u w"},
		{"no user is recorded before it can be created", func(a *State) {
			declareMore(a)
			a.PlainClients = true
		}, nil, roles + " GrantPermission AddRole", "r s t root u"},
		{"deletions need no write before", func(a *State) { a.Want.Users, a.Want.Roles = nil, nil }, nil,
			"DeleteUser ForgetUser DeleteRole ForgetRole", "root"},
		{"a change of a password is stored first", func(a *State) { a.Want.Users = userU("B", "r") }, nil,
			"RecordUser store SetPassword", "r root u"},
		{"root gets its own observation", func(a *State) {
			declareMore(a)
			a.Want.Root = "B"
		}, nil, "RecordNext", "r root u"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			a := settledAuth()
			tc.change(&a)
			steps, record := runBatch(a, tc.fails)
			names := strings.Join(slices.Concat(record.Roles, slices.Sorted(maps.Keys(record.Users))), " ")
			if steps != tc.steps || names != tc.record {
				t.Errorf("got %q and the record %q, want %q and %q", steps, names, tc.steps, tc.record)
			}
		})
	}
}

func TestABatchPausesForLoginsEachSecond(t *testing.T) {
	for enabled, want := range map[bool][]int{true: {10, 20, 30}, false: nil} {
		a, now := State{Observed: Observed{Enabled: enabled}}, time.Unix(0, 0)
		batch := NewBatch(a, now)
		var pausedAfter []int
		for step := 1; step <= 35; step++ {
			now = now.Add(100 * time.Millisecond)
			if pause := batch.Pause(a, now); pause > 0 {
				now = now.Add(pause)
				pausedAfter = append(pausedAfter, step)
			}
		}
		if !slices.Equal(pausedAfter, want) {
			t.Errorf("authentication enabled is %t: paused after the steps %v", enabled, pausedAfter)
		}
	}
}
