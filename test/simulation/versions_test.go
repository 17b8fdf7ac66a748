package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

// runningVersion returns a setup with three members of a version.
func runningVersion(version string) func(*world) {
	return func(w *world) {
		w.version = version
		w.create(3, "")
		w.waitFor("the cluster is ready", func() bool { return isSettledAt(version)(w) })
		w.recordIdentities()
	}
}

func changeVersion(version string) func(*world) { return func(w *world) { w.setVersion(version) } }

// changeVersionWithSchedule returns a function that creates an EtcdSnapshotSchedule and then changes the version. The operator saves the
// snapshot before the upgrade to the destination of that schedule.
func changeVersionWithSchedule(version string) func(*world) {
	return func(w *world) {
		w.must(w.store.Create(context.Background(), &v1alpha2.EtcdSnapshotSchedule{
			Namespace: demo.Namespace, Name: "nightly",
			Spec: v1alpha2.EtcdSnapshotScheduleSpec{
				ClusterRef:  corev1.LocalObjectReference{Name: demo.Name},
				Destination: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}},
			},
		}))
		w.setVersion(version)
	}
}

// changeVersionTwice returns a function that sets the first version, and the second as soon as one member has the first.
func changeVersionTwice(first, then string) func(*world) {
	return func(w *world) {
		w.setVersion(first)
		w.waitFor("a member gets "+first, func() bool { return w.countAtVersion(first) > 0 })
		w.setVersion(then)
	}
}

// loseVolumeDuringChange returns a function that changes the version, and deletes a volume as soon as one member has the new version.
func loseVolumeDuringChange(version string) func(*world) {
	return func(w *world) {
		w.setVersion(version)
		w.waitFor("a member gets "+version, func() bool { return w.countAtVersion(version) > 0 })
		loseVolume(w)
	}
}

func (w *world) countAtVersion(version string) (n int) {
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	for _, m := range members.Items {
		if m.Spec.Version == version {
			n++
		}
	}
	return n
}

// setVersion also allows a downgrade to the version.
func (w *world) setVersion(version string) {
	w.t.Helper()
	w.edit(func(c *v1alpha2.EtcdCluster) {
		c.Spec.Version = version
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationAllowDowngrade, fmt.Sprint(version, "-", c.Generation))
	})
}

// crashAfterUpgrade returns a function that upgrades to version, and lets that version crash at every start once etcd has raised the
// cluster version. status.template still has the old version, to which etcd can no longer roll back. Later it sets the second version.
func crashAfterUpgrade(version, then string) func(*world) {
	return func(w *world) {
		before := w.cluster().Spec.Version
		w.setVersion(version)
		w.waitFor("the members have agreed on "+version, func() bool {
			st := w.cluster().Status
			return sameMinor(st.ClusterVersion+".0", version) && st.Template.Version == before
		})
		w.kubelet.crashingVersion = version
		for _, p := range w.kubelet.processes {
			p.Stop()
		}
		w.kubelet.sync(context.Background())
		w.clock.Step(10 * time.Minute)
		for range 100 {
			w.turn()
		}
		w.setVersion(then)
	}
}

// revertManualUpgrade returns a function that changes the version with the update strategy OnDelete, and reverts that change before any
// Pod is deleted.
func revertManualUpgrade(version string) func(*world) {
	return func(w *world) {
		before := w.cluster().Spec.Version
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
		w.setVersion(version)
		w.waitFor("all members get "+version, func() bool { return w.countAtVersion(version) == 3 })
		for range 100 {
			w.turn()
		}
		w.setVersion(before)
	}
}

// isSettledAt returns a check that every process runs the version, etcd has agreed on it, no downgrade is open, and the status reports
// that.
func isSettledAt(version string) func(*world) bool {
	return func(w *world) bool {
		c := w.cluster()
		if r := c.Status.Rollout; r != nil && (r.Downgrade != nil || r.Failed != nil || len(r.Checks) > 0) {
			return false
		}
		if !w.ready() || c.Status.Version != version || c.Status.Template == nil || c.Status.Template.Version != version ||
			w.countAtVersion(version) != 3 || len(w.kubelet.processes) != 3 {
			return false
		}
		for _, p := range w.kubelet.processes {
			client, err := w.etcd.Dialer().Dial(etcd.Target{Endpoint: p.url})
			w.must(err)
			status, err := client.Status(context.Background())
			agreed, failed := client.ClusterVersion(context.Background())
			if err != nil || failed != nil || status.Version != version || status.Downgrade != "" || !sameMinor(agreed, version) {
				return false
			}
		}
		return true
	}
}

func sameMinor(a, b string) bool {
	return a != "" && a[:strings.LastIndex(a, ".")] == b[:strings.LastIndex(b, ".")]
}

// isVersionRefused reports whether the status rejects the version and names the next possible one.
func isVersionRefused(w *world) bool {
	c := w.cluster()
	stalled := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionStalled)
	return stalled != nil && stalled.Reason == "VersionRefused" && strings.Contains(stalled.Message, "set version to 3.6.18 first")
}

// verifySnapshotTaken requires a snapshot from before the upgrade.
func (w *world) verifySnapshotTaken() {
	var snapshots v1alpha2.EtcdSnapshotList
	w.must(w.store.List(context.Background(), &snapshots))
	if len(snapshots.Items) == 0 || snapshots.Items[0].Labels[v1alpha2.LabelBeforeVersion] == "" {
		w.t.Fatalf("none of %d snapshots was taken for the upgrade", len(snapshots.Items))
	}
	w.verifySameMembers()
}

// runOtherControllers runs the controller for EtcdDefrags, and stands in for those that compare data and take snapshots.
func (w *world) runOtherControllers(ctx context.Context) {
	c := &v1alpha2.EtcdCluster{}
	err := w.store.Get(ctx, demo, c)
	if apierrors.IsNotFound(err) {
		return
	}
	w.must(err)
	list, ok := w.memberList()
	if r := c.Status.Rollout; ok && !w.comparesData && (r != nil && len(r.Checks) > 0 || w.reason() == "AwaitingComparison") {
		check := &v1alpha2.ConsistencyCheck{CheckedAt: metav1.NewTime(w.clock.Now()), Verdict: v1alpha2.ConsistencyAgreed}
		for _, m := range list.Members {
			if !m.Learner {
				check.Compared = append(check.Compared, observe.FormatID(m.ID))
			}
		}
		if old := c.Status.Consistency; old == nil || w.clock.Since(old.CheckedAt.Time) > consistency.CompareRetry {
			c.Status.Consistency = check
			w.must(w.store.Status().Update(ctx, c))
		}
	}
	w.runDefrags(ctx)
	var snapshots v1alpha2.EtcdSnapshotList
	w.must(w.store.List(ctx, &snapshots))
	for i := range snapshots.Items {
		if s := &snapshots.Items[i]; s.Status.Phase == "" && (w.canSave == nil || w.canSave()) {
			s.Status.Phase, s.Status.CompletedAt = v1alpha2.SnapshotComplete, &metav1.Time{Time: w.clock.Now()}
			s.Status.Artifact = &v1alpha2.SnapshotArtifact{ClusterID: c.Status.ClusterID}
			w.kubelet.save(s)
			w.must(w.store.Status().Update(ctx, s))
		}
	}
}

// TestWaitingUpgradeDoesNotBlockOtherSettings requests an upgrade, which waits for a snapshot. The snapshot succeeds only after the members
// have got another setting. So the waiting upgrade must not block the rollout of that setting.
func TestWaitingUpgradeDoesNotBlockOtherSettings(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	w.canSave = func() bool {
		var members v1alpha2.EtcdMemberList
		w.must(w.store.List(context.Background(), &members))
		return !slices.ContainsFunc(members.Items, func(m v1alpha2.EtcdMember) bool { return len(m.Spec.TopologySpreadConstraints) == 0 })
	}
	changeVersionWithSchedule("3.7.3")(w)
	w.waitFor("the upgrade waits for its snapshot", func() bool {
		ready := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady)
		return ready != nil && ready.Reason == "AwaitingSnapshot"
	})
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{TopologyKey: "zone", MaxSkew: 1}}
	})
	w.waitFor("all members have the new version", func() bool { return isSettledAt("3.7.3")(w) })
	w.verifySameMembers()
}

// TestUnsetVersionIsChosenOnce applies a manifest without the field version. Applied again later, it must not change the version.
func TestUnsetVersionIsChosenOnce(t *testing.T) {
	w := newWorld(t, 1)
	w.must(w.store.Create(t.Context(), &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, Spec: v1alpha2.EtcdClusterSpec{Replicas: new(int32(3))},
	}))
	w.waitFor("the cluster is ready", func() bool { return w.cluster().Status.Template != nil && w.ready() })
	if n, wanted := w.countAtVersion(etcdversion.Newest()), w.cluster().Status.WantedVersion; n != 3 || wanted != etcdversion.Newest() {
		t.Errorf("%d of 3 members have the newest version, and the status has %q", n, wanted)
	}
	w.setVersion("3.7.3")
	w.waitFor("all members have the other version", func() bool { return w.countAtVersion("3.7.3") == 3 && w.ready() })
	before := w.identities()
	w.setVersion("")
	for range 200 {
		w.turn()
	}
	if !w.ready() || w.countAtVersion("3.7.3") != 3 || !slices.Equal(before, w.identities()) {
		t.Errorf("a manifest without a version has changed the cluster: %s", w.describe())
	}
}

// A rollback to a manifest without the field version has to take a mistyped one back.
func TestRemovingAVersionThatNoMemberRunsCancelsIt(t *testing.T) {
	for _, mistyped := range []string{"3.6.17", "3.9.0"} { // one crashes, and the other is refused
		t.Run(mistyped, func(t *testing.T) {
			w := newWorld(t, 1)
			runningVersion("3.6.16")(w)
			w.kubelet.crashingVersion = mistyped
			w.setVersion(mistyped)
			w.waitFor("the cluster is stalled", func() bool {
				return meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha2.ConditionStalled)
			})
			w.setVersion("")
			w.waitFor("the cluster is ready with its version", func() bool { return w.ready() && w.countAtVersion("3.6.16") == 3 })
		})
	}
}

// No member reports the new version while all are down, but their data needs it.
func TestRemovingTheVersionAfterThePointOfNoReturnCancelsNothing(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	crashAfterUpgrade("3.7.3", "")(w)
	w.runFor(time.Minute)
	if wanted := w.cluster().Status.WantedVersion; wanted != "3.7.3" {
		t.Errorf("the cluster wants etcd %s, which cannot read its data", wanted)
	}
	w.kubelet.crashingVersion = ""
	w.waitFor("the upgrade has ended", func() bool { return isSettledAt("3.7.3")(w) })
}

func TestVersionThatIsKnownToCrashReachesNoMember(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.5.35")(w)
	w.setVersion("3.6.16")
	w.waitFor("the first upgrade has ended", func() bool { return isSettledAt("3.6.16")(w) })
	w.setVersion("3.7.3")
	w.waitFor("the version is refused", func() bool {
		if w.countAtVersion("3.6.16") != 3 {
			t.Fatalf("a member got the version: %s", w.describe())
		}
		stalled := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionStalled)
		return stalled != nil && strings.Contains(stalled.Message, "set version to 3.7.5")
	})
	w.setVersion("3.7.5")
	w.waitFor("the second upgrade has ended", func() bool { return isSettledAt("3.7.5")(w) })
}
