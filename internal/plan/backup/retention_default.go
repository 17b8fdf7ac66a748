package backup

import "slices"

// DefaultKeepLast is how many snapshots a schedule without destination and retention keeps.
const DefaultKeepLast = 10

// RetentionDefault is what decides whether DefaultKeepLast applies to a schedule.
type RetentionDefault struct {
	Possible bool // the spec has neither a destination nor a retention
	IsNew    bool // no operator has reported on the schedule, and no backup tool has restored it
	Recorded bool // the status says that the default applies
}

// HasDefaultRetention reports whether DefaultKeepLast applies. It never deletes a snapshot that was taken without it. The snapshots
// themselves record that, because they outlive the schedule and its status.
func (s Schedule) HasDefaultRetention(d RetentionDefault) bool {
	if !d.Possible || slices.ContainsFunc(s.Snapshots, func(o ScheduledSnapshot) bool { return !o.DefaultRetention }) {
		return false
	}
	return d.IsNew || d.Recorded || len(s.Snapshots) > 0
}
