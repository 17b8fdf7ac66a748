package plan

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// startupCheckWords are the values of the argument startup-check in the scenarios of testdata/next. A startup check starts etcd with new
// settings in a separate Pod, before any member gets them.
var startupCheckWords = map[string]func(*StartupCheck){
	"due":       func(r *StartupCheck) { r.Required = true },
	"passed":    func(r *StartupCheck) { r.Result = StartupPassed },
	"refused":   func(r *StartupCheck) { r.Result, r.Message = StartupRefused, "etcd does not start: invalid value" },
	"prevented": func(r *StartupCheck) { r.Result, r.Message = StartupPrevented, "ErrImagePull: not found" },
	"retry-due": func(r *StartupCheck) { r.Ago = preventedRetry },
	"not-allowed": func(r *StartupCheck) {
		r.Ignored = Condition{true, "CustomizationNotAllowed", "no member gets the new extraArgs"}
	},
	"timer-conflict": func(r *StartupCheck) {
		r.Required, r.Obstacle = false, Condition{true, "TimersTooFarApart", "a has heartbeats every 100ms, the spec asks for 1s"}
	},
	"quota-too-small": func(r *StartupCheck) { r.Required, r.Obstacle = false, QuotaBelowDatabase(4<<30, 5<<30) },
	"pod":             func(r *StartupCheck) { r.Pod.Exists, r.Pod.Current = true, true },
	"outdated-pod":    func(r *StartupCheck) { r.Pod.Exists = true },
	"deleting-pod":    func(r *StartupCheck) { r.Pod.Exists, r.Pod.Deleting = true, true },
	"stuck-pod":       func(r *StartupCheck) { r.Pod.Exists, r.Pod.Deleting, r.Pod.EndOverdueFor = true, true, podEndTimeout },
	"stopped-by-node": func(r *StartupCheck) { r.Pod.EndedByNode = true },
	"served":          func(r *StartupCheck) { r.Pod.Result = StartupPassed },
	"failed": func(r *StartupCheck) {
		r.Pod.Result, r.Pod.Message = StartupRefused, "etcd does not start: invalid value"
	},
	"image-unavailable": func(r *StartupCheck) { r.Pod.Obstacle = "ErrImagePull: not found" },
	"anti-affinity":     func(r *StartupCheck) { r.Pod.Repelled = true },
	"unschedulable":     func(r *StartupCheck) { r.Pod.SchedulerMessage = "0/3 nodes are available: 3 Insufficient memory." },
	"waiting-20s":       func(r *StartupCheck) { r.Pod.Age = pullTimeout },
	"waiting-30s":       func(r *StartupCheck) { r.Pod.Age = startupCheckHold },
}

func parseStartupCheck(t *testing.T, d *datadriven.TestData, c *Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	if a.Key != "startup-check" {
		return false
	}
	c.StartupCheck.Version = "3.7.3"
	for _, word := range a.Vals {
		set, ok := startupCheckWords[word]
		if !ok {
			d.Fatalf(t, "unknown word %q", word)
		}
		set(&c.StartupCheck)
	}
	return true
}

// startupCheckWorld is the state of a startup check, and what will happen to its Pod.
type startupCheckWorld struct {
	StartupCheck
	future     StartupCheckPod // state that the next Pod reaches
	nodeSilent bool            // the node of the Pod does not respond
}

func allStartupCheckWorlds() (all []startupCheckWorld) {
	futures := []StartupCheckPod{
		{Result: StartupPassed}, {Result: StartupRefused, Message: "no"}, {Result: StartupPrevented, Message: "gone"},
		{Obstacle: "ErrImagePull", Age: pullTimeout}, {EndedByNode: true},
	}
	pods := []StartupCheckPod{
		{}, {Exists: true}, {Exists: true, Deleting: true}, {Exists: true, Current: true}, {Exists: true, Deleting: true, Current: true},
	}
	for _, due := range []bool{true, false} {
		for _, result := range []StartupResult{StartupUnknown, StartupPassed, StartupRefused, StartupPrevented} {
			for _, ago := range []time.Duration{0, preventedRetry} {
				for _, now := range pods {
					for _, future := range futures {
						r := StartupCheck{Required: due, Result: result, Ago: ago, Pod: now}
						all = append(all, startupCheckWorld{StartupCheck: r, future: future})
						for _, ended := range futures {
							pod := ended
							pod.Exists, pod.Deleting, pod.Current = now.Exists, now.Deleting, now.Current
							if now.Exists {
								r.Pod = pod
								all = append(all, startupCheckWorld{StartupCheck: r, future: future})
							}
						}
					}
				}
			}
		}
	}
	for _, w := range slices.Clone(all) {
		w.nodeSilent = true
		all = append(all, w)
	}
	return all
}

// act takes a step, or returns an error if the step is wrong.
func (w *startupCheckWorld) act(s Step) error {
	switch s := s.(type) {
	case StartStartupCheck:
		if w.Pod.Exists || !w.Required {
			return fmt.Errorf("a second Pod, or an unnecessary one: %+v", w.StartupCheck)
		}
		w.Pod = StartupCheckPod{Exists: true, Current: true}
	case EndStartupCheck:
		if s.Forced {
			if w.Pod.EndOverdueFor < podEndTimeout {
				return fmt.Errorf("the Pod is deleted by force too early: %+v", w.Pod)
			}
			w.Pod, w.nodeSilent = StartupCheckPod{}, false // the next Pod runs on another node
			return nil
		}
		if w.Pod.Current && w.Pod.Result != StartupUnknown && !w.Pod.EndedByNode && !w.isSettled() {
			return fmt.Errorf("the result is not recorded: %+v", w.StartupCheck)
		}
		w.Pod.Deleting = true
	case RecordStartupCheck:
		if result, _ := w.Pod.outcome(); !w.Pod.Current || w.Pod.EndedByNode || s.Result != result || result == StartupUnknown {
			return fmt.Errorf("the result %v is recorded for %+v", s.Result, w.Pod)
		}
		w.Result, w.Message, w.Ago = s.Result, s.Message, 0
	}
	return nil
}

// tick lets the kubelet continue: a deleted Pod is gone, and a running one reaches its result.
func (w *startupCheckWorld) tick() {
	switch p := &w.Pod; {
	case p.Deleting && w.nodeSilent:
		p.EndOverdueFor = podEndTimeout
	case p.Deleting:
		*p = StartupCheckPod{}
	case p.Exists && p.Current && p.Result == StartupUnknown && !p.EndedByNode:
		p.Result, p.Message, p.EndedByNode = w.future.Result, w.future.Message, w.future.EndedByNode
		p.Obstacle, p.Age = w.future.Obstacle, w.future.Age
		w.future.EndedByNode = false // the next Pod runs on another node
		if p.EndedByNode {
			w.future.Result = StartupPassed
		}
	}
}

// TestStartupCheckAlwaysEnds starts in every state that a crash of the operator or a node may leave.
func TestStartupCheckAlwaysEnds(t *testing.T) {
	for _, w := range allStartupCheckWorlds() {
		begun := w
		for n := 0; ; n++ {
			d, acts := runStartupCheck(Cluster{StartupCheck: w.StartupCheck})
			if err := w.act(d.Step); acts && err != nil {
				t.Fatalf("from %+v: %v", begun, err)
			}
			if before := w; !acts {
				if w.tick(); before == w {
					break
				}
			}
			if n > 20 {
				t.Fatalf("from %+v the check never ends: %+v", begun, w)
			}
		}
		if w.Pod.Exists || w.Required && w.Result == StartupUnknown {
			t.Errorf("from %+v the check ends in %+v", begun, w)
		}
	}
}

// TestTimerConflict compares wanted timers with those of an existing member. Each is a heartbeat interval and an election timeout, in ms.
// They conflict if a timer changes by more than a factor of 5, or if an election timeout is shorter than 3 heartbeats of the other side.
func TestTimerConflict(t *testing.T) {
	of := func(heartbeat, election int) Timers {
		return Timers{"a", time.Duration(heartbeat) * time.Millisecond, time.Duration(election) * time.Millisecond}
	}
	for _, tc := range []struct {
		name         string
		wanted, have Timers
		conflict     bool
	}{
		{"the same", of(100, 1000), of(100, 1000), false},
		{"three times as long", of(300, 3000), of(100, 1000), false},
		{"a third as long", of(100, 1000), of(300, 3000), false},
		{"heartbeats too rare for the current timeout", of(400, 4000), of(100, 1000), true},
		{"heartbeats too rare for the new timeout", of(100, 1000), of(400, 4000), true},
		{"five times the timeout", of(100, 5000), of(100, 1000), false},
		{"more than five times the timeout", of(100, 5001), of(100, 1000), true},
		{"a sixth of the heartbeat interval", of(50, 1000), of(300, 3000), true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if why := TimerConflict(tc.wanted, []Timers{tc.wanted, tc.have}); (why != "") != tc.conflict {
				t.Errorf("got %q", why)
			}
		})
	}
}
