package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/history"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// keyRestore holds the flags and state of "restore-keys".
type keyRestore struct {
	*source
	rules
	from, until    string
	untilRevision  int64
	listAll, apply bool

	name         string // of the cluster
	archived     archivedState
	quotaProblem string // why the edits do not fit into the quota
}

// archivedState is the state of the selected keys at the restore point.
type archivedState struct {
	archive.Plan
	keys    []archive.KeyValue // sorted
	ttls    map[int64]int64    // by lease
	notices []string           // warnings about the objects that were read
}

func (r *keyRestore) run(ctx context.Context, name string) (err error) {
	target, err := r.parseFlags(name)
	if err != nil {
		return err
	}
	members := &cli.Target{Session: r.Session}
	_, cluster, err := members.KeyEditor(ctx, r.name) // before the download, which can take minutes
	if err != nil {
		return err
	}
	target.CurrentTimeline = cluster.Status.ClusterID
	if err := r.find(ctx, cmp.Or(r.from, r.name)); err != nil {
		return err
	}
	a, release, err := Open(ctx, r.Session, r.namespace, r.at)
	if err != nil {
		return err
	}
	defer release()
	a.MaxBytes = task.MaxBytesFor(intent.Quota(intent.OptionsOf(cluster), intent.NewVolumeSize(cluster)))
	a.Reader.Avoid = BasesToAvoid(ctx, r.Session, r.namespace, r.at)
	if r.archived, err = r.readArchived(ctx, a, target); err != nil {
		return err
	}
	return r.previewAndWrite(ctx, a, members)
}

func (r *keyRestore) previewAndWrite(ctx context.Context, a archive.Archive, members *cli.Target) error {
	editor, cluster, err := members.KeyEditor(ctx, r.name)
	if err != nil {
		return err
	}
	progress := ui.NewProgress(r.ErrOut)
	d, err := r.compare(ctx, editor, r.archived.keys, progress.Count("Reading keys", r.Clock.Now))
	progress.End()
	if err != nil {
		return fmt.Errorf("compare with the keys of %s: %w", r.name, err)
	}
	status, err := editor.Status(ctx)
	if err != nil {
		return fmt.Errorf("read the size of the database of %s: %w", r.name, err)
	}
	var space cli.Space
	for _, e := range d.pending() {
		space.Add(e.Key, e.Value)
	}
	r.quotaProblem = space.QuotaProblem(cluster, status)
	if r.apply && r.quotaProblem != "" {
		return errors.New("nothing was changed: " + r.quotaProblem)
	}
	if _, err := fmt.Fprint(r.Out, r.previewText(r.Page(false), d, r.canUndo(ctx, a, d))); err != nil || !r.apply {
		return err
	}
	return r.write(ctx, cluster, editor, d)
}

func (r *keyRestore) parseFlags(cluster string) (t archive.Target, err error) {
	if r.name, err = cli.ClusterName(cluster); err != nil {
		return t, err
	}
	t = archive.Target{Revision: r.untilRevision, Timeline: strings.ToLower(r.timeline)}
	switch {
	case r.from != "" && !backup.IsLocation(r.from):
		return t, fmt.Errorf("--from is %q: use the URL of an archive, such as s3://bucket/prefix", r.from)
	case r.untilRevision < 0 || r.plannedAt < 0:
		return t, errors.New("--until-revision and --planned-at must be positive")
	case r.untilRevision > 0:
		return t, nil
	case r.until == "":
		return t, fmt.Errorf("add --until or --until-revision; to find the revision of a change, run: kubectl etcd archive %s%s",
			r.name, r.keys.flags("--changes"))
	}
	if t.Time, err = ParseTime(r.until, r.Clock.Now()); err != nil {
		return t, fmt.Errorf("--until %w", err)
	}
	return t, nil
}

func (r *keyRestore) readArchived(ctx context.Context, a archive.Archive, t archive.Target) (archivedState, error) {
	defer ShowProgress(r.Session, &a)()
	dir, err := os.MkdirTemp("", "kubectl-etcd-")
	if err != nil {
		return archivedState{}, fmt.Errorf("create a directory for the snapshot: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	base := filepath.Join(dir, "snapshot.db")
	plan, err := downloadBase(ctx, a, t, base)
	if err != nil {
		return archivedState{}, err
	}
	keys, leases, err := a.ReadKeys(ctx, plan, base, r.keys.has)
	p := archivedState{plan, keys, map[int64]int64{}, []string{WrongBaseNotice(a, plan), PlainNotice(a, plan)}}
	for _, l := range leases {
		p.ttls[l.ID] = l.TTL
	}
	return p, err
}

// downloadBase downloads the base snapshot for the target. If it is damaged, downloadBase falls back to an older one.
func downloadBase(ctx context.Context, a archive.Archive, t archive.Target, path string) (archive.Plan, error) {
	for damage := error(nil); ; {
		plan, err := a.Resolve(ctx, t)
		if err != nil {
			return plan, errors.Join(damage, err)
		}
		if err = a.DownloadFile(ctx, plan, path); !errors.Is(err, archive.ErrDamaged) {
			return plan, err
		}
		damage = err
		t.Avoid = append(t.Avoid, plan.Base.Snapshot.Name)
	}
}

// canUndo reports whether the archive has the values that would be overwritten or deleted.
func (r *keyRestore) canUndo(ctx context.Context, a archive.Archive, d *difference) bool {
	if r.cluster == nil || r.cluster.Status.ClusterID == "" {
		return false
	}
	end, err := a.Resolve(ctx, archive.Target{Timeline: r.cluster.Status.ClusterID})
	return err == nil && !slices.ContainsFunc(d.pending(), func(e etcd.Edit) bool { return e.ModRevision > end.Revision })
}

func (r *keyRestore) write(ctx context.Context, cluster *v1alpha2.EtcdCluster, editor etcd.KeyEditor, d *difference) error {
	edits := d.pending()
	w, err := r.writeEdits(ctx, editor, d)
	if w.written > 0 {
		r.record(ctx, cluster, w.written)
	}
	if err != nil {
		return fmt.Errorf("stopped after %s of %s keys: %w\nTo resume, run:\n  %s", ui.Number(w.written), ui.Number(len(edits)), err,
			r.applyCommand(d))
	}
	if len(edits) > 0 {
		p := r.Page(false)
		_, err = fmt.Fprint(r.Out, p.Field("Done", "changed "+ui.Plural(w.written, "key"), ui.Green)+r.groupsText(p, w.refused))
	}
	if left := len(d.groups[changedSince]) + len(w.refused[changedSince]) + len(w.refused[tooLarge]); left > 0 {
		return fmt.Errorf("could not restore %s; a new plan shows what still differs", ui.Plural(left, "key"))
	}
	return err
}

// record reports the change for the history of the cluster, also after Ctrl-C. It leaves out the prefixes: they may be whole keys, and
// more users can read the cluster than its keys.
func (r *keyRestore) record(ctx context.Context, cluster *v1alpha2.EtcdCluster, written int) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	text := fmt.Sprintf("%s set back to revision %d, of %s", ui.Plural(written, "key"), r.archived.Revision, ui.Time(r.archived.Time))
	annotated := cluster.DeepCopy()
	metav1.SetMetaDataAnnotation(&annotated.ObjectMeta, v1alpha2.AnnotationRestoredKeys, history.RestoredKeys(r.Clock.Now(), text))
	kube, err := r.Kubernetes()
	if err == nil {
		err = kube.Patch(ctx, annotated, client.MergeFrom(cluster), cli.FieldOwner)
	}
	if err != nil {
		_, _ = fmt.Fprintln(r.ErrOut, "The history of the cluster will lack this restore:", remote.ShortError(err))
	}
}
