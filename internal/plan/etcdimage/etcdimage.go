// Package etcdimage decides when members get a new reference from the administrator's list of images.
//
// The list is no part of the template, so a change of it restarts nobody, and cannot be rolled back. Instead, members keep getting the
// last known good image, status.image, until a startup check or a member has run the listed one.
package etcdimage

import "github.com/cozystack/etcd-operator/internal/etcdversion"

// Check is the result of the last startup check for the listed reference.
type Check int

// The results.
const (
	Unchecked Check = iota
	Passed
	Skipped // the check found no node
	Failed  // the image could not be pulled, or etcd did not start
)

// Cluster is the input of KnownGood.
type Cluster struct {
	Recorded string // status.image
	Listed   string // the list's reference for the version that the members run; may be empty
	Unlisted string // the image of members that are older than the entry; empty if there are none
	Check    Check

	ServesWithListed    bool // a ready member has the listed image
	SuccessorCannotPull bool // a recovery waits for its image
}

// KnownGood returns the next value of status.image.
func KnownGood(c Cluster) string {
	switch {
	case c.Listed == "":
		return ""
	case c.Check == Passed, c.ServesWithListed:
		return c.Listed
	case c.SuccessorCannotPull && c.Check != Failed:
		return c.Listed
	case etcdversion.OfImage(c.Recorded) == etcdversion.OfImage(c.Listed):
		return c.Recorded
	case c.Unlisted != "":
		return c.Unlisted
	}
	return c.Listed
}

// Pod is the current Pod of a member. Without one, both fields are false.
type Pod struct {
	CannotPull   bool
	FailsToStart bool // for any reason
}

// TriesListed reports whether a member gets the listed reference before it is known to be good. It does so in place of a skipped check,
// until its Pod fails. It also does so if it cannot pull its image, because it then has nothing to lose.
func TriesListed(check Check, pod Pod) bool {
	if check == Skipped {
		return !pod.FailsToStart
	}
	return check != Failed && pod.CannotPull
}
