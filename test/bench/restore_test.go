//go:build bench

package bench

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// restoreWithOperator creates a cluster from the last snapshot in S3, waits until it is available, and deletes it.
func (s *snapshotBench) restoreWithOperator() outcome {
	s.t.Helper()
	c := &v1alpha2.EtcdCluster{
		Namespace: s.cluster.Namespace, Name: fmt.Sprintf("restored-%d", s.n),
		Spec: v1alpha2.EtcdClusterSpec{
			Replicas: new(int32(1)), Version: etcdVersion, Storage: s.cluster.Spec.Storage, Options: s.cluster.Spec.Options,
			Bootstrap: &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: s.last.Name}}},
		},
	}
	began := time.Now()
	s.must(s.Create(s.t.Context(), c))
	s.await("the restored cluster", func() bool {
		s.must(s.Get(s.t.Context(), client.ObjectKeyFromObject(c), c))
		if meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionStalled) {
			s.t.Fatalf("the restore is stalled: %+v", c.Status.Conditions)
		}
		return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionAvailable)
	})
	took := time.Since(began)
	s.recordRestoreTimes(c.Name, began, took)
	s.must(s.Delete(s.t.Context(), c))
	return outcome{done: took, seen: took}
}

// recordRestoreTimes reads from the log of the restored member when the download started and ended.
func (s *snapshotBench) recordRestoreTimes(cluster string, began time.Time, took time.Duration) {
	s.t.Helper()
	var pods corev1.PodList
	s.must(s.List(s.t.Context(), &pods, client.InNamespace(s.cluster.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: cluster}))
	for i := range pods.Items {
		times := s.logTimes(&pods.Items[i])
		s.restoreTimes = fmt.Sprintf("the download started after %.1f s and ended after %.1f s, and the cluster was available %.1f s later",
			times["fetching"].Sub(began).Seconds(), times["fetched"].Sub(began).Seconds(), (took - times["fetched"].Sub(began)).Seconds())
	}
}
