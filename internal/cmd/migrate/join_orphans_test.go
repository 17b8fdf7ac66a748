package migrate

import (
	"fmt"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// resumed returns the command for a join that has begun. The fake operator stops, because it needs the old objects.
func (w *joinWorld) resumed() *joiner {
	w.lastStep = w.lastStep.AddDate(1, 0, 0)
	j := &joiner{command: w.newCommand(), joinFlags: w.flags}
	j.cluster = stored(w, w.key.Namespace, w.key.Name, &v1alpha2.EtcdCluster{})
	w.must(j.loadRecord(w.scene.t.Context(), []string{w.source}))
	return j
}

var joinTargets = map[string]func(*scene){"same namespace": func(*scene) {}, "another namespace": toStore}

// "kubectl delete --cascade=orphan" leaves the old members running.
func TestTheServicesOfAnOrphanedStatefulSetAreStillItsOwn(t *testing.T) {
	for name, target := range joinTargets {
		inBubble(t, name, func(t *testing.T) {
			w := newJoinWorld(t, withoutDNSWait, target)
			w.must(w.run("begin"))
			w.must(w.api.Delete(t.Context(), w.set))
			expectEqual(t, "foreign Services", len(w.resumed().foreign), 0)
		})
	}
}

// A join in progress may have no annotated Service.
func TestFinishAsksAboutAServiceThatNothingVouchesFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait, toStore)
		w.must(w.run("begin"))
		w.must(w.api.Delete(t.Context(), w.set))
		service := stored(w, "shop", "etcd", &corev1.Service{})
		mark := service.Annotations[annotationJoinedBy]
		w.must(patchObject(t.Context(), w.api, service, func(o *corev1.Service) { o.Annotations = nil }))
		j := w.resumed()
		w.must(j.recheckGuards(t.Context()))
		expectText(t, j.obstacles, fmt.Sprintf("kubectl annotate service etcd -n shop '%s=%s'", annotationJoinedBy, mark))
	})
}

// The Service selects by a label that the source does not name, so only a running Pod vouches for it.
func TestTheNamesOfBarePodsMoveAlsoIfAllWereStoppedBefore(t *testing.T) {
	for name, target := range joinTargets {
		inBubble(t, name, func(t *testing.T) {
			w := newJoinWorld(t, withoutDNSWait, joinSources["bare Pods"], target, func(s *scene) {
				s.pod.Labels["tier"], s.headless.Spec.Selector = "db", merged(s.headless.Spec.Selector, map[string]string{"tier": "db"})
			})
			w.must(w.run("begin"))
			w.resumed()
			for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} { // as after a kill that follows the stop of a single member
				w.must(w.api.Delete(t.Context(), &corev1.Pod{ObjectMeta: named("shop", name)}))
			}
			j := w.resumed()
			w.must(j.redirectPodDNS(t.Context(), j.record.Members))
			w.must(w.api.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: w.headless.Name + "-moved"}, &discoveryv1.EndpointSlice{}))
		})
	}
}
