package lifecycle

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// startupCheckWorld is the state of a startup check, and what will happen to its Pod.
type startupCheckWorld struct {
	model.StartupCheck
	future     model.StartupCheckPod // state that the next Pod reaches
	nodeSilent bool                  // the node of the Pod does not respond
}

func allStartupCheckWorlds() (all []startupCheckWorld) {
	futures := []model.StartupCheckPod{
		{Result: model.StartupPassed}, {Result: model.StartupRefused, Message: "no"}, {Result: model.StartupPrevented, Message: "gone"},
		{Obstacle: "ErrImagePull", Age: PullTimeout}, {EndedByNode: true},
	}
	pods := []model.StartupCheckPod{
		{}, {Exists: true}, {Exists: true, Deleting: true}, {Exists: true, Current: true}, {Exists: true, Deleting: true, Current: true},
	}
	for _, due := range []bool{true, false} {
		for _, result := range []model.StartupResult{model.StartupUnknown, model.StartupPassed, model.StartupRefused, model.StartupPrevented} {
			for _, ago := range []time.Duration{0, PreventedRetry} {
				for _, now := range pods {
					for _, future := range futures {
						r := model.StartupCheck{Required: due, Result: result, Ago: ago, Pod: now}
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
func (w *startupCheckWorld) act(s model.Step) error {
	switch s := s.(type) {
	case model.StartStartupCheck:
		if w.Pod.Exists || !w.Required {
			return fmt.Errorf("a second Pod, or an unnecessary one: %+v", w.StartupCheck)
		}
		w.Pod = model.StartupCheckPod{Exists: true, Current: true}
	case model.EndStartupCheck:
		if s.Forced {
			if w.Pod.EndOverdueFor < PodEndTimeout {
				return fmt.Errorf("the Pod is deleted by force too early: %+v", w.Pod)
			}
			w.Pod, w.nodeSilent = model.StartupCheckPod{}, false // the next Pod runs on another node
			return nil
		}
		if w.Pod.Current && w.Pod.Result != model.StartupUnknown && !w.Pod.EndedByNode && !isCheckSettled(w.StartupCheck) {
			return fmt.Errorf("the result is not recorded: %+v", w.StartupCheck)
		}
		w.Pod.Deleting = true
	case model.RecordStartupCheck:
		if result, _ := checkOutcome(w.Pod); !w.Pod.Current || w.Pod.EndedByNode || s.Result != result || result == model.StartupUnknown {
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
		p.EndOverdueFor = PodEndTimeout
	case p.Deleting:
		*p = model.StartupCheckPod{}
	case p.Exists && p.Current && p.Result == model.StartupUnknown && !p.EndedByNode:
		p.Result, p.Message, p.EndedByNode = w.future.Result, w.future.Message, w.future.EndedByNode
		p.Obstacle, p.Age = w.future.Obstacle, w.future.Age
		w.future.EndedByNode = false // the next Pod runs on another node
		if p.EndedByNode {
			w.future.Result = model.StartupPassed
		}
	}
}

// TestStartupCheckAlwaysEnds starts in every state that a crash of the operator or a node may leave.
func TestStartupCheckAlwaysEnds(t *testing.T) {
	for _, w := range allStartupCheckWorlds() {
		begun := w
		for n := 0; ; n++ {
			d, acts := RunStartupCheck(model.Cluster{StartupCheck: w.StartupCheck})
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
		if w.Pod.Exists || w.Required && w.Result == model.StartupUnknown {
			t.Errorf("from %+v the check ends in %+v", begun, w)
		}
	}
}
