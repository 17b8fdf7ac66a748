package plan

import "time"

// This file decides which work from before a request becomes part of Recovery.Sources.

// Preview is an inspection from before the request, of a volume that is still in use.
type Preview struct {
	State            ReadingState
	AgeAtRequest     time.Duration
	MemberResponds   bool
	IsOfSpare        bool
	IsOtherConfirmed bool // the user has confirmed another data source
}

// IsCurrent reports whether another inspection would have the same result.
func (p Preview) IsCurrent() bool {
	switch p.State {
	case Read: // the volume must still be reachable
		return p.MemberResponds
	case Unreadable: // a spare does not pause, so it would never be read again
		return p.IsOtherConfirmed && !p.IsOfSpare
	default: // an older Pod may be stuck
		return p.AgeAtRequest < readingTimeout
	}
}

// PreparedCopy is the volume of a speculative successor. If the original is lost, it may have the last copy of the data.
type PreparedCopy struct {
	Original        ReadingState // Unreadable if it is gone
	HasMemberFailed bool         // the member with the original
	IsRequested     bool         // a recovery is active
	IsConfirmed     bool         // that recovery names this volume, and can still be aborted
}

// IsSource reports whether p is a data source under its own name. No WAL is left to show how current it is, so it needs its own consent.
func (p PreparedCopy) IsSource() bool {
	if p.IsRequested {
		return p.IsConfirmed
	}
	return p.Original == Unreadable || (p.Original != Read && p.HasMemberFailed)
}
