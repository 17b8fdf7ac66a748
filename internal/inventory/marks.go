// Package inventory says which copies of a cluster's data can be trusted: members, their volumes, and snapshots. It reads the results of
// comparisons in the status, and the records on the objects. It needs no connection to etcd.
package inventory

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Marks say which members' data can be trusted, by the names of the members. Every choice of data to copy reads them.
type Marks map[string]copies.Mark

// MarksOf judges the members of c, and those that have lost their owner.
func MarksOf(c *v1alpha2.EtcdCluster, all []v1alpha2.EtcdMember) Marks {
	var members []Member
	for i := range all {
		if owner := identity.ClusterUID(&all[i]); owner == c.UID || owner == "" {
			members = append(members, Member{Object: &all[i]})
		}
	}
	return Judge(c, members)
}

// Member is an EtcdMember, with what else the caller has read about it.
type Member struct {
	Object   *v1alpha2.EtcdMember
	PVC      *corev1.PersistentVolumeClaim // may be nil
	ListedID uint64                        // may be 0
}

// Judge is MarksOf for members whose PVCs or IDs are known.
func Judge(c *v1alpha2.EtcdCluster, members []Member) Marks {
	check := ptr.Deref(c.Status.Consistency, v1alpha2.ConsistencyCheck{})
	e := consistency.Evidence{Origins: ParseOrigins(c.Status.CopiedFrom), Last: consistency.Result{
		Agreement: consistency.Agreement(check.Verdict), Compared: parseIDs(check.Compared), Diverged: parseIDs(check.Diverged),
		Groups: DisputedGroups(c),
	}}
	hasNewAlarm := c.Status.CorruptSince != nil && !check.CheckedAt.After(c.Status.CorruptSince.Time)
	for _, m := range members {
		o := m.Object
		if o.Spec.Removal != nil && o.Spec.Removal.Confirmed {
			continue
		}
		refusesToStart := o.Status.Failure != nil && o.Status.Failure.Reason == v1alpha2.FailureDataInconsistent
		e.Holders = append(e.Holders, consistency.Holder{
			Name: o.Name, ID: memberID(m), Voter: o.Status.IsVoter || o.Spec.Bootstrap, Recorded: recordedMark(m),
			Suspected: hasNewAlarm || refusesToStart, GivenUp: o.Annotations[v1alpha2.AnnotationReplace] == v1alpha2.ReplaceDiverged,
		})
	}
	return e.Judge()
}

func memberID(m Member) uint64 {
	return cmp.Or(m.ListedID, parseID(m.Object.Status.MemberID), parseID(m.Object.Annotations[v1alpha2.AnnotationMemberID]))
}

// recordedMark prefers the record on the PVC if that speaks against the data: the EtcdMember may have been created again.
func recordedMark(m Member) copies.Mark {
	if m.PVC != nil {
		if r := storage.DataRecordOf(m.PVC); !r.IsRestored() && !MarkOf(r).IsSound() {
			return MarkOf(r)
		}
	}
	return RecordedMark(m.Object)
}

// RecordedMark returns the mark that is recorded on a PVC, an EtcdMember or an EtcdSnapshot.
func RecordedMark(o metav1.Object) copies.Mark { return MarkOf(storage.DataRecordOf(o)) }

// MarkOf returns the mark in a record.
func MarkOf(r storage.DataRecord) copies.Mark {
	return copies.Mark{Trust: copies.Trust(r.Trust), Group: r.Group}
}

// RecordOf returns the record for a mark.
func RecordOf(m copies.Mark) storage.DataRecord {
	return storage.DataRecord{Trust: v1alpha2.DataTrust(m.Trust), Group: m.Group}
}

// BestOf returns the members whose data is sound. If there is none, backups go on from any member, and get its mark.
func BestOf[T any](marks Marks, members []T, nameOf func(T) string) (best []T, isSound bool) {
	for _, isBetter := range []func(copies.Mark) bool{copies.Mark.IsSound, func(m copies.Mark) bool { return !m.IsWrong() }} {
		best = slices.DeleteFunc(slices.Clone(members), func(m T) bool { return !isBetter(marks[nameOf(m)]) })
		if len(best) > 0 {
			return best, marks[nameOf(best[0])].IsSound()
		}
	}
	return members, false
}

// OfSnapshot returns the mark of a snapshot. It shares the fate of its member, unless all voters have agreed since it was taken.
func (marks Marks) OfSnapshot(c *v1alpha2.EtcdCluster, o *v1alpha2.EtcdSnapshot) copies.Mark {
	artifact := ptr.Deref(o.Status.Artifact, v1alpha2.SnapshotArtifact{})
	source, isMember := marks[artifact.Member]
	switch {
	case o.Status.Phase == v1alpha2.SnapshotStarted && marks.areAllUnsound(): // its member may be gone when the upload ends
		return copies.Mark{Trust: copies.Disputed}
	case artifact.ClusterID != c.Status.ClusterID:
	case isMember:
		return followMember(ptr.Deref(c.Status.Consistency, v1alpha2.ConsistencyCheck{}), o, source)
	case wasOutvotedBy(c, artifact.Member, o.Status.CompletedAt):
		return copies.Mark{Trust: copies.Outvoted, Group: artifact.Member}
	}
	return RecordedMark(o)
}

// followMember returns the mark of a snapshot whose member has the mark source.
func followMember(check v1alpha2.ConsistencyCheck, o *v1alpha2.EtcdSnapshot, source copies.Mark) copies.Mark {
	recorded := RecordedMark(o)
	precedesAgreement := o.Status.CompletedAt.Before(LastAgreement(&check))
	isOfPastDispute := recorded.Trust == copies.Disputed && recorded.Group != "" && precedesAgreement
	isKept := recorded.Trust == copies.GivenUp || recorded.Group == "" || check.Verdict != v1alpha2.ConsistencyAgreed
	switch {
	case recorded.IsWrong() && recorded.Trust != copies.GivenUp, isOfPastDispute: // a repair of the member does not repair the snapshot
	case !source.IsSound() && (!recorded.IsSound() || !precedesAgreement):
		return source
	case source.Trust == copies.Trusted && isKept:
		return copies.Mark{}
	}
	return recorded
}

func (marks Marks) areAllUnsound() bool {
	return len(marks) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(marks)), copies.Mark.IsSound)
}

func wasOutvotedBy(c *v1alpha2.EtcdCluster, member string, at *metav1.Time) bool {
	return slices.ContainsFunc(c.Status.Replacements, func(r v1alpha2.ReplacementRecord) bool {
		return r.Member == member && r.Reason == v1alpha2.FailureDataDiverged && !at.Before(&r.Time)
	})
}

// LastAgreement returns when all voters last held the same data, or nil. check may be nil.
func LastAgreement(check *v1alpha2.ConsistencyCheck) *metav1.Time {
	switch {
	case check == nil:
		return nil
	case check.AgreedAt == nil && check.Verdict == v1alpha2.ConsistencyAgreed:
		return &check.CheckedAt
	}
	return check.AgreedAt
}

// DisputedGroups returns the member IDs from the last comparison, grouped by identical data.
func DisputedGroups(c *v1alpha2.EtcdCluster) (groups [][]uint64) {
	for _, group := range ptr.Deref(c.Status.Consistency, v1alpha2.ConsistencyCheck{}).Groups {
		groups = append(groups, parseIDs(group))
	}
	return groups
}

// ParseOrigins parses a value of status.copiedFrom.
func ParseOrigins(copiedFrom map[string][]string) consistency.Origins {
	origins := consistency.Origins{}
	for member, all := range copiedFrom {
		origins[parseID(member)] = parseIDs(all)
	}
	return origins
}

func parseIDs(texts []string) (ids []uint64) {
	for _, text := range texts {
		ids = append(ids, parseID(text))
	}
	return ids
}

func parseID(text string) uint64 {
	id, _ := strconv.ParseUint(text, 16, 64)
	return id
}
