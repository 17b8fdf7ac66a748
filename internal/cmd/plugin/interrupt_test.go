package plugin

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// The evicted member still answers, but is about to stop.
func TestNoMemberIsInterruptedDuringAnEviction(t *testing.T) {
	s := roomyState(3)
	evicted := s.Members[2].Object.Name
	s.Objects[model.DisruptionBudget].(*policyv1.PodDisruptionBudget).Status.DisruptedPods = map[string]metav1.Time{evicted: {Time: now}}
	for _, command := range []string{"defrag", "verify"} {
		var calls []string
		_, err := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, &calls, nil}}.run(t, command, "demo")
		if err == nil || !strings.Contains(err.Error(), evicted+" is being evicted") || len(calls) > 0 {
			t.Fatalf("%s: got %v after %q", command, err, calls)
		}
	}
}

// The operator is about to defragment the third member, and the command would begin with the second.
func TestDefragStopsWhileAnEtcdDefragRuns(t *testing.T) {
	s, calls := roomyState(3), []string{}
	s.Members[2].Object.Annotations = map[string]string{v1alpha2.AnnotationDefrag: "tidy/u"}
	running := &v1alpha2.EtcdDefrag{Namespace: "default", Name: "tidy", UID: "u"}
	running.Status.Phase = v1alpha2.EtcdDefragPhaseRunning
	env := testEnv{state: s, objects: []client.Object{running}, dialer: changeRecorder{stateDialer{State: s}, &calls, nil}}
	if _, err := env.run(t, "defrag", "demo"); err == nil || !strings.Contains(err.Error(), "EtcdDefrag") || len(calls) > 0 {
		t.Errorf("got %v after %q", err, calls)
	}
}

func TestLeadershipMovesToAMemberThatStays(t *testing.T) {
	s := roomyState(3)
	s.Members[1].Object.Spec.Removal = &v1alpha2.MemberRemoval{}
	out, err := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, new([]string), nil}}.run(t, "move-leader", "demo")
	if want := s.Members[2].Object.Name + " is now the leader"; err != nil || !strings.Contains(out, want) {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}

func TestDefragLeavesTheWorkToTheOperator(t *testing.T) {
	for phase, want := range map[v1alpha2.EtcdDefragPhase]string{v1alpha2.EtcdDefragPhaseComplete: "", v1alpha2.EtcdDefragPhaseFailed: "why"} {
		s, calls := roomyState(3), []string{}
		name := s.Members[1].Object.Name
		env := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, &calls, nil}, onGet: func(o client.Object) {
			if d, is := o.(*v1alpha2.EtcdDefrag); is && slices.Equal(d.Spec.Members, []string{name}) {
				d.Status.Phase, d.Status.CompletedAt = phase, &metav1.Time{Time: now}
				d.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Message: "why"}}
				d.Status.Members = []v1alpha2.MemberDefragStatus{
					{Name: name, Outcome: v1alpha2.DefragOutcomeDefragmented, DBSizeBefore: 300 * mib, DBSizeAfter: 200 * mib},
				}
			}
		}}
		out, err := env.run(t, "defrag", "-p", name)
		if len(calls) > 0 || !strings.Contains(out, name+": 300 MiB -> 200 MiB") || (err == nil) != (want == "") {
			t.Errorf("%s: got %v after %q:\n%s", phase, err, calls, out)
		}
	}
}

func TestDefragWithdrawsItsRequestWhenItGivesUp(t *testing.T) {
	var left v1alpha2.EtcdDefragList
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	env := testEnv{state: roomyState(3), ctx: ctx, operator: func(client.Client) { interrupt() }}
	env.inspect = func(c client.Client) { kubetest.Must(t, c.List(t.Context(), &left)) }
	out, err := env.run(t, "defrag", "demo")
	if !errors.Is(err, context.Canceled) || len(left.Items) > 0 {
		t.Errorf("got %v, and %d EtcdDefrags are left", err, len(left.Items))
	}
	contains(t, out, "is cancelled")
}

// The API server has stored the request when the user presses Ctrl-C, and only its answer has the generated name.
func TestDefragWithdrawsARequestThatIsOnItsWay(t *testing.T) {
	var left v1alpha2.EtcdDefragList
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	env := testEnv{state: roomyState(3), ctx: ctx}
	env.intercept.Create = func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		kubetest.Must(t, c.Create(ctx, o, opts...))
		if !slices.Contains(opts, client.CreateOption(client.DryRunAll)) {
			interrupt()
		}
		return ctx.Err()
	}
	env.inspect = func(c client.Client) { kubetest.Must(t, c.List(t.Context(), &left)) }
	if _, err := env.run(t, "defrag", "demo"); !errors.Is(err, context.Canceled) || len(left.Items) > 0 {
		t.Errorf("got %v, and %d EtcdDefrags are left", err, len(left.Items))
	}
}

func TestVerifySaysWhatItCosts(t *testing.T) {
	for inUse, want := range map[int64]bool{10 * mib: false, 1300 * mib: true} {
		s := roomyState(3)
		for _, m := range s.Members {
			m.Probe.Status.DBSizeInUse = inUse
		}
		if out, _ := (testEnv{state: s}).run(t, "verify", "demo"); strings.HasPrefix(out, "Reading up to 1.3 GiB") != want {
			t.Errorf("with %d bytes:\n%s", inUse, out)
		}
	}
}
