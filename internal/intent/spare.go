package intent

import (
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsSpare reports whether m waits as a learner to replace a lost voter.
func IsSpare(m *v1alpha2.EtcdMember) bool { return m.Spec.Spare && !m.Status.IsVoter }

// SpareGracePeriod returns how long a voter may be unreachable before a ready spare replaces it.
func SpareGracePeriod(c *v1alpha2.EtcdCluster) time.Duration {
	return time.Duration(ptr.Deref(c.Spec.MemberReplacement.SpareGracePeriodSeconds, 15)) * time.Second
}

// SpareQuota returns a spare's quota for the given voter quota. A promoted spare keeps it until its Pod is recreated.
func SpareQuota(quota int64) int64 { return quota + quota/16 }
