// Package precedence orders the queue for concurrency slots: fairly between namespaces, and then by priority.
package precedence

import (
	"cmp"
	"iter"
	"time"
)

// Priority is how urgent some work is. A lower Rank comes first, then an earlier Since.
type Priority struct {
	Rank  int
	Since time.Time
}

// Ticket is one object in the queue.
type Ticket struct {
	Namespace, Name string
	Priority
}

func (t Ticket) isBefore(o Ticket) bool {
	return cmp.Or(cmp.Compare(t.Rank, o.Rank), t.Since.Compare(o.Since),
		cmp.Compare(t.Namespace, o.Namespace), cmp.Compare(t.Name, o.Name)) < 0
}

// CountAhead returns how many of the other tickets get a slot before t. held has the slots that each namespace uses now.
//
// Each free slot goes to the namespace that has the fewest by then, and among equals to the most urgent ticket. For example, if t's
// namespace holds two slots and another one holds none, two tickets of the other go first, and a third if it is more urgent than t.
func CountAhead(t Ticket, others iter.Seq[Ticket], held map[string]int) (ahead int) {
	type queue struct{ length, moreUrgent int }
	queues := map[string]queue{}
	for o := range others {
		q := queues[o.Namespace]
		q.length++
		if o.isBefore(t) {
			q.moreUrgent++
		}
		queues[o.Namespace] = q
	}
	share := held[t.Namespace] + queues[t.Namespace].moreUrgent // the slots of t's namespace when t is its next ticket
	for namespace, q := range queues {
		due := share - held[namespace] // the slots that this namespace needs to catch up
		if q.moreUrgent > due {
			due++
		}
		ahead += min(max(due, 0), q.length)
	}
	return ahead
}
