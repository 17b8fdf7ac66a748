package consistency

import "slices"

// Origins maps each member that has copied a database, and was not compared since, to the members that the data may come from.
// A learner gets the leader's database, with any damage in it. So does a voter that lags far behind.
type Origins map[uint64][]uint64

// of returns the origins of a member. A member that copied nothing is its own origin.
func (o Origins) of(id uint64) []uint64 {
	if from := o[id]; len(from) > 0 {
		return from
	}
	return []uint64{id}
}

// Record notes that a learner follows a leader. Earlier leaders remain origins: nothing shows which one has sent the database.
func (o Origins) Record(learner, leader uint64) {
	all := slices.Concat(o[learner], o.of(leader), []uint64{leader})
	slices.Sort(all)
	o[learner] = slices.Compact(all)
}

// RecordSnapshot notes that a voter has received a Raft snapshot. The time is unknown, so members that copied the voter may have the
// sender's data too.
func (o Origins) RecordSnapshot(voter, sender uint64) {
	from := o.of(voter)
	o[voter] = from
	for id, origins := range o {
		if slices.ContainsFunc(origins, func(origin uint64) bool { return slices.Contains(from, origin) }) {
			o.Record(id, sender)
		}
	}
}

// GroupOf returns the index of the group that has a member's data, or -1 if that is unknown.
// A copy that was not compared belongs to the only group with which it shares an origin.
func (o Origins) GroupOf(id uint64, groups [][]uint64) int {
	if i := slices.IndexFunc(groups, func(group []uint64) bool { return slices.Contains(group, id) }); i >= 0 {
		return i
	}
	sharesOrigin := func(group []uint64) bool {
		return slices.ContainsFunc(group, func(other uint64) bool { return o.votes([]uint64{id, other}) == 1 })
	}
	i := slices.IndexFunc(groups, sharesOrigin)
	if slices.ContainsFunc(groups[i+1:], sharesOrigin) {
		return -1
	}
	return i
}

// votes counts the independent members: members that share an origin count once. If b copied a, then {a, b, c} has two votes.
func (o Origins) votes(members []uint64) (votes int) {
	var counted []uint64
	byOrigins := func(a, b uint64) int { return len(o.of(a)) - len(o.of(b)) }
	for _, id := range slices.SortedStableFunc(slices.Values(members), byOrigins) {
		if !slices.ContainsFunc(o.of(id), func(origin uint64) bool { return slices.Contains(counted, origin) }) {
			counted = append(counted, o.of(id)...)
			votes++
		}
	}
	return votes
}
