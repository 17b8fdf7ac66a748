package simulation

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

func TestAWrongListedImageReachesNoMemberAndARightOneWaitsForARestart(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	version := w.cluster().Spec.Version
	list := func(repository string) {
		images := etcdversion.Images{version: repository + ":v" + version}
		w.operator.Observer.Images = images
		w.operator.Cluster.EtcdImages = images
		w.operator.Member.EtcdImages = images
	}
	allRun := func(repository string) bool {
		for _, p := range w.kubelet.processes {
			if pod := w.podByUID(p.pod); pod.UID == "" || pod.Spec.Containers[0].Image != repository+":v"+version {
				return false
			}
		}
		return len(w.kubelet.processes) == 3
	}

	list(brokenRepository)
	w.waitFor("the failed check is reported", func() bool { return strings.Contains(w.message(), "rollout is blocked") })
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
