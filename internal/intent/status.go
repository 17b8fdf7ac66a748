package intent

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// ClampFuture sets times that are in the future to now. Such a time comes from a clock that was ahead, and would delay every timeout
// that counts from it.
func ClampFuture(now metav1.Time, times ...*metav1.Time) {
	for _, t := range times {
		if t != nil && t.After(now.Time) {
			*t = now
		}
	}
}

// ClampFutureConditions does the same for the transition times of conditions.
func ClampFutureConditions(now metav1.Time, conditions []metav1.Condition) {
	for i := range conditions {
		ClampFuture(now, &conditions[i].LastTransitionTime)
	}
}

// MessageWith returns the message of a condition if it has this reason, and otherwise an empty string.
func MessageWith(c *v1alpha2.EtcdCluster, kind, reason string) string {
	if found := meta.FindStatusCondition(c.Status.Conditions, kind); found != nil && found.Reason == reason {
		return found.Message
	}
	return ""
}

const defaultReplicas = 3 // the default in the CRD

// ObservedSpec returns status.observed: the settings that the operator is working towards.
func ObservedSpec(c *v1alpha2.EtcdCluster) *v1alpha2.ObservedClusterSpec {
	spec := c.Spec.DeepCopy()
	return &v1alpha2.ObservedClusterSpec{
		Replicas:                  ptr.Deref(spec.Replicas, defaultReplicas),
		Version:                   WantedVersion(c),
		Storage:                   spec.Storage,
		Resources:                 spec.Resources,
		Affinity:                  spec.Affinity,
		TopologySpreadConstraints: spec.TopologySpreadConstraints,
		AdditionalMetadata:        spec.AdditionalMetadata,
		Options:                   spec.Options,
		ImagePullSecrets:          spec.ImagePullSecrets,
	}
}
