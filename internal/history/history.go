// Package history keeps status.history of a cluster. It is pure, and derives the entries from the rest of the status. So an entry is
// written together with what it reports, or in the next reconcile.
package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// These limit the size of the history to about 20 KiB.
const (
	maxEntries = 20
	maxText    = 300
	maxMembers = 10
)

type entry = v1alpha2.HistoryEntry

// log is the history during one reconcile.
type log struct {
	entries []entry
	now     metav1.Time
}

// Next returns the history for c, which has its new status. before is the previous one.
func Next(before *v1alpha2.EtcdClusterStatus, c *v1alpha2.EtcdCluster, now time.Time) []v1alpha2.HistoryEntry {
	l := &log{now: metav1.NewTime(now.Truncate(time.Second))}
	for i := range before.History {
		l.entries = append(l.entries, *before.History[i].DeepCopy())
	}
	l.followOutage(before, c)
	l.followReplacements(&c.Status)
	l.followRollout(c)
	l.followRecovery(&c.Status)
	l.followFirstRestore(c)
	l.followRestoredKeys(c)
	return l.trimmed()
}

// find returns the newest entry that matches, or nil.
func (l *log) find(kind v1alpha2.HistoryKind, matches func(*entry) bool) *entry {
	for i := len(l.entries) - 1; i >= 0; i-- {
		if e := &l.entries[i]; e.Kind == kind && matches(e) {
			return e
		}
	}
	return nil
}

func isOpen(e *entry) bool { return e.EndedAt == nil }

func withID(id string) func(*entry) bool { return func(e *entry) bool { return e.ID == id } }

// begin adds an entry. The pointer is valid until the next call.
func (l *log) begin(kind v1alpha2.HistoryKind, id string, at metav1.Time, message string) *entry {
	if l.now.Before(&at) {
		at = l.now
	}
	l.entries = append(l.entries, entry{Kind: kind, ID: shorten(id), StartedAt: at, Message: shorten(message)})
	return &l.entries[len(l.entries)-1]
}

// end ends an entry, unless it is nil or has ended.
func (l *log) end(e *entry, result string) {
	if e != nil && isOpen(e) {
		e.EndedAt = new(l.now)
		e.Result = shorten(result)
	}
}

// trimmed drops the oldest entries that have ended. One that the status still reports begins again in each reconcile, and is
// dropped again at once. So the order within a second must not depend on which entry was added last.
func (l *log) trimmed() []entry {
	slices.SortStableFunc(l.entries, func(a, b entry) int {
		return cmp.Or(a.StartedAt.Compare(b.StartedAt.Time), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID))
	})
	for len(l.entries) > maxEntries {
		i := max(slices.IndexFunc(l.entries, func(e entry) bool { return !isOpen(&e) }), 0)
		l.entries = slices.Delete(l.entries, i, i+1)
	}
	return l.entries
}

func shorten(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxText {
		return strings.ToValidUTF8(text[:maxText], "") + "..."
	}
	return text
}

// Describe returns the message of an entry with its members and its result.
func Describe(e v1alpha2.HistoryEntry) string {
	text := e.Message
	if len(e.Members) > 0 {
		var members []string
		for _, name := range slices.Sorted(maps.Keys(e.Members)) {
			members = append(members, name+" "+e.Members[name])
		}
		text += " (" + strings.Join(members, ", ") + ")"
	}
	if e.Result != "" {
		text = fmt.Sprintf("%s; %s", text, e.Result)
	}
	return text
}

// Changed returns the entries of after that are new, or that say something else than before.
func Changed(before, after []v1alpha2.HistoryEntry) []v1alpha2.HistoryEntry {
	return slices.DeleteFunc(slices.Clone(after), func(e entry) bool {
		return slices.ContainsFunc(before, func(o entry) bool {
			return o.Kind == e.Kind && o.StartedAt.Equal(&e.StartedAt) && Describe(o) == Describe(e)
		})
	})
}
