package task

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// VerificationPeriod returns how often a schedule verifies a snapshot, or 0 for never. A continuous backup is always verified.
func VerificationPeriod(s *v1alpha2.EtcdSnapshotSchedule) time.Duration {
	switch {
	case s.Spec.Verify != nil:
		return s.Spec.Verify.Period.Duration
	case s.Spec.Continuous != nil:
		return 24 * time.Hour
	}
	return 0
}
