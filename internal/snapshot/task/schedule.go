package task

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// VerificationPeriod returns the time between two verifications of a schedule, or 0 if it has none. An archive is always proven.
func VerificationPeriod(s *v1alpha2.EtcdSnapshotSchedule) time.Duration {
	switch {
	case s.Spec.Verify != nil:
		return s.Spec.Verify.Period.Duration
	case s.Spec.Continuous != nil:
		return 24 * time.Hour
	}
	return 0
}
