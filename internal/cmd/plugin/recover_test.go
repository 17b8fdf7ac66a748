package plugin

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// lossToken identifies one loss of quorum. A request for a recovery repeats it.
const lossToken = "quorum-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-1797931554"

// lossEnv has a cluster that lost its quorum permanently. change, if not nil, alters that cluster.
func lossEnv(change func(*v1alpha2.EtcdCluster)) testEnv {
	s := demoState(3)
	written := metav1.NewTime(now.Add(-61 * time.Second))
	s.Cluster.Status.QuorumLoss = &v1alpha2.QuorumLossStatus{
		Token: lossToken, Since: metav1.NewTime(now.Add(-time.Minute)), Permanent: true,
		Members: []v1alpha2.RemainingMember{
			{Name: names[0], State: v1alpha2.MemberRunning},
			{Name: names[1], State: v1alpha2.MemberLost, Message: "VolumeMissing: the PersistentVolumeClaim data-" + names[1] + " is gone"},
			{Name: names[2], State: v1alpha2.MemberStartable, Message: "NodeDown: the node worker-3 is down"},
		},
		Data: &v1alpha2.RecoveryData{Name: "data-" + names[0], Kind: v1alpha2.DataOnVolume, Revision: 12345, WrittenAt: &written},
	}
	if change != nil {
		change(s.Cluster)
	}
	return testEnv{state: s}
}

// Without --yes, "recover" only describes the loss. The keys name golden files. In "away", the missing members may still come back. In
// "complete", the remaining data has every acknowledged write. In "snapshot", the best known data is a snapshot, not a volume.
func TestTheLossOfAQuorumIsDescribed(t *testing.T) {
	for name, change := range map[string]func(*v1alpha2.EtcdCluster){
		"recover-lost": func(c *v1alpha2.EtcdCluster) {
			c.Status.QuorumLoss.Preparation = &v1alpha2.RecoveryPreparation{
				State: v1alpha2.PreparationComplete, Message: "the new member demo-r8w5n has restored " + c.Status.QuorumLoss.Data.Name,
			}
		},
		"recover-stopping": func(c *v1alpha2.EtcdCluster) {
			c.Status.QuorumLoss.Permanent = false
			c.Status.QuorumLoss.Members[2].Message = "VolumeTerminating: PVC data-" + names[2] + " is terminating"
		},
		"recover-away":     func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss.Permanent = false },
		"recover-complete": func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss.Data.Complete = true },
		"recover-no-data":  func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss.Data = nil },
		"recover-snapshot": onlySnapshot,
		"recover-unknown": func(c *v1alpha2.EtcdCluster) {
			c.Status.QuorumLoss = nil
			c.Status.Conditions = []metav1.Condition{
				{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionUnknown},
				{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Message: "no voter serves the operator's reads"},
			}
		},
		"recover-healthy": func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss = nil },
	} {
		t.Run(name, func(t *testing.T) {
			out, err := lossEnv(change).run(t, "recover", "demo")
			if err != nil {
				t.Fatal(err)
			}
			golden(t, name, out)
		})
	}
}

// A request that the operator has refused must not take effect later, when nobody expects it.
func TestARefusedRecoveryIsTakenBack(t *testing.T) {
	env := lossEnv(func(c *v1alpha2.EtcdCluster) {
		meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionRecovering, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonRecoveryRefused,
			Message: "spec.recovery has no effect: enough members have their data",
		})
	})
	env.operator = func(client.Client) {}
	env.inspect = func(kube client.Client) {
		c := &v1alpha2.EtcdCluster{}
		if err := kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "demo"}, c); err != nil || c.Spec.Recovery != nil {
			t.Errorf("the request is still there: %v, %v", c.Spec.Recovery, err)
		}
	}
	_, err := env.run(t, "recover", "demo", "--yes")
	if err == nil || !strings.Contains(err.Error(), "the operator refuses to recover demo: enough members have their data") {
		t.Errorf("got %v", err)
	}
}

// A running recovery waits for nodes that do not respond. A second call with --node-off adds them to the request, and keeps its token.
func TestNodesAreAddedToARecovery(t *testing.T) {
	env := lossEnv(func(c *v1alpha2.EtcdCluster) {
		request := v1alpha2.RecoverySpec{Token: lossToken, NodesOff: []string{"worker-2"}}
		c.Spec.Recovery, c.Status.QuorumLoss = &request, nil
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Request: request, Phase: v1alpha2.RecoveryStopping, StartedAt: metav1.NewTime(now)}
	})
	env.operator = func(kube client.Client) {
		c := &v1alpha2.EtcdCluster{}
		if err := kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "demo"}, c); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(c.Spec.Recovery.NodesOff, " "); got != "worker-2 worker-3" || c.Spec.Recovery.Token != lossToken {
			t.Errorf("the request has the nodes %s and the token %s", got, c.Spec.Recovery.Token)
		}
		c.Status.Recovery.Phase, c.Status.Recovery.Message = v1alpha2.RecoveryFailed, "the end of this test"
		if err := kube.Update(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := env.run(t, "recover", "demo", "--yes", "--node-off", "worker-3", "--node-off", "worker-2"); err == nil ||
		err.Error() != "the end of this test" {
		t.Errorf("got %v", err)
	}
}

// "recover --drill" rehearses a loss of quorum on a copy of the cluster, demo-drill. A failure to read that EtcdCluster must not be
// reported as a copy that exists already.
func TestADrillSaysThatItsCopyExistsOnlyIfItDoes(t *testing.T) {
	left := &v1alpha2.EtcdCluster{Namespace: "default", Name: "demo-drill"}
	_, err := testEnv{state: demoState(3), objects: []client.Object{left}}.run(t, "recover", "demo", "--drill")
	if err == nil || !strings.Contains(err.Error(), "EtcdCluster demo-drill exists") {
		t.Errorf("with a copy: %v", err)
	}
	_, err = testEnv{state: demoState(3), forbidden: []string{"EtcdCluster"}}.run(t, "recover", "demo", "--drill")
	if err == nil || strings.Contains(err.Error(), "exists") || !strings.Contains(err.Error(), "jane may not") {
		t.Errorf("without the right to read EtcdClusters: %v", err)
	}
}

// drillEnv lets a drill save its snapshot. The creation of its copy then fails with refusal.
func drillEnv(t *testing.T, refusal error) testEnv {
	t.Helper()
	data, err := os.ReadFile(writeSnapshot(t, "3.6.0", 0))
	kubetest.Must(t, err)
	env := testEnv{state: roomyState(3), stream: func(context.Context, etcd.Client) (io.Reader, int64, error) {
		return bytes.NewReader(data), int64(len(data)), nil
	}}
	env.intercept.Create = func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return refusal }
	return env
}

// A cluster with the name of the copy, which may appear during the snapshot, is somebody else's.
func TestADrillDeletesNothingIfItsCopyIsRefused(t *testing.T) {
	for want, refusal := range map[string]error{
		"demo-drill already exists": apierrors.NewAlreadyExists(schema.GroupResource{}, "demo-drill"),
		"exceeded quota":            apierrors.NewForbidden(schema.GroupResource{}, "demo-drill", errors.New("exceeded quota")),
		"failed calling webhook":    apierrors.NewInternalError(errors.New("failed calling webhook")),
	} {
		env := drillEnv(t, refusal)
		env.onWrite = func(r kubetest.Request) { t.Errorf("%s: it has sent: %s", want, r) }
		contains(t, env.transcript(t, "recover demo --drill"), want)
	}
}

func TestADrillSaysThatItsCopyMayBeLeft(t *testing.T) {
	env := drillEnv(t, io.ErrUnexpectedEOF)
	env.intercept.Delete = func(context.Context, client.WithWatch, client.Object, ...client.DeleteOption) error {
		return errors.New("the API server is down")
	}
	out := env.transcript(t, "recover demo --drill")
	if strings.Contains(out, "left no copy") || !strings.Contains(out, "delete EtcdCluster demo-drill") {
		t.Error(out)
	}
}

// Without --apply, the command only describes the restore. "now" is the name of the EtcdSnapshot in restoreEnv, and "then" does not
// exist. "--from previous" asks for the data from before the last restore.
func TestARestoreInPlaceSaysWhatItWouldDo(t *testing.T) {
	for name, from := range map[string]string{"restore-in-place": "now", "restore-in-place-location": "pvc://backups/demo.db"} {
		out, err := restoreEnv(nil).run(t, "restore", "demo", "--in-place", "--from", from)
		if err != nil {
			t.Fatal(err)
		}
		golden(t, name, out)
	}
	for args, want := range map[string]string{
		"missing --in-place --from now":              `no EtcdCluster "missing"`,
		"demo --in-place --from then":                `no EtcdSnapshot "then"`,
		"demo --in-place --from previous":            "demo has no previous data",
		"demo --in-place --from now --version 3.7.3": "--like and --version are for new clusters",
		"demo --in-place --from ./demo.db --apply":   "a file cannot be restored in place",
	} {
		_, err := restoreEnv(nil).run(t, append([]string{"restore"}, strings.Fields(args)...)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", args, err, want)
		}
	}
}

// A person wants the previous data back after an attempt with a damaged snapshot. The failed attempt has replaced nothing.
func TestThePreviousDataIsThatBeforeTheLastSuccessfulRestore(t *testing.T) {
	env := restoreEnv(nil)
	c := env.state.Cluster
	c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryFailed, StartedAt: metav1.NewTime(now)}
	env.objects = append(env.objects, &corev1.PersistentVolumeClaim{
		Namespace: c.Namespace, Name: "data-before",
		Labels: map[string]string{v1alpha2.LabelClusterUID: string(c.UID), v1alpha2.LabelSetAside: v1alpha2.SetAsideRecovered},
		Annotations: map[string]string{
			v1alpha2.AnnotationSetAsideAt: now.Add(-time.Hour).UTC().Format(time.RFC3339), v1alpha2.AnnotationMemberID: "a1",
		}})
	out, err := env.run(t, "restore", "demo", "--in-place", "--from", "previous")
	if err != nil {
		t.Error(err)
	}
	contains(t, out, "the data from before "+ui.Time(now.Add(-time.Hour))+", on data-before")
}

// A restore in place normally takes a snapshot of the present data first. Each key is an obstacle to that, as the output words it; jane
// is the user. patchError ends the command when it requests the restore, and so shows that the command went on.
func TestARestoreInPlaceSaysWhyItTakesNoSnapshotAndGoesOn(t *testing.T) {
	schedule := func(name string) client.Object {
		o := &v1alpha2.EtcdSnapshotSchedule{Namespace: "default", Name: name}
		o.Spec.ClusterRef.Name = "demo"
		return o
	}
	for cause, tc := range map[string]struct {
		available metav1.ConditionStatus
		forbidden []string
		schedules []client.Object
	}{
		"demo is unavailable":        {available: metav1.ConditionFalse},
		"jane may not":               {available: metav1.ConditionTrue, forbidden: []string{"EtcdSnapshotScheduleList"}},
		"demo has several schedules": {available: metav1.ConditionTrue, schedules: []client.Object{schedule("hourly"), schedule("nightly")}},
	} {
		t.Run(cause, func(t *testing.T) {
			env := restoreEnv(nil)
			env.forbidden, env.objects, env.patchError = tc.forbidden, append(env.objects, tc.schedules...), errors.New("the end of this test")
			meta.SetStatusCondition(&env.state.Cluster.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionAvailable, Status: tc.available})
			out, err := env.run(t, "restore", "demo", "--in-place", "--from", "now", "--apply")
			if !errors.Is(err, env.patchError) {
				t.Errorf("the restore is not requested: %v", err)
			}
			contains(t, out, "No snapshot is taken", cause, "The current data stays on the old volumes")
		})
	}
}
