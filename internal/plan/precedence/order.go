// Package precedence decides who goes first when more clusters have heavy work than a limit allows.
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

// Ticket is the PVC of one object.
type Ticket struct {
	Namespace, Name string
	Priority
}

func (t Ticket) isBefore(o Ticket) bool {
	return cmp.Or(cmp.Compare(t.Rank, o.Rank), t.Since.Compare(o.Since),
		cmp.Compare(t.Namespace, o.Namespace), cmp.Compare(t.Name, o.Name)) < 0
}

// CountAhead returns how many of the other tickets get a place before t. Each place goes to the namespace that has the fewest by then,
// and among equals to the most urgent claim. held has the places of each namespace now.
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
	share := held[t.Namespace] + queues[t.Namespace].moreUrgent // the places of t's namespace when t is its next ticket
	for namespace, q := range queues {
		due := share - held[namespace] // with these, the namespace draws level
		if q.moreUrgent > due {
			due++
		}
		ahead += min(max(due, 0), q.length)
	}
	return ahead
}
