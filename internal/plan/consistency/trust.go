package consistency

import (
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// Holder is a member, as far as that matters for the trust in its data.
type Holder struct {
	Name      string
	ID        uint64 // 0 until etcd lists it
	Voter     bool
	Recorded  copies.Mark
	GivenUp   bool // it is annotated with replace=diverged
	Suspected bool // since the last comparison, etcd has reported that members differ
}

// Evidence is what the status records about the members' data.
type Evidence struct {
	Last    Result // of the last comparison
	Origins Origins
	Holders []Holder
}

// Judge returns the mark of each holder, by its name. Where the last comparison says nothing about one, its recorded mark stays.
func (e Evidence) Judge() map[string]copies.Mark {
	marks := make(map[string]copies.Mark, len(e.Holders))
	for _, h := range e.Holders {
		marks[h.Name] = e.judge(h)
	}
	return marks
}

func (e Evidence) judge(h Holder) copies.Mark {
	group := e.groupOf(h)
	switch {
	case e.isOutvoted(h):
		return copies.Mark{Trust: copies.Outvoted, Group: h.Name}
	case e.isGivenUp(h):
		return copies.Mark{Trust: copies.GivenUp, Group: e.namesOf(group, h)}
	case e.hasAgreed(h) && !h.Suspected:
		return copies.Mark{Trust: copies.Trusted}
	case group >= 0 && e.countKeptGroups() > 1:
		return copies.Mark{Trust: copies.Disputed, Group: e.namesOf(group, h)}
	case group >= 0 && slices.ContainsFunc(e.Holders, e.isGivenUp):
		return copies.Mark{Trust: copies.Trusted}
	case group >= 0 && h.Recorded.Trust == copies.Disputed: // the other group may have lost only its EtcdMembers
		return h.Recorded
	case group >= 0: // only its group is left
		return copies.Mark{}
	}
	return e.judgeUncompared(h)
}

func (e Evidence) judgeUncompared(h Holder) copies.Mark {
	switch {
	case e.hasCopiedWrongData(h), h.Recorded.Trust == copies.CopyOfWrong:
		return copies.Mark{Trust: copies.CopyOfWrong}
	case h.Suspected, e.countKeptGroups() > 1:
		return copies.Mark{Trust: copies.Disputed}
	case h.Recorded.Trust == copies.GivenUp: // the user has removed the annotation
		return copies.Mark{}
	}
	return h.Recorded
}

func (e Evidence) hasAgreed(h Holder) bool { return slices.Contains(e.Last.Majority(), h.ID) }

func (e Evidence) isOutvoted(h Holder) bool {
	return slices.Contains(e.Last.Diverged, h.ID) || (h.Recorded.Trust == copies.Outvoted && !e.hasAgreed(h))
}

func (e Evidence) isGivenUp(h Holder) bool {
	group := e.groupOf(h)
	return h.GivenUp || (group >= 0 && slices.ContainsFunc(e.Holders, func(o Holder) bool { return o.GivenUp && e.groupOf(o) == group }))
}

func (e Evidence) groupOf(h Holder) int {
	if len(e.Last.Groups) == 0 || h.ID == 0 {
		return -1
	}
	return e.Origins.GroupOf(h.ID, e.Last.Groups)
}

// namesOf names the voters of the group of h.
func (e Evidence) namesOf(group int, h Holder) string {
	var names []string
	for _, o := range e.Holders {
		if group >= 0 && o.Voter && e.groupOf(o) == group {
			names = append(names, o.Name)
		}
	}
	if len(names) == 0 {
		return h.Name
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// countKeptGroups counts the groups of a dispute that still have a voter, and that no user has given up.
func (e Evidence) countKeptGroups() (n int) {
	for group := range e.Last.Groups {
		if slices.ContainsFunc(e.Holders, func(h Holder) bool { return h.Voter && e.groupOf(h) == group && !e.isGivenUp(h) }) {
			n++
		}
	}
	return n
}

// hasCopiedWrongData reports whether h may have received the database of a member with wrong data. That member does not count if a voter
// that stays has copied it too: the damage came later, or no new member could ever join.
func (e Evidence) hasCopiedWrongData(h Holder) bool {
	return slices.ContainsFunc(e.Origins[h.ID], func(origin uint64) bool {
		isOutvoted := slices.Contains(e.Last.Diverged, origin)
		isGivenUp := slices.ContainsFunc(e.Holders, func(o Holder) bool { return o.ID == origin && e.isGivenUp(o) })
		isRightCopy := func(o Holder) bool {
			isKept := o.Voter && !e.isOutvoted(o) && !e.isGivenUp(o)
			return isKept && (!isOutvoted || e.hasAgreed(o)) && slices.Contains(e.Origins[o.ID], origin)
		}
		return (isOutvoted || isGivenUp) && !slices.ContainsFunc(e.Holders, isRightCopy)
	})
}
