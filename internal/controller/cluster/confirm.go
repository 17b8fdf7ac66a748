package cluster

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// confirmingReader returns the reader for the second observation. A step that is not listed here reads everything from the API server.
// None of the listed ones changes etcd's member list, stops a member or deletes anything.
func (r *Reconciler) confirmingReader(c *v1alpha2.EtcdCluster, step plan.Step) client.Reader {
	live := r.Observer.APIReader
	cached := r.Observer.Cached
	if followsFromSpec(c, step) {
		return kube.Mix(cached, live, &v1alpha2.EtcdCluster{})
	}
	// A write to a Service or the budget fails if that has changed. The name of a CA bundle has the hash of its content.
	light := kube.Mix(live, cached, &corev1.Service{}, &policyv1.PodDisruptionBudget{}, &corev1.ConfigMap{})
	switch step.(type) {
	case plan.CreateInitialMember:
		if resource.IsFormingFirst(c) { // the member starts only after GrantEmptyStart, which reads Pods and volumes
			return kube.Mix(light, cached, &corev1.PodList{}, &corev1.PersistentVolumeClaimList{})
		}
		return light
	case plan.NameInitialMembers, plan.GrantEmptyStart:
		return light
	case plan.Apply, plan.RecordCluster, plan.RecordMember, plan.RecordTemplate: // they need Secrets only to log in
		return kube.Mix(light, cached, &corev1.Secret{})
	default:
		return live
	}
}

// followsFromSpec reports whether a step applies the headless Service, or the budget of a cluster that has never had a member.
func followsFromSpec(c *v1alpha2.EtcdCluster, step plan.Step) bool {
	apply, ok := step.(plan.Apply)
	return ok && (apply.Object == plan.HeadlessService || (c.Status.ClusterID == "" && c.Status.LastOrdinal == 0))
}
