package inventory

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Unavailable returns why the store does not give a snapshot back. The reason is empty if nothing is known against it.
func Unavailable(s *v1alpha2.EtcdSnapshot) metav1.Condition {
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionUnavailable); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// IsOutOfReach reports whether a snapshot is gone or cold. A denial does not count: a restore succeeds once the credentials are right,
// and must not pass over the newest data.
func IsOutOfReach(s *v1alpha2.EtcdSnapshot) bool {
	reason := Unavailable(s).Reason
	return reason == reasons.SnapshotMissing || reason == reasons.SnapshotCold
}
