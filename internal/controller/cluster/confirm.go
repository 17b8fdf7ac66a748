package cluster

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// confirmingReader returns the reader for the second observation. A step that is not listed here reads everything from the API server.
// None of the listed ones changes etcd's member list, stops a member or deletes anything.
func (r *Reconciler) confirmingReader(step plan.Step) client.Reader {
	live, cached := r.Observer.Live, r.Observer.Cached
	switch step := step.(type) {
	case plan.CreateInitialMember, plan.GrantEmptyStart, plan.RecordCluster, plan.RecordMember, plan.RecordTemplate:
		return kube.Mix(live, cached, &corev1.Service{}, &policyv1.PodDisruptionBudget{})
	case plan.Apply:
		if step.Object == plan.HeadlessService { // it follows from the EtcdCluster alone, and the write fails if the Service has changed
			return kube.Mix(cached, live, &v1alpha2.EtcdCluster{})
		}
		return live
	default:
		return live
	}
}
