package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestAWrongListedImageReachesNoMemberAndARightOneWaitsForARestart(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	version := w.cluster().Spec.Version
	list := func(repository string) { w.listImages(repository + ":v" + version) }
	allRun := func(repository string) bool {
		for _, p := range w.kubelet.processes {
			if pod := w.podByUID(p.pod); pod.UID == "" || pod.Spec.Containers[0].Image != repository+":v"+version {
				return false
			}
		}
		return len(w.kubelet.processes) == 3
	}

	list(brokenRepository)
	w.waitFor("the failed check is reported", func() bool { return strings.Contains(w.message(), "etcdImages failed") })
	deleted := w.podByUID(types.UID(w.members()[0].Status.PodUID))
	w.must(w.store.Delete(t.Context(), deleted))
	w.waitFor("the member returns with its image", func() bool { return w.podByUID(deleted.UID).UID == "" && allRun("etcd") })

	list("right")
	w.waitFor("the image is recorded", func() bool { return w.ready() && w.cluster().Status.Image == "right:v"+version })
	if !allRun("etcd") {
		t.Error("the list has restarted a member")
	}
	w.setPullSecret("new")
	w.waitFor("a rollout brings the image", func() bool { return w.ready() && allRun("right") })
	w.verify()
}

// brokenRepository has images that fail the startup check.
const brokenRepository = "broken"

func (w *world) listImages(references ...string) {
	images := etcdversion.Images{}
	for _, reference := range references {
		images[etcdversion.OfImage(reference)] = reference
	}
	w.operator.Observer.Images = images
	w.operator.Cluster.EtcdImages = images
	w.operator.Member.EtcdImages = images
}

// pinnedWorld has a cluster with scheduled patches. The test fails if a Pod gets the default repository, or a member a broken image.
func pinnedWorld(t *testing.T) *world {
	w := newWorld(t, 1)
	w.listImages("pinned:v"+oldPatch, "pinned:v"+newPatch)
	runningWithPatches(w)
	w.validate = func(o client.Object) error {
		if pod, isPod := o.(*corev1.Pod); isPod {
			repository, _, _ := strings.Cut(pod.Spec.Containers[0].Image, ":")
			if repository == "etcd" || (repository == brokenRepository && !resource.IsStartupCheck(pod)) {
				t.Fatalf("%s gets its image from %q", pod.Name, repository)
			}
		}
		return nil
	}
	return w
}

func TestClusterKeepsItsImageWhenItsEntryIsRemovedOrWrong(t *testing.T) {
	for entry, list := range map[string][]string{
		"removed": {"pinned:v" + newPatch},
		"wrong":   {"pinned:v" + newPatch, brokenRepository + ":v" + oldPatch},
	} {
		for name, tc := range map[string]struct {
			event func(*world)
			done  func(*world) bool
		}{
			"replacement": {loseVolume, func(w *world) bool { return w.status().LastOrdinal > 3 }},
			"rollout": {
				func(w *world) { w.setPullSecret("new") }, func(w *world) bool { return len(w.status().Template.ImagePullSecrets) == 1 },
			},
			"recovery": {loseQuorumForGood, func(w *world) bool { return w.status().Recovery != nil }},
			"patch":    {reachPatchRun, isPatched},
			"rollback": {reachCrashingPatch, func(w *world) bool { return w.patches().Failed != "" && w.patches().Target == "" }},
		} {
			t.Run(entry+"/"+name, func(t *testing.T) {
				w := pinnedWorld(t)
				w.listImages(list...)
				w.linger(time.Minute)
				tc.event(w)
				w.waitFor("three members serve", func() bool { return tc.done(w) && w.status().ReadyMembers == 3 })
			})
		}
	}
}

func TestBegunPatchKeepsItsImageWhenItsEntryIsRemoved(t *testing.T) {
	w := pinnedWorld(t)
	reachPatchRun(w)
	w.waitFor("a member has the patch", func() bool { return w.countAtVersion(newPatch) > 0 })
	w.listImages("pinned:v3.6.99")
	w.awaitPatch(isPatched)
	w.change(func(s *clusterSpec) { s.ServiceAccountName = "checked" })
	w.waitFor("a change passes its startup check", func() bool { return w.status().Template.ServiceAccountName != "" })
}
