package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

const (
	// maxWatchedBytes limits the load of "top --keys": a watch carries all values, through the API server.
	maxWatchedBytes = 64 << 20
	// revisionTimeout is how long the member may take to report its revision.
	revisionTimeout = 10 * time.Second
)

// Writes counts the changes of some keys.
type Writes struct {
	// Name is a key or a directory, escaped like a string in Go. It is empty for the keys without a directory, and for the total.
	Name    string `json:"name"`
	Puts    int64  `json:"puts"`
	Deletes int64  `json:"deletes"`
	Bytes   int64  `json:"bytes"` // of keys and values
}

// KeyLoad is the output of "top --keys". Its lists are sorted by the number of changes, descending.
type KeyLoad struct {
	metav1.TypeMeta `json:",inline"`
	Name            string   `json:"name"`
	Member          string   `json:"member"`  // that was watched
	Seconds         float64  `json:"seconds"` // for how long
	Total           Writes   `json:"total"`
	Directories     []Writes `json:"directories"`
	Keys            []Writes `json:"keys"`
	Notes           []string `json:"notes,omitempty"` // why the figures are incomplete
}

func showWrites(ctx context.Context, m *cli.Target, args []string, f topFlags) error {
	o, err := m.Find(ctx, args)
	if err != nil {
		return err
	}
	from, err := memberToRead(m, o)
	if err != nil {
		return err
	}
	w := &writeCounter{depth: f.depth, directories: map[string]Writes{}, keys: map[string]Writes{}}
	if err := w.watch(ctx, m.Session, from, f); err != nil {
		return fmt.Errorf("watch the keys of %s: %w", from.Object.Name, err)
	}
	load := KeyLoad{
		APIVersion: cli.Schema, Kind: "KeyLoad", Name: o.Cluster.Name, Member: from.Object.Name,
		Seconds: w.took.Seconds(), Total: w.total, Directories: busiest(w.directories, f.limit), Keys: busiest(w.keys, f.limit), Notes: w.notes,
	}
	return m.Print(cli.Result{Text: load.Text, Object: load}, f.output)
}

// writeCounter counts the changes in a watch. It keeps no values.
type writeCounter struct {
	depth             int
	directories, keys map[string]Writes
	total             Writes
	revisions         int64
	took              time.Duration
	notes             []string
}

var errWatchedEnough = errors.New("the watch has reached its limit")

func (w *writeCounter) watch(ctx context.Context, s *cli.Session, from *observe.Member, f topFlags) error {
	feed, able := etcd.FeedOf(from.Probe.Client, from.Probe.Status.ClusterID)
	if !able {
		return errors.New("this connection to etcd does not support watches")
	}
	first, err := revisionOf(ctx, feed)
	if err != nil {
		return err
	}
	if f.output == "table" {
		_, _ = fmt.Fprintf(s.ErrOut, "Watching the writes for %s ...\n", f.duration)
	}
	began := s.Clock.Now()
	err = runFor(ctx, s, f.duration, func(ctx context.Context) error { return feed.Watch(ctx, first+1, maxWatchedBytes, w.count) })
	w.took = s.Clock.Since(began)
	if errors.Is(err, errWatchedEnough) || errors.Is(err, etcd.ErrTooLarge) {
		w.notes = append(w.notes, "the watch stopped early: the changes were too many, or larger than "+bytesize.Format(maxWatchedBytes))
		return nil
	}
	if err != nil {
		return err
	}
	last, err := revisionOf(ctx, feed)
	if written := last - first; written-w.revisions > max(written/5, 10) { // a few are always in flight
		note := fmt.Sprintf("the watch fell behind: it got only %s of %s revisions", ui.Number(w.revisions), ui.Number(written))
		w.notes = append(w.notes, note)
	}
	return err
}

func revisionOf(ctx context.Context, feed etcd.Feed) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
	defer cancel()
	return feed.Revision(ctx)
}

// runFor runs a blocking call, and cancels it after duration. It returns an error only if the call fails earlier, or ctx is done.
func runFor(ctx context.Context, s *cli.Session, duration time.Duration, call func(context.Context) error) (err error) {
	running, stop := context.WithCancel(ctx)
	var ended sync.WaitGroup
	ended.Go(func() {
		defer stop()
		if failure := call(running); running.Err() == nil {
			err = failure
		}
	})
	tick := s.Clock.NewTicker(duration)
	defer tick.Stop()
	select {
	case <-running.Done():
	case <-tick.C():
	}
	stop()
	ended.Wait()
	return cmp.Or(ctx.Err(), err)
}

// count adds the events of one revision.
func (w *writeCounter) count(events []etcd.Event) error {
	w.revisions++
	for _, e := range events {
		key := string(e.Key)
		directory := directoryOf(key, w.depth)
		w.keys[key] = w.keys[key].with(e)
		w.directories[directory] = w.directories[directory].with(e)
		w.total = w.total.with(e)
	}
	if w.total.Bytes >= maxWatchedBytes {
		return errWatchedEnough
	}
	return nil
}

func (w Writes) with(e etcd.Event) Writes {
	if e.Deleted {
		w.Deletes++
	} else {
		w.Puts++
	}
	w.Bytes += int64(len(e.Key) + len(e.Value))
	return w
}

// busiest returns the entries with the most changes.
func busiest(all map[string]Writes, limit int) []Writes {
	names := slices.SortedFunc(maps.Keys(all), func(one, other string) int {
		a, b := all[one], all[other]
		return cmp.Or(cmp.Compare(b.Puts+b.Deletes, a.Puts+a.Deletes), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(one, other))
	})
	first := []Writes{}
	for _, name := range firstOf(names, limit) {
		w := all[name]
		w.Name = escapeKey(name)
		first = append(first, w)
	}
	return first
}

// Text renders a table of directories and one of keys.
func (load KeyLoad) Text(p ui.Page) string {
	took := ui.Duration(time.Duration(load.Seconds * float64(time.Second)))
	notes := notesText(load.Notes, p)
	if len(load.Keys) == 0 {
		return fmt.Sprintf("%s reported no write in %s.\n", load.Member, took) + notes
	}
	total := load.Total
	total.Name = "(all keys)"
	return fmt.Sprintf("%s reported these writes in %s:\n\n", load.Member, took) +
		writesText("KEYS BELOW", append(slices.Clip(load.Directories), total), p) + "\n" + writesText("KEY", load.Keys, p) + notes
}

func writesText(head string, rows []Writes, p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "PUTS", Right: true}, {Head: "DELETES", Right: true}, {Head: "SIZE", Right: true}, {Head: head}}}
	for _, w := range rows {
		t.Add(ui.Cell{Text: ui.Number(w.Puts)}, ui.Cell{Text: ui.Number(w.Deletes)}, ui.Cell{Text: bytesize.Format(w.Bytes)},
			ui.Cell{Text: cmp.Or(shortKey(w.Name), noDirectory)})
	}
	return t.Render(p)
}
