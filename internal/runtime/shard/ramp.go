package shard

import (
	"context"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// ramp spreads out the first reconciles after startup, because each one connects to all members of a cluster.
type ramp struct {
	mu   sync.Mutex
	next time.Time
}

// reserve returns the next free time at this rate per second.
func (r *ramp) reserve(now time.Time, rate int) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if rate == 0 {
		return now
	}
	if r.next.After(now) {
		now = r.next
	}
	r.next = now.Add(time.Second / time.Duration(rate))
	return now
}

// isHealthy reports whether a cluster is healthy, so that its first reconcile can wait. It also checks the Pods: the status may be stale.
func (r *Reconciler) isHealthy(ctx context.Context, c *v1alpha2.EtcdCluster) bool {
	st := &c.Status
	if st.ObservedGeneration != c.Generation || !meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionReady) {
		return false
	}
	for i := range st.Members {
		var pod corev1.Pod
		err := r.Client.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: st.Members[i].Name}, &pod, client.UnsafeDisableDeepCopy)
		served := st.Members[i].Healthy && st.Members[i].Role == v1alpha2.MemberRoleVoter
		if served && (err != nil || !kube.IsReady(&pod)) {
			return false
		}
	}
	return true
}
