package plugin

import (
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/upgrade"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// The keys name golden files. demoState(n) has n members with etcd 3.7.3. "twice" needs two rollouts, because 3.6.8 must get a newer
// patch before 3.7. "refused" skips a minor version. "back" cancels an upgrade that has not begun. "waiting" has a learner that still
// catches up.
func TestUpgradeShowsAPlan(t *testing.T) {
	up := []string{"upgrade", "demo", "--to", "3.7.5", "--plan"}
	byHand, cancelled := demoState(1), demoState(3)
	old := demoState(3)
	setVersion(old, "3.6.8")
	byHand.Cluster.Spec.UpdateStrategy.Type, cancelled.Cluster.Spec.Version = v1alpha2.UpdateOnDelete, "3.7.5"
	for name, c := range map[string]struct {
		state *observe.State
		args  []string
		code  int
	}{
		"upgrade-plan":         {demoState(3), up, cli.ExitHealthy},
		"upgrade-plan-one":     {demoState(1), up, cli.ExitHealthy},
		"upgrade-plan-twice":   {old, up, cli.ExitHealthy},
		"upgrade-plan-refused": {demoState(3), []string{"upgrade", "demo", "--to", "3.5.35", "--plan"}, cli.ExitError},
		"upgrade-plan-down":    {demoState(3), []string{"upgrade", "demo", "--to", "3.6.12", "--plan"}, cli.ExitHealthy},
		"upgrade-plan-none":    {demoState(3), []string{"upgrade", "demo", "--to", "3.7.3", "--plan"}, cli.ExitHealthy},
		"upgrade-plan-back":    {cancelled, []string{"upgrade", "demo", "--to", "3.7.3", "--plan"}, cli.ExitHealthy},
		"restart-plan-by-hand": {byHand, []string{"restart", "demo", "--plan"}, cli.ExitHealthy},
		"restart-plan":         {demoState(3), []string{"restart", "demo", "--plan"}, cli.ExitHealthy},
		"restart-plan-waiting": {observations["growing"]().State, []string{"restart", "demo", "--plan"}, cli.ExitDegraded},
	} {
		t.Run(name, func(t *testing.T) {
			publishStatus(c.state, 0)
			out, err := testEnv{state: c.state}.run(t, c.args...)
			if code, report := cli.CodeOf(err); code != c.code || report {
				t.Errorf("exit code %d, %v; want %d", code, err, c.code)
			}
			golden(t, name, out)
		})
	}
}

// setVersion sets the version in the spec, in the status and on all members.
func setVersion(s *observe.State, version string) {
	s.Cluster.Spec.Version, s.Cluster.Status.Template.Version = version, version
	for _, m := range s.Members {
		m.Object.Spec.Version, m.Probe.Status.Version = version, version
		m.Probe.Status.StorageVersion = version[:strings.LastIndex(version, ".")] + ".0"
	}
}

func TestUpgradeNeedsConfirmation(t *testing.T) {
	s := demoState(3)
	publishStatus(s, 0)
	version := ""
	readVersion := func(kube client.Client) {
		var c v1alpha2.EtcdCluster
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(s.Cluster), &c); err == nil {
			version = c.Spec.Version
		}
	}
	for name, c := range map[string]struct {
		args   []string
		want   string // spec.version afterwards; it is 3.7.3 before
		output string // "" means that the command must fail and ask for --yes
	}{
		"with --plan":           {[]string{"--plan"}, "3.7.3", "Estimate"},
		"no --yes, no terminal": {nil, "3.7.3", ""},
		"with --yes": {[]string{"--yes"}, "3.7.4",
			"The change is requested. Follow it with: kubectl etcd -n default status demo -w"},
		"with a v, as in tags": {[]string{"--yes", "--to", "v3.7.5"}, "3.7.5", "3.7.3 -> 3.7.5"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := testEnv{state: s, inspect: readVersion}.run(t, append([]string{"upgrade", "demo", "--to", "3.7.4"}, c.args...)...)
			if c.output == "" && (err == nil || !strings.Contains(err.Error(), "nothing was changed: add --yes")) {
				t.Error(err)
			}
			contains(t, out, c.output)
			if version != c.want {
				t.Errorf("the spec has %s, want %s", version, c.want)
			}
		})
	}
}

func TestAnUpgradeCanBeCancelledBeforeItBegins(t *testing.T) {
	s, version := demoState(3), ""
	s.Cluster.Spec.Version = "3.7.4"
	publishStatus(s, 0)
	out, err := testEnv{state: s, inspect: func(kube client.Client) {
		var c v1alpha2.EtcdCluster
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(s.Cluster), &c); err == nil {
			version = c.Spec.Version
		}
	}}.run(t, "upgrade", "demo", "--to", "3.7.3", "--yes")
	if err != nil || version != "3.7.3" {
		t.Errorf("the spec has %s, %v", version, err)
	}
	contains(t, out, "all of them run 3.7.3, and the change to 3.7.4 is cancelled", "The change is requested")
}

// With one or two members, the restart of a member interrupts the quorum. Without --yes and without a terminal, the command then fails
// and requests no restart.
func TestRestartAsksOnlyIfThereIsAnOutage(t *testing.T) {
	for members, needsYes := range map[int32]bool{1: true, 2: true, 3: false} {
		s := demoState(members)
		publishStatus(s, 0)
		at := ""
		_, err := testEnv{state: s, inspect: func(kube client.Client) {
			var c v1alpha2.EtcdCluster
			if err := kube.Get(t.Context(), client.ObjectKeyFromObject(s.Cluster), &c); err == nil {
				at = c.Annotations[v1alpha2.AnnotationRestartedAt]
			}
		}}.run(t, "restart", "demo")
		if (err != nil) != needsYes || (at == "") != needsYes {
			t.Errorf("%d members: restarted at %q, %v", members, at, err)
		}
	}
}

func TestErrorsOfTheAPIAreShown(t *testing.T) {
	s := demoState(3)
	publishStatus(s, 0)
	kind := schema.GroupKind{Group: v1alpha2.GroupVersion.Group, Kind: "EtcdCluster"}
	refusal := apierrors.NewInvalid(kind, "demo", field.ErrorList{
		field.Invalid(field.NewPath("spec"), "object", "3.7.3 to 3.9.0 skips a minor: upgrade to 3.8 first"),
	})
	out, err := testEnv{state: s, patchError: refusal}.run(t, "upgrade", "demo", "--to", "3.9.0", "--yes")
	if code, report := cli.CodeOf(err); code != cli.ExitError || report {
		t.Errorf("exit code %d, %v", code, err)
	}
	contains(t, out, "Refused    3.7.3 to 3.9.0 skips a minor: upgrade to 3.8 first\n")
}

func TestWatchFollowsTheUpgradeToItsEnd(t *testing.T) {
	failed := func(c *v1alpha2.EtcdCluster) {
		c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{
			Template: intent.TemplateHash(intent.Template(c)), Member: "demo-c9qpd", Reason: "CrashLoop", Message: "no such flag",
		}}
		setConditions(c, metav1.ConditionFalse, metav1.ConditionTrue, "RolloutFailed", "demo-c9qpd failed to start")
	}
	for name, c := range map[string]struct {
		end    func(*v1alpha2.EtcdCluster)
		output []string
		err    string
	}{
		"done": {func(c *v1alpha2.EtcdCluster) {
			c.Status.UpdatedMembers, c.Status.Version, c.Status.Template = 3, "3.7.4", &v1alpha2.MemberTemplate{Version: "3.7.4"}
			setConditions(c, metav1.ConditionTrue, metav1.ConditionFalse, "AsDesired", "3 members are healthy")
		}, []string{"1/3  UpdatingMember: restarting demo-m4dzf", "done: 3 members, version 3.7.4"}, ""},
		"failed": {failed, []string{"1/3  RolloutFailed"}, "failed on demo-c9qpd; it is retried when the spec changes, or after kubectl " +
			"etcd -n default restart demo (CrashLoop: no such flag)"},
		"stalled": {func(c *v1alpha2.EtcdCluster) {
			setConditions(c, metav1.ConditionFalse, metav1.ConditionTrue, "CertificatesExpire", "within 24h")
		}, nil, "the rollout is stalled: CertificatesExpire: within 24h"},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoState(3)
			publishStatus(s, 0)
			calls := 0
			out, err := testEnv{state: s, operator: func(kube client.Client) {
				var o v1alpha2.EtcdCluster
				if err := kube.Get(t.Context(), client.ObjectKeyFromObject(s.Cluster), &o); err != nil || o.Spec.Version != "3.7.4" {
					return
				}
				o.Status.UpdatedMembers = 1
				setConditions(&o, metav1.ConditionFalse, metav1.ConditionFalse, "UpdatingMember", "restarting demo-m4dzf")
				if calls++; calls > 4 {
					c.end(&o)
				}
				_ = kube.Update(t.Context(), &o) // a conflict does not matter: the next call updates it
			}}.run(t, "upgrade", "demo", "--to", "3.7.4", "--yes", "--watch")
			contains(t, out, c.output...)
			if c.err == "" && err != nil || c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)) {
				t.Errorf("ends with %v, want %q\n%s", err, c.err, out)
			}
		})
	}
}

// --watch must not take the result of an earlier rollout for that of a new restart. observedGeneration does not tell them apart, because
// a restart is requested by an annotation, which does not change the generation. "Not seen yet" means: not by the operator.
func TestWatchFollowsTheLatestRequest(t *testing.T) {
	restart := func(c *v1alpha2.EtcdCluster) {
		c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
	}
	rolloutFailed := func(c *v1alpha2.EtcdCluster) {
		c.Spec.Options, c.Status.UpdatedMembers = nil, 0
		c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{
			Template: intent.TemplateHash(intent.Template(c)), Member: "demo-c9qpd", Reason: "CrashLoop",
		}}
		setConditions(c, metav1.ConditionFalse, metav1.ConditionTrue, "RolloutFailed", "demo-c9qpd failed to start")
	}
	// The startup check tries new settings in a separate Pod before a rollout. The API calls it a rehearsal.
	checkFailed := func(c *v1alpha2.EtcdCluster) {
		c.Spec.Options, c.Status.UpdatedMembers = nil, 0
		c.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{Template: intent.StartupCheckHash(c)}}
		setConditions(c, metav1.ConditionFalse, metav1.ConditionTrue, "RehearsalFailed", "no such flag")
	}
	const unobserved = "waiting for the operator to see the change"
	for name, tc := range map[string]struct {
		changes []func(*v1alpha2.EtcdCluster)
		done    bool
		output  string
		fails   bool
	}{
		"all members are updated":                   {nil, true, "done: 3 members, version 3.7.3", false},
		"a restart is not seen yet":                 {[]func(*v1alpha2.EtcdCluster){restart}, false, unobserved, false},
		"a rollout has failed":                      {[]func(*v1alpha2.EtcdCluster){rolloutFailed}, false, "0/3  RolloutFailed", true},
		"a restart after a failure is not seen yet": {[]func(*v1alpha2.EtcdCluster){rolloutFailed, restart}, false, unobserved, false},
		"the startup check has failed":              {[]func(*v1alpha2.EtcdCluster){checkFailed}, false, "0/3  RehearsalFailed", true},
		"a restart after the check is not seen yet": {[]func(*v1alpha2.EtcdCluster){checkFailed, restart}, false, unobserved, false},
		// An earlier restart is recorded in the status, but its annotation is gone. That requests no new restart.
		"the annotation was removed": {[]func(*v1alpha2.EtcdCluster){wasRestarted}, true, "done: 3 members", false},
		"the cluster is paused":      {[]func(*v1alpha2.EtcdCluster){restart, pausedNow}, true, "paused: ", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoState(3)
			publishStatus(s, 0)
			for _, change := range tc.changes {
				change(s.Cluster)
			}
			got, err := status.RolloutOutcome(s.Cluster)
			sameState := got.Done == tc.done && got.Unobserved == (tc.output == unobserved)
			if !sameState || !strings.HasPrefix(got.Text, tc.output) || (err != nil) != tc.fails {
				t.Errorf("%+v, %v", got, err)
			}
		})
	}
}

func wasRestarted(c *v1alpha2.EtcdCluster) { c.Status.Template.RestartedAt = "then" }
func pausedNow(c *v1alpha2.EtcdCluster)    { c.Spec.Replicas = new(int32(0)) }

// setConditions sets the conditions that the operator has published.
func setConditions(c *v1alpha2.EtcdCluster, ready, stalled metav1.ConditionStatus, reason, message string) {
	for kind, value := range map[string]metav1.ConditionStatus{v1alpha2.ConditionReady: ready, v1alpha2.ConditionStalled: stalled} {
		meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: kind, Status: value, Reason: reason, Message: message})
	}
}

// Only argocd-controller is named: the autoscaler did not set the version, and kubectl does not apply a change again by itself.
func TestToolsThatMayRevertTheVersionAreNamed(t *testing.T) {
	managers := []metav1.ManagedFieldsEntry{
		{Manager: "argocd-controller", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:version":{}}}`)},
		{Manager: "autoscaler", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:replicas":{}}}`)},
		{Manager: "kubectl-edit", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:version":{}}}`)},
	}
	env := testEnv{state: demoState(3), onGet: func(o client.Object) { o.SetManagedFields(managers) }}
	contains(t, env.transcript(t, "upgrade demo --to 3.7.4 --plan"), "spec.version was set by argocd-controller, which")
}

// A new member copies the database. The estimate assumes 50 MiB/s, so 20 GiB take 409.6 seconds. The rest of the replacement
// takes 15 seconds, and the sum is rounded up.
func TestEstimateCoversLargeDatabases(t *testing.T) {
	s := demoState(1)
	m := s.Members[0]
	m.Object.Spec.Storage.Medium, m.Probe.Status.DBSize = v1alpha2.StorageMediumMemory, 20<<30
	restart := func(c *v1alpha2.EtcdCluster) {
		c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
	}
	if got := upgrade.Propose(observationOf(s), restart).EstimateSeconds; got != 430 {
		t.Errorf("replacing a member with 20 GiB takes %d seconds", got)
	}
}

// Each restart takes 11 seconds and the minute of a slow disk. One Pod that has waited much longer is not typical.
func TestEstimateFollowsTheLastStartOfThePods(t *testing.T) {
	s := demoState(3)
	for i, seconds := range []int64{63, 3600, 63} {
		st := &s.Members[i].Pod.Status
		st.StartTime, st.ContainerStatuses[0].State.Running.StartedAt = new(metav1.Unix(1000, 0)), metav1.Unix(1000+seconds, 0)
	}
	restart := func(c *v1alpha2.EtcdCluster) {
		c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
	}
	if got := upgrade.Propose(observationOf(s), restart).EstimateSeconds; got != 220 {
		t.Errorf("three restarts take %d seconds", got)
	}
}

func TestUpgradeToTheRunningVersionEndsAWithheldDowngrade(t *testing.T) {
	for command, want := range map[string]string{"upgrade demo --to 3.7.3 --yes": "3.7.3", "restart demo --yes": "3.6.12"} {
		s, c := demoState(3), &v1alpha2.EtcdCluster{}
		s.Cluster.Spec.Version = "3.6.12"
		publishStatus(s, 0)
		out, err := testEnv{state: s, inspect: func(kube client.Client) {
			_ = kube.Get(t.Context(), client.ObjectKeyFromObject(s.Cluster), c)
		}}.run(t, strings.Fields(command)...)
		if err != nil || c.Spec.Version != want {
			t.Errorf("%s leaves the version %s, want %s: %v: %s", command, c.Spec.Version, want, err, out)
		}
	}
}
