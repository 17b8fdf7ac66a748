package simulation

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

const oldPatch = "3.6.14"

var newPatch = etcdversion.Images{}.NewestPatch(etcdversion.New(3, 6, 0)).String()

func (w *world) patches() v1alpha2.PatchStatus {
	return ptr.Deref(w.cluster().Status.Patches, v1alpha2.PatchStatus{})
}

func runningWithPatches(w *world) {
	runningVersion(oldPatch)(w)
	schedulePatches(w)
}

func schedulePatches(w *world) {
	w.change(func(s *clusterSpec) { s.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{Schedule: "@every 48h"} })
	w.waitFor("the next run is recorded", func() bool { return w.patches().NextRun.After(w.clock.Now()) && w.ready() })
}

func removePatches(w *world) { w.change(func(s *clusterSpec) { s.UpdateStrategy.Patches = nil }) }

func reachPatchRun(w *world) { w.clock.SetTime(w.patches().NextRun.Time) }

func reachCrashingPatch(w *world) {
	w.kubelet.crashingVersion = newPatch
	reachPatchRun(w)
}

func isPatched(w *world) bool { return isSettledAt(newPatch)(w) && w.patches().Target == "" }

func isPatchGivenUp(w *world) bool {
	return intent.HasFailedPatch(w.cluster()) && w.patches().Target == "" && isSettledAt(oldPatch)(w)
}

func (w *world) awaitPatch(done func(*world) bool) {
	w.t.Helper()
	w.waitFor("the patch has its result", func() bool { return done(w) })
}

// expectUntouched fails if a member restarts after the event, or if the cluster does not come to rest with this version.
func (w *world) expectUntouched(version string, event func(*world)) {
	w.t.Helper()
	pods := slices.DeleteFunc(w.livePods(), func(p corev1.Pod) bool { return p.Spec.Containers[0].Name != memberpod.EtcdContainer })
	event(w)
	w.linger(time.Minute)
	w.awaitPatch(isSettledAt(version))
	if len(pods) == 0 || slices.ContainsFunc(pods, func(p corev1.Pod) bool { return w.podByUID(p.UID).UID != p.UID }) {
		w.t.Fatalf("a member has restarted: %s", w.describe())
	}
}

func (w *world) expectPatchMessage(part string) {
	w.t.Helper()
	if got := w.patches().Message; !strings.Contains(got, part) {
		w.t.Fatalf("message %q lacks %q", got, part)
	}
}

func TestPatchedClusterDoesNotGoBack(t *testing.T) {
	patched := newWorld(t, 1)
	runningWithPatches(patched)
	patched.expectUntouched(oldPatch, nothing)
	reachPatchRun(patched)
	patched.awaitPatch(isPatched)
	if got := patched.cluster().Spec.Version; got != oldPatch {
		t.Fatalf("the operator has set spec.version to %s", got)
	}
	revertUpgrade := func(w *world) {
		w.limitRollouts(true)
		w.setVersion("3.7.4")
		w.linger(time.Minute)
		w.setVersion(oldPatch)
		w.limitRollouts(false)
	}
	for name, event := range map[string]func(*world){
		"same manifest":    changeVersion(oldPatch),
		"lower patch":      changeVersion("3.6.15"),
		"no version":       changeVersion(""),
		"reverted upgrade": revertUpgrade,
		"removed":          removePatches,
		"removed, reverted upgrade": func(w *world) {
			removePatches(w)
			revertUpgrade(w)
		},
		"unlisted": func(w *world) {
			w.listImages("etcd:v" + oldPatch)
			reachPatchRun(w)
		},
		"invalid time zone": func(w *world) { w.change(func(s *clusterSpec) { s.UpdateStrategy.Patches.TimeZone = "Mars" }) },
		"lost status": func(w *world) {
			c := w.cluster()
			c.Status = v1alpha2.EtcdClusterStatus{}
			w.must(w.store.Status().Update(w.t.Context(), c))
		},
	} {
		t.Run(name, func(t *testing.T) { patched.fork(t, fault{kind: noFault}).expectUntouched(newPatch, event) })
	}
	removePatches(patched)
	patched.setVersion("3.6.15")
	patched.awaitPatch(func(w *world) bool { return isSettledAt("3.6.15")(w) && w.cluster().Status.Patches == nil })
}

func TestPluginGoesBackFromAPatch(t *testing.T) {
	a := newAdmin(t)
	given("version: " + oldPatch)(a)
	schedulePatches(a.world)
	reachPatchRun(a.world)
	a.awaitPatch(isPatched)
	out, _ := a.runPlugin("status demo")
	if !strings.Contains(string(out), "next run at") || !strings.Contains(string(out), "overrides spec.version") {
		t.Errorf("the status does not explain the version:\n%s", out)
	}
	kubectlEtcd("restart demo --watch")(a)
	kubectlEtcd("upgrade demo --yes --watch --to " + oldPatch)(a)
	a.expectUntouched(oldPatch, reachPatchRun)
	a.expectUntouched(oldPatch, func(w *world) {
		w.edit(func(c *v1alpha2.EtcdCluster) { c.Annotations[v1alpha2.AnnotationSkipPatches] = "" })
	})
	reachPatchRun(a.world)
	a.awaitPatch(isPatched)
}

func TestRolledBackPatchIsNotRetriedAndBlocksNothing(t *testing.T) {
	for name, tc := range map[string]struct {
		version string
		medium  v1alpha2.StorageMedium
	}{"with a version": {oldPatch, ""}, "without a version": {}, "in memory": {oldPatch, v1alpha2.StorageMediumMemory}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.version = oldPatch
			running(3, tc.medium)(w)
			w.setVersion(tc.version)
			schedulePatches(w)
			reachCrashingPatch(w)
			w.awaitPatch(isPatchGivenUp)
			w.expectUntouched(oldPatch, reachPatchRun)
			w.setPullSecret("new")
			w.awaitPatch(func(w *world) bool { return isPatchGivenUp(w) && len(w.status().Template.ImagePullSecrets) == 1 })
			w.listImages("etcd:v3.6.99")
			reachPatchRun(w)
			w.awaitPatch(func(w *world) bool { return isSettledAt("3.6.99")(w) && !intent.HasFailedPatch(w.cluster()) })
			w.verify()
		})
	}
}

func TestPatchWithoutAnImageRestartsNobody(t *testing.T) {
	w := newWorld(t, 1)
	runningWithPatches(w)
	w.kubelet.missingVersion = newPatch
	w.expectUntouched(oldPatch, reachPatchRun)
	w.expectPatchMessage("ImagePullBackOff")
	w.kubelet.missingVersion = ""
	w.expectUntouched(oldPatch, func(w *world) { w.clock.Step(time.Hour) })
	reachPatchRun(w)
	w.awaitPatch(isPatched)
}

func TestPatchWaitsForAHealthyIdleCluster(t *testing.T) {
	for obstacle, event := range map[string]func(*world){
		"paused": scaleTo(0),
		"not healthy": func(w *world) {
			w.kubelet.crashingVersion = oldPatch
			w.must(w.store.Delete(w.t.Context(), &w.livePods()[0]))
		},
		"another change": func(w *world) {
			w.limitRollouts(true)
			w.setPullSecret("new")
		},
	} {
		t.Run(obstacle, func(t *testing.T) {
			w := newWorld(t, 1)
			runningWithPatches(w)
			w.clock.SetTime(w.patches().NextRun.Add(-time.Minute))
			event(w)
			w.linger(time.Minute)
			w.expectPatchMessage(obstacle)
		})
	}
}

// neighbour is a cache that also has the cluster of another world.
type neighbour struct {
	client.Reader
	cluster func() *v1alpha2.EtcdCluster
}

func (n neighbour) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	err := n.Reader.List(ctx, into, opts...)
	list := into.(*v1alpha2.EtcdClusterList)
	list.Items = append(list.Items, *n.cluster())
	return err
}

// twoWithPatches returns two clusters with the same schedule. The operator of the second sees the first.
func twoWithPatches(t *testing.T) (first, second *world) {
	first = newWorld(t, 1)
	runningWithPatches(first)
	second = first.fork(t, fault{kind: noFault})
	second.operator.Cluster.Cache = neighbour{second.cache, first.cluster}
	return first, second
}

func TestPatchIsTriedByOneClusterFirst(t *testing.T) {
	first, second := twoWithPatches(t)
	reachPatchRun(first)
	first.waitFor("a member has the patch", func() bool { return first.countAtVersion(newPatch) > 0 })
	second.expectUntouched(oldPatch, reachPatchRun)
	second.expectPatchMessage("another cluster tries")
	first.awaitPatch(isPatched)
	second.runTurns(50)
	second.expectPatchMessage("updating")
}

func TestRollbackDefersAQueuedPatchElsewhere(t *testing.T) {
	for name, try := range map[string]func(*world){"scheduled": nothing, "requested": changeVersion(newPatch)} {
		t.Run(name, func(t *testing.T) {
			first, second := twoWithPatches(t)
			reachPatchRun(second)
			second.limitRollouts(true)
			second.waitFor("the patch is queued", func() bool { return second.reason() == "AwaitingTurn" })
			try(first)
			reachCrashingPatch(first)
			first.waitFor("the rollback begins", func() bool { return intent.FailedRollout(first.cluster()) != nil })
			first.runTurns(200)
			second.clock.SetTime(first.clock.Now())
			second.expectUntouched(oldPatch, func(w *world) { w.limitRollouts(false) })
			second.expectPatchMessage("rolled back in another cluster")
			reachPatchRun(second)
			second.awaitPatch(isPatched)
		})
	}
}

func TestRollbackOfACustomImageDefersNoPatch(t *testing.T) {
	first, second := twoWithPatches(t)
	first.change(func(s *clusterSpec) { s.ImageRepository = "own/etcd" })
	first.waitFor("members have the image", func() bool { return first.status().Template.ImageRepository != "" })
	reachCrashingPatch(first)
	first.awaitPatch(isPatchGivenUp)
	reachPatchRun(second)
	second.awaitPatch(isPatched)
}

func beginPatch(w *world) {
	reachPatchRun(w)
	w.waitFor("a member has the patch", func() bool { return w.countAtVersion(newPatch) > 0 })
}

func TestBadEditDuringAPatchIsNotBlamedOnIt(t *testing.T) {
	first, second := twoWithPatches(t)
	good := first.cluster().Spec.Resources
	beginPatch(first)
	first.change(func(s *clusterSpec) {
		memory := corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("333Mi")}
		s.Resources = corev1.ResourceRequirements{Requests: memory, Limits: memory}
	})
	first.kubelet.lacksMemory = func(pod *corev1.Pod) bool {
		return pod.Spec.Containers[0].Resources.Limits.Memory().String() == "333Mi"
	}
	first.waitFor("the rollback begins", func() bool { return intent.FailedRollout(first.cluster()) != nil })
	second.clock.SetTime(first.clock.Now().Add(20 * time.Minute))
	second.runTurns(50)
	second.expectPatchMessage("updating")
	first.waitFor("the edit has failed alone", func() bool { return first.patches().Target == "" && first.reason() == "RolloutFailed" })
	first.change(func(s *clusterSpec) { s.Resources = good })
	first.awaitPatch(isSettledAt(oldPatch))
	reachPatchRun(first)
	first.awaitPatch(isPatched)
	first.verify()
}

func TestBegunPatchOutlastsOtherEvents(t *testing.T) {
	scaleAndReturn := func(event func(*world)) func(*world) {
		return func(w *world) {
			event(w)
			w.linger(time.Minute)
			scaleTo(3)(w)
		}
	}
	for name, event := range map[string]func(*world){
		"pause": scaleAndReturn(scaleTo(0)), "scale": scaleAndReturn(scaleTo(5)),
		"lost volume": loseVolume, "lost quorum": loseQuorumForGood, "restore": restoreInPlace,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			runningWithPatches(w)
			beginPatch(w)
			event(w)
			w.awaitPatch(isPatched)
			w.verify()
			if got := w.cluster().Spec.Version; got != oldPatch {
				t.Errorf("the operator has set spec.version to %s", got)
			}
		})
	}
}

func TestRecoveryDoesNotDependOnAQueuedPatch(t *testing.T) {
	w := newWorld(t, 1)
	runningWithPatches(w)
	reachCrashingPatch(w)
	w.limitRollouts(true)
	w.waitFor("the patch is queued", func() bool { return w.reason() == "AwaitingTurn" })
	loseQuorumForGood(w)
	w.waitFor("three members serve", func() bool { return w.status().Recovery != nil && w.status().ReadyMembers == 3 })
}

func TestPatchWaitsForDeletionsWithOnDelete(t *testing.T) {
	w := newWorld(t, 1)
	runningWithPatches(w)
	w.change(func(s *clusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
	reachPatchRun(w)
	isDue := func() bool { return w.reason() == "AwaitingPodDeletion" }
	w.waitFor("the patch has begun", isDue)
	for _, m := range w.members() {
		w.linger(7 * time.Hour)
		w.waitFor("a deletion is due", isDue)
		w.deletePod(m.Name)
	}
	w.awaitPatch(isPatched)
	w.verify()
}

func TestPatchOfALargeDatabaseReachesTheSpare(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.version = oldPatch
	x.startThree(func(s *clusterSpec) { s.Storage.Size = apiresource.MustParse("30Gi") })
	x.database = 1100 << 20
	x.addNode("node-d", "zone-a")
	x.addSpare()
	schedulePatches(x.world)
	reachPatchRun(x.world)
	x.expectWithin(20*time.Minute, "all four members are patched", func() bool {
		return x.ready() && x.hasReadySpare() && x.countAtVersion(newPatch) == 4 && x.patches().Target == ""
	})
}
