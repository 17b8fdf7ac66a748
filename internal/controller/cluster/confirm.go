package cluster

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// confirmingReader returns the reader for the second observation, which confirms a step. By default, it reads everything from the API
// server. The steps listed here may use the cache for some kinds: they do not change etcd's member list, stop a member or delete anything.
func (r *Reconciler) confirmingReader(c *v1alpha2.EtcdCluster, step model.Step) client.Reader {
	live := r.Observer.APIReader
	cached := r.Observer.Cached
	if dependsOnlyOnSpec(c, step) {
		return kube.ReaderByType(cached, live, &v1alpha2.EtcdCluster{})
	}
	// These kinds are safe to cache: a write to a stale Service or PDB conflicts, and a CA bundle is named by the hash of its content.
	mostlyLive := kube.ReaderByType(live, cached, &corev1.Service{}, &policyv1.PodDisruptionBudget{}, &corev1.ConfigMap{})
	switch step.(type) {
	case model.CreateInitialMember:
		if intent.IsFirstBootstrap(c) { // the member starts only after GrantEmptyStart, which reads Pods and volumes
			return kube.ReaderByType(mostlyLive, cached, &corev1.PodList{}, &corev1.PersistentVolumeClaimList{})
		}
		return mostlyLive
	case model.NameInitialMembers, model.GrantEmptyStart:
		return mostlyLive
	case model.Apply, model.RecordCluster, model.RecordMember, model.RecordTemplate: // they need Secrets only to authenticate
		return kube.ReaderByType(mostlyLive, cached, &corev1.Secret{})
	default:
		return live
	}
}

// dependsOnlyOnSpec reports whether a step applies the headless Service, or the PDB of a cluster that has never had a member.
func dependsOnlyOnSpec(c *v1alpha2.EtcdCluster, step model.Step) bool {
	apply, ok := step.(model.Apply)
	return ok && (apply.Object == model.HeadlessService || (c.Status.ClusterID == "" && c.Status.LastOrdinal == 0))
}
