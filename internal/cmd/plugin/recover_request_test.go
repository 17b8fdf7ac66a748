package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
)

const earlierToken = "restore-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-1000"

// operatorStep is what happens to a cluster between two polls.
type operatorStep = func(*v1alpha2.EtcdCluster)

// play runs a command line with one step after each poll. It returns what the user sees, and the cluster at the end.
func (st testEnv) play(t *testing.T, line string, steps ...operatorStep) (out string, c *v1alpha2.EtcdCluster) {
	t.Helper()
	st.inspect = func(kube client.Client) {
		c = &v1alpha2.EtcdCluster{}
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(st.state.Cluster), c); err != nil {
			t.Fatal(err)
		}
	}
	st.operator = func(kube client.Client) {
		if len(steps) == 0 {
			return
		}
		st.inspect(kube)
		steps[0](c)
		steps = steps[1:]
		if err := kube.Update(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	if out = st.transcript(t, line); len(steps) > 0 {
		t.Errorf("the command has ended %d steps early:\n%s", len(steps), out)
	}
	return out, c
}

func (st testEnv) after(steps ...operatorStep) testEnv {
	for _, step := range steps {
		step(st.state.Cluster)
	}
	return st
}

func asks(token string) operatorStep {
	return func(c *v1alpha2.EtcdCluster) {
		c.Spec.Recovery = &v1alpha2.RecoverySpec{Token: token, Volumes: []string{"data-old"}}
	}
}

func reports(value metav1.ConditionStatus, reason, message string) operatorStep {
	return func(c *v1alpha2.EtcdCluster) {
		meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionRecovering, Status: value, Reason: reason, Message: message,
		})
	}
}

func holdsRequest(c *v1alpha2.EtcdCluster) {
	c.Status.Recovery.Obstacle = v1alpha2.RecoveryHasNoEffect
	reports("True", v1alpha2.ReasonRecoveryPending, "spec.recovery has no effect: the cluster is paused")(c)
}

func lacksData(c *v1alpha2.EtcdCluster) { c.Status.Recovery.Obstacle = v1alpha2.RecoveryLacksData }

func acceptsRequest(c *v1alpha2.EtcdCluster) {
	c.Status.Recovery = &v1alpha2.RecoveryStatus{
		Request: *c.Spec.Recovery, Phase: v1alpha2.RecoveryChecking, StartedAt: *timeIn(0), ExpiresAt: timeIn(30 * time.Minute),
	}
	reports("True", v1alpha2.ReasonRecoveryPending, "the new member fetches the data")(c)
}

func passesNoReturn(c *v1alpha2.EtcdCluster) { c.Status.Recovery.Phase = v1alpha2.RecoveryReplacing }

func removesRequest(c *v1alpha2.EtcdCluster) { c.Spec.Recovery = nil }

// endsRequest completes the recovery, unless it was withdrawn.
func endsRequest(c *v1alpha2.EtcdCluster) {
	r, asked := c.Status.Recovery, c.Spec.Recovery
	meta.RemoveStatusCondition(&c.Status.Conditions, v1alpha2.ConditionRecovering)
	if asked == nil || asked.Cancel {
		r.Phase, r.Message = v1alpha2.RecoveryFailed, "the request was withdrawn"
		return
	}
	r.Phase, r.StoppedAt, r.ServingSince, c.Status.QuorumLoss = v1alpha2.RecoveryGrowing, timeIn(time.Second), timeIn(5*time.Second), nil
	r.Data = &v1alpha2.RecoveryData{Name: "last-week", Kind: v1alpha2.DataInSnapshot, WrittenAt: timeIn(-7 * 24 * time.Hour)}
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue})
}

func TestEachEndOfARequestIsReportedAndLeavesTheRightSpec(t *testing.T) {
	const yes, cancel, restore = "recover demo --yes", "recover demo --cancel", "restore demo --in-place --from last-week --apply"
	type steps = []operatorStep
	earlier := func() testEnv {
		return withSnapshots(testEnv{state: demoState(3)}).after(asks(earlierToken), acceptsRequest)
	}
	recovering := func() testEnv { return withSnapshots(lossEnv(asks(lossToken))).after(acceptsRequest) }
	newToken := func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss.Token += "1" }
	observes := func(c *v1alpha2.EtcdCluster) { c.Status.ObservedGeneration = c.Generation }
	namesNoData := func(c *v1alpha2.EtcdCluster) { c.Spec.Recovery.Volumes = nil }
	namesUnlistedSnapshot := func(c *v1alpha2.EtcdCluster) {
		c.Spec.Recovery.SnapshotRef = &corev1.LocalObjectReference{Name: "last-year"}
	}
	recordsNoKind := func(c *v1alpha2.EtcdCluster) { c.Status.Recovery.Data = &v1alpha2.RecoveryData{Name: "nightly"} }
	restoresFirstData := func(c *v1alpha2.EtcdCluster) { // such a request is never in the spec
		request := v1alpha2.RecoverySpec{Token: intent.RecoveryToken(intent.InitialToken, c.UID, 0), Volumes: []string{"data-old"}}
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Request: request, Phase: v1alpha2.RecoveryChecking}
	}
	succeeds := steps{acceptsRequest, endsRequest}
	for name, tc := range map[string]struct {
		env   testEnv
		line  string
		steps steps
		says  string
		left  string // the token that stays in the spec
	}{
		"an expected snapshot": {lossEnv(onlySnapshot), yes + " --force --expect nightly", succeeds, "serves again", ""},
		"a refusal after the record": {
			lossEnv(nil), yes, steps{acceptsRequest, holdsRequest}, "refuses to recover demo: the cluster is paused", "",
		},
		"a brief refusal":            {lossEnv(nil), yes, steps{acceptsRequest, holdsRequest, endsRequest}, "serves again", ""},
		"a timeout":                  {lossEnv(nil), yes + " --timeout 2s", steps{acceptsRequest}, "Cancel it with", lossToken},
		"no operator":                {lossEnv(nil), yes + " --timeout 2s --valid-for 5m", nil, "until 5m after the operator", lossToken},
		"replaced by somebody":       {lossEnv(nil), yes, steps{asks(earlierToken)}, "cancelled or replaced", earlierToken},
		"joined":                     {recovering(), yes, steps{endsRequest}, "serves again", ""},
		"joined and refused":         {recovering().after(holdsRequest), yes, nil, "The request stays", lossToken},
		"joined with another source": {recovering(), yes + " --from last-week", nil, "does not use last-week", lossToken},
		"joined to force a snapshot": {recovering().after(namesNoData, onlySnapshot), yes + " --force", nil, "confirm the backup", lossToken},
		"joined to force a snapshot whose record has no kind": {
			recovering().after(namesNoData, onlySnapshot, recordsNoKind), yes + " --force", nil, "confirm the backup", lossToken,
		},
		"a preview of a request for an unlisted snapshot": {
			recovering().after(namesNoData, namesUnlistedSnapshot), "recover demo", nil, "may have newer data", lossToken,
		},
		"just after a withdrawal": {
			recovering().after(removesRequest), yes, steps{endsRequest, newToken, acceptsRequest, endsRequest}, "serves again", "",
		},
		"during the restore of a new cluster": {
			testEnv{state: demoState(3)}.after(restoresFirstData), yes, nil, "is new, and is restoring its first data", "",
		},
		"canceled in time":            {earlier(), "restore demo --in-place --cancel", steps{endsRequest}, "cancelled in time", ""},
		"canceled without a spec":     {earlier().after(removesRequest), cancel, steps{endsRequest}, "cancelled in time", ""},
		"canceled before the record":  {lossEnv(asks(lossToken)), cancel, steps{observes}, "cancelled in time", ""},
		"two canceled":                {earlier().after(asks(earlierToken + "1")), cancel, steps{observes, endsRequest}, "cancelled in time", ""},
		"canceled a moment too late":  {earlier(), cancel, steps{passesNoReturn}, "error: it is too late", earlierToken},
		"canceled after the end":      {earlier().after(endsRequest), cancel, nil, "error: it is too late", ""},
		"nothing to cancel":           {lossEnv(nil), cancel, nil, "has no pending or running request", ""},
		"a second restore":            {earlier(), restore, steps{endsRequest, acceptsRequest, endsRequest}, "cancels and replaces", ""},
		"a second restore too late":   {earlier(), restore, steps{passesNoReturn}, "the new restore was not requested", earlierToken},
		"a restore during a recovery": {recovering(), restore, nil, "first cancel it", lossToken},
	} {
		t.Run(name, func(t *testing.T) {
			out, c := tc.env.play(t, tc.line, tc.steps...)
			t.Log(out)
			contains(t, out, tc.says)
			if left := c.Spec.Recovery; (left == nil) != (tc.left == "") || left != nil && (left.Token != tc.left || left.Cancel || left.Force) {
				t.Errorf("the spec has %+v, want the token %q", left, tc.left)
			}
		})
	}
}

func TestTheAdviceAfterThePointOfNoReturnIsAccepted(t *testing.T) {
	const restore = "restore demo --in-place --from last-week --force --apply"
	saying := func(message string) testEnv {
		return withSnapshots(testEnv{state: demoState(3)}).
			after(asks(earlierToken), acceptsRequest, passesNoReturn, reports("True", "Recovering", message))
	}
	contains(t, saying("retiring a member").transcript(t, restore), "it is too late")

	out, _ := saying("choose other data").after(lacksData).play(t, restore, acceptsRequest, endsRequest)
	contains(t, out, "this restore replaces", "serves again")

	forms := func(c *v1alpha2.EtcdCluster) { c.Status.Recovery.Phase = v1alpha2.RecoveryForming }
	_, c := saying("the node does not respond").after(forms, removesRequest).play(t, "recover demo --yes --node-off a --timeout 2s")
	if r := c.Spec.Recovery; r == nil || r.Token != earlierToken || len(r.NodesOff) != 1 {
		t.Errorf("the spec has %+v", r)
	}
}

func TestAnUnansweredWithdrawalStaysAndIsNotCalledASuccess(t *testing.T) {
	out, c := lossEnv(asks(lossToken)).after(acceptsRequest).play(t, "recover demo --cancel --timeout 2s")
	if contains(t, out, "error: the operator did not respond", "unknown whether it was in time"); !c.Spec.Recovery.Cancel {
		t.Error("the withdrawal is gone")
	}
}

func TestAWithdrawalAcceptsTheUsualValidity(t *testing.T) {
	contains(t, lossEnv(nil).transcript(t, "recover demo --cancel --valid-for 30m"), "has no pending or running request")
}

func TestARequestHasTheFlagsAndNothingOfAnEarlierOne(t *testing.T) {
	env := lossEnv(secondVolume)
	env.state.Cluster.Spec.Options = nil
	env.state.Cluster.Spec.Recovery = &v1alpha2.RecoverySpec{Token: earlierToken, Force: true, Cancel: true}
	_, c := env.play(t, "recover demo --yes --from data-other --node-off a --node-off a", acceptsRequest, endsRequest)
	r := c.Status.Recovery.Request
	if r.Force || r.Cancel || *r.TimeoutSeconds != 1800 || len(r.NodesOff) != 1 || r.Volumes[0] != "data-other" {
		t.Errorf("got %+v", r)
	}
}

// The cluster has a quota of 8 GiB.
func TestOnlyTheDefaultTimesGrowWithTheQuota(t *testing.T) {
	for flags, want := range map[string][]string{
		"":                             {"did not finish within 1h40m0s", "until 120m after"},
		"--timeout 2s --valid-for 30m": {"did not finish within 2s", "until 30m after"},
	} {
		out, _ := lossEnv(nil).play(t, strings.TrimSpace("recover demo --yes "+flags))
		contains(t, out, want...)
	}
}

// The operator takes the snapshot of a cluster in memory, so the plugin must not wait for one of its own.
func TestARestoreReportsItsPlanAndTheWindowOfLoss(t *testing.T) {
	out, c := servingEnv(v1alpha2.StorageMediumMemory).play(t, "restore demo --in-place --from last-week --force --valid-for 1m --apply",
		acceptsRequest, endsRequest)
	golden(t, "restore-in-place-applied", out)
	if r := c.Status.Recovery.Request; !r.Force || *r.TimeoutSeconds != 60 {
		t.Errorf("got %+v", r)
	}
}

func TestARequestThatComesDuringTheSnapshotIsNotOverwritten(t *testing.T) {
	env := servingEnv("")
	env.operator = func(kube client.Client) {
		c, o := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdSnapshot{}
		name := "demo-before-restore-" + now.UTC().Format("20060102-150405")
		err := errors.Join(kube.Get(t.Context(), client.ObjectKeyFromObject(env.state.Cluster), c),
			kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, o))
		asks(earlierToken)(c)
		complete(o, now)
		if err := errors.Join(err, kube.Update(t.Context(), c), kube.Status().Update(t.Context(), o)); err != nil {
			t.Fatal(err)
		}
	}
	contains(t, env.transcript(t, "restore demo --in-place --from last-week --apply"), "is saved as", "another request has started")
}

func TestAnInterruptedCommandSaysThatTheRequestStays(t *testing.T) {
	var interrupted error
	env := lossEnv(nil)
	env.readError = func() error { return interrupted }
	env.operator = func(client.Client) { interrupted = context.Canceled }
	contains(t, env.transcript(t, "recover demo --yes"), "context canceled", "The request stays", "valid until", "recover demo --cancel")
}

func TestStatusAndDoctorShowARequest(t *testing.T) {
	for want, steps := range map[string][]operatorStep{
		"pending: the operator has not processed the request yet": nil,
		"pending: the new member fetches the data":                {acceptsRequest},
		"running: the new member fetches the data":                {acceptsRequest, passesNoReturn},
		"has no effect: the cluster is paused":                    {acceptsRequest, holdsRequest},
		"failed: it has expired":                                  {reports("False", v1alpha2.ReasonRecoveryFailed, "it has expired")},
	} {
		env := servingEnv("").after(asks(earlierToken)).after(steps...)
		_, message, _ := strings.Cut(want, ": ")
		contains(t, env.transcript(t, "status demo"), "Recovery   "+want)
		contains(t, env.transcript(t, "status"), want)
		contains(t, env.transcript(t, "doctor demo"), message)
	}
	waiting := servingEnv("").after(asks(earlierToken), acceptsRequest).state.Cluster
	golden(t, "status-restore-waits", status.Recorded(waiting, now).Text(ui.Page{Width: 100}))
}

func TestRecoverPrintsOnlyTheRequestedFormat(t *testing.T) {
	recovering := withSnapshots(lossEnv(asks(lossToken))).after(acceptsRequest)
	for line, tc := range map[string]struct {
		env   testEnv
		steps []operatorStep
		want  v1alpha2.RecoveryPhase
	}{
		"recover demo -o json --yes":    {lossEnv(nil), []operatorStep{acceptsRequest, endsRequest}, v1alpha2.RecoveryGrowing},
		"recover demo -o json --cancel": {recovering, []operatorStep{endsRequest}, v1alpha2.RecoveryFailed},
	} {
		tc.env.errOut = io.Discard
		out, _ := tc.env.play(t, line, tc.steps...)
		_, stdout, _ := strings.Cut(out, "\n")
		var got v1alpha2.RecoveryStatus
		if err := json.Unmarshal([]byte(stdout), &got); err != nil || got.Phase != tc.want {
			t.Errorf("got the phase %q (%v), want %s:\n%s", got.Phase, err, tc.want, out)
		}
	}
}
