package archive

import (
	"slices"
	"time"
)

// This file works out the lineage of the timelines under one prefix. It relies on their records, never on matching names or times alone.
// For example, if timeline A stopped at revision 100:
//
//	B, restored from A at 100                         continues A
//	C, restored in place (same EtcdCluster) at 80     continues A
//	D, another EtcdCluster restored from A at 80      descends from A, but does not continue it

// MaxClockSkew is how much the clocks of two nodes may differ.
const MaxClockSkew = time.Minute

// maxAncestors limits the record of a timeline, and the status of its cluster.
const maxAncestors = 16

// origins returns the points from which the timeline and its ancestors began. A revision is 0 if it is unknown.
func (t Timeline) origins() []Point {
	if t.Parent == "" {
		return t.Ancestors
	}
	return append([]Point{{Timeline: t.Parent, Revision: t.ParentRevision}}, t.Ancestors...)
}

// DescendsFrom reports whether the record names another timeline as the parent or an ancestor.
func (t Timeline) DescendsFrom(id string) bool {
	return slices.ContainsFunc(t.origins(), func(p Point) bool { return p.Timeline == id })
}

// Ancestors returns the restore points of a timeline and of its ancestors, newest first.
func Ancestors(all []TimelineSummary, id string) (found []Point) {
	for _, o := range slices.Backward(all) {
		isAncestor := slices.ContainsFunc(found, func(p Point) bool { return p.Timeline == o.ID })
		if o.ID != id && !isAncestor {
			continue
		}
		for _, p := range o.origins() {
			if isTimelineID(p.Timeline) && !slices.Contains(found, p) {
				found = append(found, p)
			}
		}
	}
	return found[:min(len(found), maxAncestors)]
}

func (t Timeline) isSameCluster(other Timeline) bool { return t.UID != "" && t.UID == other.UID }

func (t Timeline) hasNameOf(other Timeline) bool {
	return t.Namespace == other.Namespace && t.Name == other.Name
}

// continues reports whether o supersedes an earlier timeline. A later timeline of the same EtcdCluster always does, whatever its restore
// point. Another EtcdCluster must have started with all of the earlier data, after the earlier cluster stopped.
func (o TimelineSummary) continues(earlier TimelineSummary) bool {
	if o.isSameCluster(earlier.Timeline) {
		return !earlier.DescendsFrom(o.ID) // only a wrong clock puts a child first
	}
	hasStopped := earlier.Ended || !earlier.End.Time.After(o.Start.Add(overlapTolerance))
	return hasStopped && o.HasAllOf(earlier)
}

// HasAllOf reports whether the timeline or one of its ancestors was restored from the last revision of an earlier timeline. An unknown
// restore revision counts as the last one.
func (t Timeline) HasAllOf(earlier TimelineSummary) bool {
	return slices.ContainsFunc(t.origins(), func(p Point) bool {
		return p.Timeline == earlier.ID && (p.Revision == 0 || p.Revision >= earlier.End.Revision)
	})
}

// lineageOf returns a timeline and all timelines that it continues. all must be sorted oldest first.
func lineageOf(all []TimelineSummary, id string) (lineage []TimelineSummary) {
	for _, o := range slices.Backward(all) {
		if o.ID == id || slices.ContainsFunc(lineage, func(next TimelineSummary) bool { return next.continues(o) }) {
			lineage = append(lineage, o)
		}
	}
	return lineage
}

func (o TimelineSummary) isAmong(all []TimelineSummary) bool {
	return slices.ContainsFunc(all, func(other TimelineSummary) bool { return other.ID == o.ID })
}

// ranConcurrentlyWith reports whether two clusters have written to the prefix at the same time.
func (o TimelineSummary) ranConcurrentlyWith(other TimelineSummary) bool {
	isOther := o.UID != other.UID || !o.hasNameOf(other.Timeline)
	overlaps := o.Start.Before(other.End.Time) && other.Start.Before(o.End.Time)
	return isOther && overlaps && !o.continues(other) && !other.continues(o)
}

// passedOver returns the ends of the restorable timelines outside the lineage of id. A restore from id ignores their data.
func passedOver(all []TimelineSummary, id string) (ends []Point) {
	lineage := lineageOf(all, id)
	for _, o := range all {
		if len(o.Bases) > 0 && !o.isAmong(lineage) {
			ends = append(ends, o.End)
		}
	}
	return ends
}

// Newer returns the ends of the timelines that descend from own, or that were active after own started and are outside its lineage. The
// timelines may come from different prefixes.
func Newer(all []TimelineSummary, own TimelineSummary) (ends []Point) {
	all = append(slices.DeleteFunc(slices.Clone(all), func(o TimelineSummary) bool { return o.ID == own.ID }), own)
	slices.SortStableFunc(all, func(x, y TimelineSummary) int { return x.Start.Compare(y.Start) })
	lineage := lineageOf(all, own.ID)
	for _, o := range all {
		hasDiverged := !o.isAmong(lineage) && o.End.Time.After(own.Start)
		if o.DescendsFrom(own.ID) || hasDiverged {
			ends = append(ends, o.End)
		}
	}
	return ends
}

// SilenceLimit is the time without a new segment after which a cluster counts as down.
const SilenceLimit = 7 * time.Minute

// IsWriting reports whether the cluster of a timeline seems to run.
func (o TimelineSummary) IsWriting(now time.Time) bool {
	return !o.Ended && now.Sub(o.End.Time) < SilenceLimit
}

// ConcurrentWriter returns the timeline of another cluster that is writing to the same prefix as id.
func ConcurrentWriter(all []TimelineSummary, id string, now time.Time) (TimelineSummary, bool) {
	own := slices.IndexFunc(all, func(o TimelineSummary) bool { return o.ID == id })
	if own < 0 {
		return TimelineSummary{}, false
	}
	for _, o := range all {
		isWriting := o.IsWriting(now) && o.End.Time.After(all[own].Start.Add(overlapTolerance))
		if isWriting && o.ID != id && !o.isSameCluster(all[own].Timeline) {
			return o, true
		}
	}
	return TimelineSummary{}, false
}

// Owner identifies the cluster whose timelines may be pruned.
type Owner struct {
	Namespace, Name, UID string
	// Timelines are known to belong to the cluster, including those from before it was recreated.
	Timelines []string
}

// Among returns a predicate for the owner's timelines. It excludes an EtcdCluster of the same name in another Kubernetes cluster.
func (w Owner) Among(all []TimelineSummary) func(TimelineSummary) bool {
	all = slices.DeleteFunc(slices.Clone(all), func(o TimelineSummary) bool { return o.Namespace != w.Namespace || o.Name != w.Name })
	uids := []string{w.UID}
	for _, o := range all {
		if slices.Contains(w.Timelines, o.ID) {
			uids = append(uids, o.UID)
		}
	}
	var own []TimelineSummary
	for _, o := range all {
		if slices.Contains(uids, o.UID) {
			own = append(own, lineageOf(all, o.ID)...)
		}
	}
	return func(o TimelineSummary) bool {
		// A predecessor of the same name whose snapshots are all deleted is no longer restorable, so it may be pruned too.
		startsLater := func(next TimelineSummary) bool { return o.End.Time.Before(next.Start) }
		isRemnant := len(visible(o.Bases)) == 0 && slices.ContainsFunc(own, startsLater)
		return o.isAmong(own) || (o.isAmong(all) && isRemnant)
	}
}
