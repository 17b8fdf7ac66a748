package resource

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

// startOptions returns the options that the next Pod of m starts with. A learner at its quota stops the writes of the whole cluster, so a
// spare gets a sixteenth more than the voters: they reach theirs first.
func startOptions(m *v1alpha2.EtcdMember) *v1alpha2.EtcdOptions {
	options := withVolumeDefaults(UsableSize(m), m.Spec.Options)
	if quota := Quota(options, UsableSize(m)); IsSpare(m) {
		options.QuotaBackendBytes = new(SpareQuota(quota))
	}
	return options
}

// SpareQuota returns a spare's quota for the given voter quota. A promoted spare keeps it until its Pod is recreated.
func SpareQuota(quota int64) int64 { return quota + quota/16 }
