package compaction

// Counts say what a database holds, as far as metrics show it.
type Counts struct {
	Known     bool
	Keys      int64
	Revisions int64 // since the last compaction
	Leases    int64 // too few if all members have restarted since leases were granted
	Watchers  int64 // on all members
}

// With adds the metrics of one member. A member may lag or have restarted, so the highest figures count.
func (c Counts) With(m Metrics) Counts {
	if m.Revision == 0 {
		return c
	}
	return Counts{
		Known:     true,
		Keys:      max(c.Keys, m.Keys),
		Revisions: max(c.Revisions, m.Revision-max(m.CompactRevision, 1)),
		Leases:    max(c.Leases, m.Leases),
		Watchers:  c.Watchers + m.Watchers,
	}
}

// noteCounts keeps the last counts if no metrics were read, so that the advice in the status does not flap.
func (t *Tracker) noteCounts(r Round) {
	var counts Counts
	for _, m := range r.Members {
		if m.Metrics != nil {
			counts = counts.With(*m.Metrics)
		}
	}
	if counts.Known {
		t.Counts = counts
	}
}
