package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// search holds the flags and results of "archive --changes".
type search struct {
	*source
	keys                 selection
	onlyDeleted          bool
	sinceText, untilText string
	limit                int

	found  changeList
	rows   runList
	finder accidentFinder
}

// changeList is the output of a search.
type changeList struct {
	APIVersion string    `json:"apiVersion"`
	Kind       string    `json:"kind"`
	Since      time.Time `json:"since"`
	Until      time.Time `json:"until,omitzero"`
	Changes    []change  `json:"changes"`
	// Limited means that the period has more changes than --limit.
	Limited bool `json:"limited,omitempty"`
	// Unknown describes the revisions that could not be searched.
	Unknown []string `json:"unknown,omitempty"`
}

type change struct {
	archive.Point
	// Late means that the change was archived with a delay, so it may have happened before Time.
	Late    bool     `json:"late,omitempty"`
	Created [][]byte `json:"created,omitempty"`
	Updated [][]byte `json:"updated,omitempty"`
	Deleted [][]byte `json:"deleted,omitempty"`
}

func (q *search) parseFlags() (err error) {
	q.found = changeList{APIVersion: cli.Schema, Kind: "ArchiveChanges", Changes: []change{}}
	if q.limit < 0 {
		return fmt.Errorf("--limit is %d: use a positive number, or 0 for all", q.limit)
	}
	if q.found.Since, err = ParseTime(q.sinceText, q.Clock.Now()); err != nil {
		return fmt.Errorf("--since %w", err)
	}
	if q.untilText == "" {
		return nil
	}
	if q.found.Until, err = ParseTime(q.untilText, q.Clock.Now()); err != nil {
		return fmt.Errorf("--until %w", err)
	}
	if q.found.Until.Before(q.found.Since) {
		return fmt.Errorf("--until is %s, which is before --since %q: use an earlier --since", ui.Time(q.found.Until), q.sinceText)
	}
	return nil
}

func (q *search) view(ctx context.Context) (cli.Result, error) {
	a, release, err := Open(ctx, q.Session, q.namespace, q.at)
	if err != nil {
		return cli.Result{}, err
	}
	defer release()
	defer ShowProgress(q.Session, &a)()
	summaries, err := a.Select(ctx, q.timeline)
	if err != nil {
		return cli.Result{}, err
	}
	for _, summarie := range slices.Backward(summaries) {
		segments, err := q.segmentsOf(ctx, a, summarie.ID)
		if err == nil {
			err = q.read(ctx, a, segments)
		}
		if err != nil {
			return cli.Result{}, err
		}
	}
	end := summaries[len(summaries)-1].End.Time
	return cli.Result{Object: q.found, Text: func(p ui.Page) string { return q.text(p, end) }}, nil
}

func (q *search) isTooNew(at time.Time) bool {
	return !q.found.Until.IsZero() && at.After(q.found.Until)
}

// segmentsOf returns the segments of the searched period, and notes the gaps in it.
func (q *search) segmentsOf(ctx context.Context, a archive.Archive, timeline string) (segments []archive.Segment, err error) {
	all, err := a.Segments(ctx, timeline, q.found.Since)
	// By archiver: whether a segment that ends after --until was included. The first such segment may still overlap the period.
	isPast := map[string]bool{}
	for _, s := range all {
		if !isPast[s.Writer] {
			segments = append(segments, s)
			isPast[s.Writer] = q.isTooNew(s.Time)
		}
	}
	if len(segments) > 0 && segments[0].AfterGap {
		q.found.Unknown = append(q.found.Unknown, fmt.Sprintf("the archiver has missed revisions up to %d", segments[0].After))
	}
	for _, gap := range archive.Gaps(all, nil) {
		if !q.isTooNew(gap.After.Time) {
			q.found.Unknown = append(q.found.Unknown, fmt.Sprintf("%s, after %s", gap, ui.Time(gap.After.Time)))
		}
	}
	return segments, err
}

func (q *search) read(ctx context.Context, a archive.Archive, segments []archive.Segment) error {
	for c, err := range a.Changes(ctx, segments) {
		switch {
		case errors.Is(err, archive.ErrDamaged) || errors.Is(err, archive.ErrMissing):
			q.found.Unknown = append(q.found.Unknown, err.Error())
		case err != nil:
			return err
		case !c.Time.Before(q.found.Since) && !q.isTooNew(c.Time):
			q.add(segments[0].Timeline, c)
		}
	}
	return nil
}

func (q *search) add(timeline string, c archive.Change) {
	found := change{Timeline: timeline, Revision: c.Revision, Time: c.Time, Late: c.Delayed}
	for _, row := range c.Rows {
		kv, _ := row.Decode() // cannot fail: the row was validated when the segment was read
		switch {
		case !q.keys.has(kv.Key):
		case row.Deleted:
			found.Deleted = append(found.Deleted, bytes.Clone(kv.Key))
			q.finder.addDeletion(found.Point, kv.Key)
		case kv.Version == 1:
			found.Created = append(found.Created, bytes.Clone(kv.Key))
			q.finder.addWrite(found.Point, kv.Key, true)
		default:
			found.Updated = append(found.Updated, bytes.Clone(kv.Key))
			q.finder.addWrite(found.Point, kv.Key, false)
		}
	}
	listsPuts := !q.onlyDeleted && len(found.Created)+len(found.Updated) > 0
	if len(found.Deleted) == 0 && !listsPuts {
		return
	}
	q.rows.add(found, q.limit)
	if q.limit > 0 && len(q.found.Changes) == q.limit {
		q.found.Limited = true
		return
	}
	q.found.Changes = append(q.found.Changes, found)
}

func (q *search) text(p ui.Page, end time.Time) string {
	period := fmt.Sprintf("since %s; the archive ends at %s", ui.Time(q.found.Since), ui.Time(end))
	if q.isTooNew(end) {
		period = fmt.Sprintf("from %s to %s", ui.Time(q.found.Since), ui.Time(q.found.Until))
	}
	var notes strings.Builder
	notes.WriteString(p.Field("Searched", period, ui.Plain))
	for _, unknown := range q.found.Unknown {
		notes.WriteString(p.Field("Unknown", unknown, ui.Yellow))
	}
	if len(q.found.Changes) == 0 {
		return notes.String() + p.Field("Found", "no such change; an earlier --since searches further back", ui.Plain)
	}
	rows := q.rows
	if p.Wide {
		rows = unfolded(q.found)
	}
	if rows.isLimited {
		notes.WriteString(p.Field("Listed", "only the newest "+ui.Number(q.limit)+"; a higher --limit lists older ones", ui.Plain))
	}
	return rows.table(p) + "\n" + notes.String() + q.suggestion(p)
}

// suggestion prints the command that undoes the largest run of deletions, or else the newest change. It ignores --limit.
func (q *search) suggestion(p ui.Page) string {
	a := q.finder.accident()
	if len(a.keys) == 0 {
		newest := q.found.Changes[0]
		return p.Field("Next", fmt.Sprintf("to preview a restore of the state before revision %d:", newest.Revision), ui.Plain) +
			p.CommandField("", q.commandBefore(newest.Point, selectionOf(slices.Concat(newest.Created, newest.Updated))), ui.Plain)
	}
	when := fmt.Sprintf("revision %d, at %s", a.first.Revision, ui.Time(a.first.Time))
	if a.last.Revision != a.first.Revision {
		when = fmt.Sprintf("revisions %d to %d, from %s to %s", a.first.Revision, a.last.Revision, ui.Time(a.first.Time), ui.Time(a.last.Time))
	}
	text := p.Field("Deleted", ui.Plural(len(a.keys), "key")+" in "+when, ui.Red)
	if others := len(q.finder.deletions) - len(a.keys); others > 0 {
		text += p.Field("Warning", "the command below may not undo "+ui.Plural(others, "other deletion")+
			". To select other ones, narrow the prefix, --since or --until", ui.Yellow)
	}
	if a.first.Time.Sub(q.found.Since) < accidentPause {
		text += p.Field("Warning", "the deletions may have begun before the period. To include those, use an earlier --since", ui.Yellow)
	}
	return text + p.Field("Next", "to preview how these keys come back:", ui.Plain) +
		p.CommandField("", q.commandBefore(a.first, selectionOf(a.keys))+" --only-missing", ui.Plain)
}

func (q *search) commandBefore(change archive.Point, keys selection) string {
	cluster := "CLUSTER"
	if q.cluster != nil {
		cluster = q.cluster.Name
	}
	return q.restoreCommand(cluster, keys, archive.Point{Timeline: change.Timeline, Revision: change.Revision - 1})
}
