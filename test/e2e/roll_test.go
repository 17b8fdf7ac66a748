//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestSettingThatBreaksEtcdAffectsOneMember sets a memory limit that is too low for etcd. Only one member gets it, and another
// change of the spec repairs that member.
func TestSettingThatBreaksEtcdAffectsOneMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before := w.identity()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("8Mi")} // too little for etcd to start
		o.Spec.Resources.Requests = o.Spec.Resources.Limits
	})
	w.awaitCondition(v1alpha2.ConditionReady, "False MemberNotReady")
	w.awaitAcks(w.load, 50)
	changed := 0
	for _, p := range w.pods() {
		if p.Spec.Containers[0].Resources.Limits.Memory().String() == "8Mi" {
			changed++
		}
	}
	w.Expect(changed).To(gomega.Equal(1), fmt.Sprint(w.memberNames()))
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Resources = corev1.ResourceRequirements{} })
	w.awaitReady(3)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// watchStopped counts stopped members until the returned function is called, which returns the highest number at any time. A
// member counts as stopped from the deletion of its Pod until its next Pod is ready. Members that are only slow to answer do not
// count.
func (w *busyCluster) watchStopped() (most func() int) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.ctx)
	highest, seen := 0, stoppedMembers{served: sets.New[string](), stopped: sets.New[string]()}
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			var members v1alpha2.EtcdMemberList
			var pods corev1.PodList
			if testbed.List(ctx, &members, w.selectOwn()...) == nil && testbed.List(ctx, &pods, w.selectMembers()...) == nil {
				highest = max(highest, seen.count(members.Items, pods.Items))
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
	most = func() int {
		cancel()
		running.Wait()
		return highest
	}
	w.t.Cleanup(func() { most() })
	return most
}

// stoppedMembers tracks members by name. served has those that were ready at some time, and stopped those among them whose Pod was deleted
// and is not ready again yet.
type stoppedMembers struct{ served, stopped sets.Set[string] }

// count updates the sets and returns the number of stopped members, without those that are being removed.
func (s stoppedMembers) count(members []v1alpha2.EtcdMember, pods []corev1.Pod) int {
	there := sets.New[string]()
	for i := range pods {
		p := &pods[i]
		if p.DeletionTimestamp != nil {
			continue
		}
		there.Insert(p.Name)
		if c := p.Status.ContainerStatuses; len(c) > 0 && c[0].Ready {
			s.served.Insert(p.Name)
			s.stopped.Delete(p.Name)
		}
	}
	count := 0
	for i := range members {
		m := &members[i]
		if s.served.Has(m.Name) && !there.Has(m.Name) {
			s.stopped.Insert(m.Name)
		}
		if s.stopped.Has(m.Name) && m.DeletionTimestamp == nil && m.Spec.Removal == nil {
			count++
		}
	}
	return count
}
