package archive

import (
	"strconv"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// run is a change, with the deletions that have directly followed it under a common prefix.
type run struct {
	change         // the oldest one
	last    int64  // the newest revision
	deleted int    // the number of deleted keys
	prefix  string // of these keys
}

// runList is the table of changes, newest first.
type runList struct {
	runs      []run
	isLimited bool
}

func runOf(c change) run {
	r := run{change: c, last: c.Revision, deleted: len(c.Deleted)}
	for i, key := range c.Deleted {
		if i == 0 {
			r.prefix = string(key)
		}
		r.prefix = commonPrefix(r.prefix, string(key))
	}
	return r
}

func unfolded(all changeList) runList {
	l := runList{isLimited: all.Limited}
	for _, c := range all.Changes {
		l.runs = append(l.runs, runOf(c))
	}
	return l
}

// add adds a change that is older than the others. A limit of 0 means none.
func (l *runList) add(c change, limit int) {
	switch older, n := runOf(c), len(l.runs); {
	case l.isLimited, n > 0 && l.runs[n-1].extend(older):
	case limit > 0 && n == limit:
		l.isLimited = true
	default:
		l.runs = append(l.runs, older)
	}
}

// extend adds an older change to r, if both only delete, and their keys share a directory.
func (r *run) extend(older run) bool {
	prefix := commonPrefix(r.prefix, older.prefix)
	directory, _ := splitKey(prefix)
	hasPuts := len(r.Created)+len(r.Updated)+len(older.Created)+len(older.Updated) > 0
	if hasPuts || !continues(r.Point, older.Point) || !strings.HasSuffix(directory, "/") || isEverything(directory) {
		return false
	}
	*r = run{change: older.change, last: r.last, deleted: r.deleted + older.deleted, prefix: prefix}
	return true
}

func (l runList) table(p ui.Page) string {
	table := ui.Table{Columns: []ui.Column{
		{Head: "TIMELINE", Priority: 1}, {Head: "REVISION", Right: true}, {Head: "TIME"}, {Head: "CHANGE"}, {Head: "KEYS", Right: true},
		{Head: "FIRST KEY"},
	}}
	for _, r := range l.runs {
		at, revisions := ui.Time(r.Time), strconv.FormatInt(r.Revision, 10)
		if r.Late {
			at = "before " + ui.Time(r.WholeSecond().Time)
		}
		add := func(verb string, paint ui.Paint, n int, first string) {
			table.Add(ui.Cell{Text: r.Timeline}, ui.Cell{Text: revisions}, ui.Cell{Text: at},
				ui.Cell{Text: verb, Paint: paint}, ui.Cell{Text: ui.Number(n)}, ui.Cell{Text: first})
		}
		switch {
		case r.last != r.Revision:
			revisions += "-" + strconv.FormatInt(r.last, 10)
			add("deleted", ui.Red, r.deleted, ui.Key(r.prefix)+"...")
		case r.deleted > 0:
			add("deleted", ui.Red, r.deleted, ui.Key(r.Deleted[0]))
		}
		if len(r.Updated) > 0 {
			add("updated", ui.Plain, len(r.Updated), ui.Key(r.Updated[0]))
		}
		if len(r.Created) > 0 {
			add("created", ui.Green, len(r.Created), ui.Key(r.Created[0]))
		}
	}
	if !p.Wide && l.runs[0].Timeline == l.runs[len(l.runs)-1].Timeline {
		table.RemoveColumn(0)
	}
	return table.Render(p)
}
