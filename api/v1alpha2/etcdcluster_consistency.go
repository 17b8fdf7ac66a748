package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ConsistencyVerdict is the result of comparing the members' data.
type ConsistencyVerdict string

const (
	// ConsistencyAgreed: all voters that responded have the same data, and they are a majority.
	ConsistencyAgreed ConsistencyVerdict = "Agreed"
	// ConsistencyDiverged: a majority has the same data, and the members in Diverged have other data.
	ConsistencyDiverged ConsistencyVerdict = "Diverged"
	// ConsistencyUnclear: no majority has the same data, too few members responded, or the result has expired.
	ConsistencyUnclear ConsistencyVerdict = "Unclear"
)

const (
	// ConditionComparisonRequested is present once a planned replacement has requested a comparison of the members' data.
	ConditionComparisonRequested = "ComparisonRequested"
	// ReplaceDiverged is a value of AnnotationReplace. When members differ and no majority has the same data, it declares this member's
	// data wrong, and discards it.
	ReplaceDiverged = "diverged"
)

// AnnotationData on a PVC, an EtcdMember or an EtcdSnapshot records what is known about its data, as JSON. The operator sets it.
const AnnotationData = "etcd-operator.cozystack.io/data"

// DataTrust is Trusted, Disputed, GivenUp, Outvoted or CopyOfWrong. Unless a user names the data, a recovery uses only Trusted or
// unverified data.
type DataTrust string

// The degrees of trust. The last three are known to be wrong.
const (
	TrustTrusted     DataTrust = "Trusted"     // it has agreed with a majority, or a user has kept its group
	TrustDisputed    DataTrust = "Disputed"    // members differ, and no majority shows who is right
	TrustGivenUp     DataTrust = "GivenUp"     // a user has annotated its group with replace=diverged
	TrustOutvoted    DataTrust = "Outvoted"    // it differs from a majority
	TrustCopyOfWrong DataTrust = "CopyOfWrong" // it was copied from wrong data, and not compared since
)

// ConsistencyCheck is a comparison of the members' data.
type ConsistencyCheck struct {
	// CheckedAt is when the comparison began.
	CheckedAt metav1.Time `json:"checkedAt"`
	// Revision at which the data was compared. If it was compared in several key ranges, it is that of the last range.
	Revision int64 `json:"revision"`
	// Verdict is Agreed, Diverged or Unclear.
	Verdict ConsistencyVerdict `json:"verdict"`
	// AgreedAt is when the last comparison began in which all voters held the same data, or else when the cluster was created.
	// +optional
	AgreedAt *metav1.Time `json:"agreedAt,omitempty"`

	// Compared are the member IDs of the voters that responded, in hexadecimal, sorted.
	// +optional
	Compared []string `json:"compared,omitempty"`
	// Diverged are the member IDs of the voters whose data differs from that of a majority.
	// +optional
	Diverged []string `json:"diverged,omitempty"`
	// Groups are the member IDs of the voters with equal data, if the data differs and no group has a majority.
	// +optional
	Groups [][]string `json:"groups,omitempty"`
	// SnapshotsReceived maps each voter's ID to the number of Raft snapshots that it has received since it started. An increase
	// means that its data is a copy of the sender's.
	// Internal: the operator's record, not an API.
	// +optional
	SnapshotsReceived map[string]int64 `json:"snapshotsReceived,omitempty"`
	// Message describes the result.
	// +optional
	Message string `json:"message,omitempty"`
}
