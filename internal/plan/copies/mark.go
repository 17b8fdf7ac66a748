// Package copies has the mark that says whether a copy of the data can be trusted. The planners for clusters and backups share it.
package copies

// Trust says what is known about the correctness of a copy of the data, with the same values as in package v1alpha2.
type Trust string

// The degrees of trust. The last three are known to be wrong.
const (
	Unverified  Trust = ""
	Trusted     Trust = "Trusted"     // it has agreed with a majority, or a user has kept its group
	Disputed    Trust = "Disputed"    // members differ, or etcd reports that, and no majority shows who is right
	GivenUp     Trust = "GivenUp"     // a user has annotated it, or a member with the same data, with replace=diverged
	Outvoted    Trust = "Outvoted"    // it differs from a majority
	CopyOfWrong Trust = "CopyOfWrong" // it was copied from wrong data, and not compared since
)

// Mark is the trust in a copy. It is recorded on the object that holds the data, so it outlives the comparison that led to it.
type Mark struct {
	Trust Trust
	Group string // the members that had the same data, if it is not sound and they are known
}

// IsSound reports whether nothing speaks against the copy. Only such a copy is ever chosen without a user.
func (m Mark) IsSound() bool { return m.Trust == Unverified || m.Trust == Trusted }

// IsWrong reports whether the copy is known to be wrong.
func (m Mark) IsWrong() bool { return !m.IsSound() && m.Trust != Disputed }

// Explain says what speaks against the copy, or returns "".
func (m Mark) Explain() string {
	switch {
	case m.IsSound():
		return ""
	case m.Trust == Disputed && m.Group != "":
		return "it has the data of " + m.Group + ", and other members have different data"
	case m.Trust == Disputed:
		return "the members' data may differ, and no comparison has shown that this copy is right"
	case m.Trust == GivenUp:
		return "its data was given up with replace=diverged"
	case m.Trust == CopyOfWrong:
		return "it was copied from a member with wrong data"
	}
	return "its data differs from that of a majority"
}
