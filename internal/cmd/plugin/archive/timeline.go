package archive

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// overview is the output of "archive".
type overview struct {
	APIVersion string     `json:"apiVersion"`
	Kind       string     `json:"kind"`
	URI        string     `json:"uri"`
	Timelines  []timeline `json:"timelines"`
}

type timeline struct {
	archive.Timeline
	archive.History
	// Current is true if the cluster has this ID now. Ended is true if the cluster stopped with all its writes archived.
	Current   bool          `json:"current,omitempty"`
	Ended     bool          `json:"ended,omitempty"`
	End       archive.Point `json:"end"`
	Snapshots []snapshot    `json:"snapshots"`
}

type snapshot struct {
	archive.Point
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	Hidden bool   `json:"hidden,omitempty"`
}

func (s *source) viewTimelines(ctx context.Context) (cli.Result, error) {
	at := s.at
	at.EncryptionSecretRef = nil // listing must work without permission to read the encryption keys
	a, release, err := Open(ctx, s.Session, s.namespace, at)
	if err != nil {
		return cli.Result{}, err
	}
	defer release()
	a.Reader = s.reader(ctx)
	summaries, err := a.Select(ctx, s.timeline)
	if err != nil {
		return cli.Result{}, err
	}
	progress := ui.NewProgress(s.ErrOut)
	defer progress.End()
	all := overview{APIVersion: cli.Schema, Kind: "Archive", URI: a.Folder.URI()}
	for _, o := range summaries {
		progress.Update("", "Listing timeline "+o.ID)
		t := timeline{Timeline: o.Timeline, End: o.End, Ended: o.Ended, Current: s.cluster != nil && s.cluster.Status.ClusterID == o.ID}
		if t.History, err = a.History(ctx, o.ID); err != nil {
			return cli.Result{}, err
		}
		for _, b := range o.Bases {
			t.Snapshots = append(t.Snapshots, snapshot{b.Point, b.Snapshot.Name, b.Snapshot.Bytes, b.Snapshot.HiddenVersion != ""})
		}
		all.Timelines = append(all.Timelines, t)
	}
	return cli.Result{Object: all, Text: func(p ui.Page) string { return s.overviewText(p, all) }}, nil
}

// reader describes what a restore could use: encryption keys, etcd version, and snapshots to avoid. It omits what the user cannot read.
func (s *source) reader(ctx context.Context) (r task.Reader) {
	keys, err := opener{Session: s.Session, namespace: s.namespace, at: s.at, kube: s.Kubernetes}.keys(ctx)
	isNamed := s.cluster != nil || s.at.EncryptionSecretRef != nil
	r.Keys = keys.Names()
	r.KnowsKeys = isNamed && (err == nil || apierrors.IsNotFound(err))
	r.RefusesPlain = s.at.RequireEncryption
	if s.cluster != nil {
		r.Version = intent.WantedVersion(intent.WithoutFailedSettings(s.cluster))
		r.Avoid = BasesToAvoid(ctx, s.Session, s.namespace, s.at)
	}
	return r
}

// BasesToAvoid returns the snapshots of an archive that a restore should not begin with, as far as the user may read them.
func BasesToAvoid(ctx context.Context, s *cli.Session, namespace string, at v1alpha2.SnapshotLocation) []string {
	var all v1alpha2.EtcdSnapshotList
	if kube, err := s.Kubernetes(); err != nil || kube.List(ctx, &all, client.InNamespace(namespace)) != nil {
		return nil
	}
	return inventory.BasesToAvoid(all.Items, at)
}

// WrongBaseNotice returns a warning if only a snapshot that the reader avoids leads to the point of p. Otherwise it returns "".
func WrongBaseNotice(a archive.Archive, p archive.Plan) string {
	if !slices.Contains(a.Reader.Avoid, p.Base.Snapshot.Name) {
		return ""
	}
	return "only the snapshot " + p.Base.Snapshot.Name + " leads to this point, and its values may be wrong: see kubectl etcd snapshot list"
}

// The characters of the drawing.
const (
	markRestorable = "█"
	markLost       = "░"
	markSnapshot   = "▲"
)

func (s *source) overviewText(p ui.Page, all overview) string {
	var out strings.Builder
	out.WriteString(p.Field("Archive", all.URI, ui.Plain))
	out.WriteString(p.Field("", markRestorable+" can be restored   "+markLost+" cannot   "+markSnapshot+" snapshot", ui.Dim))
	for _, t := range all.Timelines {
		out.WriteString("\n" + t.text(p, s.Clock.Now()))
	}
	if s.cluster != nil && s.timeline == "" && !slices.ContainsFunc(all.Timelines, func(t timeline) bool { return t.Current }) {
		out.WriteString("\n" + p.Field("Warning", "the archive has no timeline for the current data of "+s.cluster.Name, ui.Yellow))
	}
	return out.String()
}

func (t timeline) text(p ui.Page, now time.Time) string {
	title := t.ID
	if t.Name != "" {
		title += " of " + ui.Key(t.Namespace+"/"+t.Name)
	}
	if t.Current {
		title += " (current)"
	}
	text := p.Field("Timeline", title, ui.Bold)
	if t.Parent != "" && t.ParentRevision != 0 {
		text += p.Field("Origin", fmt.Sprintf("revision %d of %s", t.ParentRevision, ui.Key(t.Parent)), ui.Plain)
	} else if t.Parent != "" {
		text += p.Field("Origin", ui.Key(t.Parent), ui.Plain)
	}
	for _, why := range t.Obstacles {
		text += p.Field("Unusable", strings.Trim(ui.Key(why), `"`), ui.Red) // contains untrusted names from the bucket
	}
	switch {
	case len(t.Snapshots) == 0:
		return text + p.Field("Restorable", "nothing: this timeline has no snapshot", ui.Yellow)
	case len(t.Windows) == 0:
		return text + p.Field("Restorable", "nothing: no snapshot of this timeline can be used", ui.Red) + t.storedText(p)
	}
	end := fmt.Sprintf("revision %d, %s ago", t.End.Revision, ui.Between(t.End.Time, now))
	if t.Ended {
		end += "; the cluster has stopped there"
	}
	return text + t.drawing(p) + t.periodsText(p) + p.Field("End", end, ui.Plain) + t.storedText(p)
}

// drawing renders the timeline as a bar. Each gap gets at least one column, however short it is.
func (t timeline) drawing(p ui.Page) string {
	width := min(max(cmp.Or(p.Width, 80)-ui.Margin, 20), 96)
	from, to := t.Windows[0].From.Time, t.End.Time
	column := func(at time.Time) int {
		return min(max(int(float64(width)*at.Sub(from).Seconds()/max(to.Sub(from).Seconds(), 1)), 0), width-1)
	}
	bar, marks := slices.Repeat([]string{p.Paint(markRestorable, ui.Green)}, width), slices.Repeat([]string{" "}, width)
	for i, w := range t.Windows {
		if next := t.pointAfter(i); next.Revision > w.To.Revision {
			for c := column(w.To.Time); c <= column(next.Time); c++ {
				bar[c] = p.Paint(markLost, ui.Red)
			}
		}
	}
	for _, s := range t.Snapshots {
		marks[column(s.Time)] = markSnapshot
	}
	indent := strings.Repeat(" ", ui.Margin)
	text := indent + strings.Join(bar, "") + "\n" + indent + strings.TrimRight(strings.Join(marks, ""), " ") + "\n"
	if space := width - 2*len(ui.Time(from)); space > 0 {
		text = indent + p.Paint(ui.Time(from)+strings.Repeat(" ", space)+ui.Time(to), ui.Dim) + "\n" + text
	}
	return text
}

// pointAfter returns the start of the next window, or the end of the timeline.
func (t timeline) pointAfter(window int) archive.Point {
	if window+1 < len(t.Windows) {
		return t.Windows[window+1].From
	}
	return t.End
}

func (t timeline) periodsText(p ui.Page) string {
	var out strings.Builder
	for i, w := range t.Windows {
		from := w.From.WholeSecond()
		if from.Time.After(w.To.Time) { // the period is shorter than a second
			from = w.From
		}
		period := fmt.Sprintf("%s to %s, revisions %d to %d", ui.Time(from.Time), ui.Time(w.To.Time), from.Revision, w.To.Revision)
		if w.From == w.To {
			period = fmt.Sprintf("only revision %d, of %s", from.Revision, ui.Time(from.Time))
		}
		out.WriteString(p.Field("Restorable", period, ui.Plain))
		next := t.pointAfter(i)
		gap := ui.Between(w.To.Time, next.Time) + ": " + t.causeAfter(w.To)
		if i+1 < len(t.Windows) {
			out.WriteString(p.Field("Gap", gap, ui.Yellow))
		} else if next.Revision > w.To.Revision {
			out.WriteString(p.Field("Gap", gap+"; only a new snapshot closes the gap", ui.Red))
		}
	}
	return out.String()
}

func (t timeline) causeAfter(last archive.Point) string {
	switch gap, found := archive.GapAfter(t.Gaps, last); {
	case len(t.Obstacles) > 0 && !gap.MissedByArchiver:
		return "the changes are unusable or missing"
	case found:
		return gap.String()
	}
	return "the changes have expired, or were not archived"
}

func (t timeline) storedText(p ui.Page) string {
	size, hidden := int64(0), t.Hidden
	var details strings.Builder
	for _, s := range t.Snapshots {
		size += s.Bytes
		if s.Hidden {
			hidden++
		}
		details.WriteString(p.Field("Snapshot", fmt.Sprintf("%s, revision %d, %s", ui.Time(s.Time), s.Revision, ui.Key(s.Name)), ui.Plain))
	}
	text := p.Field("Stored", fmt.Sprintf("%s (%s), %s (%s)", ui.Plural(len(t.Snapshots), "snapshot"), bytesize.Format(size),
		ui.Plural(t.Segments, "segment"), bytesize.Format(t.Bytes)), ui.Plain)
	if hidden > 0 {
		text += p.Field("Deleted", ui.Number(hidden)+" of them, which can be restored only while the bucket keeps old versions", ui.Yellow)
	}
	for _, key := range t.Keys {
		text += p.Field("Key", ui.Key(string(key)), ui.Plain)
	}
	if p.Wide {
		text += details.String()
	}
	return text
}
