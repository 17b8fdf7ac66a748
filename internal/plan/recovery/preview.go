package recovery

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// This file decides which work from before a request becomes part of Recovery.Sources.

// Preview is an inspection from before the request, of a volume that is still in use.
type Preview struct {
	State            model.ReadingState
	AgeAtRequest     time.Duration
	MemberResponds   bool
	IsOfSpare        bool
	IsOtherConfirmed bool // the user has confirmed another data source
}

// IsInspectionOutdated reports whether a member's data has become unusable since an inspection of its volume began.
func IsInspectionOutdated(began time.Time, failure string, failingSince time.Time) bool {
	return safety.EvidenceFor(failure).Damage.DataUnusable() && failingSince.After(began)
}

// IsCurrent reports whether another inspection would have the same result.
func (p Preview) IsCurrent() bool {
	switch p.State {
	case model.Read: // the volume must still be reachable
		return p.MemberResponds
	case model.Unreadable: // a spare does not pause, so it would never be read again
		return p.IsOtherConfirmed && !p.IsOfSpare
	default: // an older Pod may be stuck
		return p.AgeAtRequest < readingTimeout
	}
}
