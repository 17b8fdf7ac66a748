package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	pluginarchive "github.com/cozystack/etcd-operator/internal/cmd/plugin/archive"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const archiveHelp = `--until and --until-revision do a point-in-time recovery from a continuous backup: the archive of the cluster, of the
cluster in --like, or at the prefix in --from. A prefix alone, with a trailing slash, restores the latest archived state.
Without --like, a new cluster gets the spec recorded in the archive, so you need only the bucket and its keys. Anyone who
can write to the bucket can change that spec, so the command shows it with its risks, and asks. A script needs --yes.`

// pointFlags select a restore point in an archive.
type pointFlags struct {
	time, timeline string
	revision       int64
	standby        bool
}

func (f *pointFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.time, "until", "", `Time to restore from an archive, such as 2026-12-27T09:41:07Z or "10m ago"`)
	flags.Int64Var(&f.revision, "until-revision", 0, "Last revision to restore from an archive")
	flags.StringVar(&f.timeline, "timeline", "", `Timeline of the archive, if several match; "kubectl etcd archive" lists them`)
	flags.BoolVar(&f.standby, "standby", false, `Keep following the archive, and serve only after "kubectl etcd promote"`)
	cmd.MarkFlagsMutuallyExclusive("until", "until-revision", "standby")
	cmd.MarkFlagsMutuallyExclusive("in-place", "standby")
}

// check refuses empty values. A script with an unset variable would otherwise restore the end of the archive.
func (f *pointFlags) check(cmd *cobra.Command) error {
	switch given := cmd.Flags().Changed; {
	case given("until") && f.time == "":
		return errors.New(`--until is empty: name a time, such as "10m ago"`)
	case given("until-revision") && f.revision < 1:
		return errors.New("--until-revision must be 1 or more")
	}
	return nil
}

func (f *pointFlags) target(now time.Time) (archive.Target, error) {
	target := archive.Target{Revision: f.revision, Timeline: strings.ToLower(strings.TrimSpace(f.timeline))}
	if f.time == "" {
		return target, nil
	}
	var err error
	target.Time, err = pluginarchive.ParseTime(f.time, now.Truncate(time.Second))
	return target, err
}

// archiveSource returns the point to restore. If the bucket can be read from this machine, it also sets r.archived.
func (r *restoreOptions) archiveSource(ctx context.Context) (*v1alpha2.RestoreSpec, error) {
	target, err := r.point.target(r.Clock.Now())
	if err != nil {
		return nil, err
	}
	at, err := r.archiveLocation(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.requireEncryption(&at); err != nil {
		return nil, err
	}
	r.from = task.URI(at)
	until := &v1alpha2.ArchiveTarget{Revision: target.Revision, Timeline: target.Timeline}
	if !target.Time.IsZero() {
		until.Time = &metav1.Time{Time: target.Time.Truncate(time.Second)}
	}
	switch err := r.resolve(ctx, at, target); {
	case errors.Is(err, pluginarchive.ErrNoAccess):
		r.note("the operator looks for %s before it changes anything: %v", targetText(until), err)
	case err != nil:
		return nil, err
	default:
		r.notePoint()
		// Pin the timeline. For a standby, do so only if there are other candidates: its manifest must survive a timeline change.
		if !r.point.standby || len(r.archived.PassedOver) > 0 {
			until.Timeline = r.archived.Timeline
		}
		if target.Time.Nanosecond() != 0 { // the API has whole seconds
			until.Time = nil
			until.Revision = r.archived.Revision
		}
	}
	return &v1alpha2.RestoreSpec{Source: &at, Until: until}, nil
}

// requireEncryption applies --require-encryption, also to the location of a schedule.
func (r *restoreOptions) requireEncryption(at *v1alpha2.SnapshotLocation) error {
	at.RequireEncryption = at.RequireEncryption || r.RequiresEncryption()
	if at.RequireEncryption && at.EncryptionSecretRef == nil {
		return fmt.Errorf("--require-encryption needs keys, but the schedule for %s has no encryptionSecretRef", task.URI(*at))
	}
	return nil
}

// archivedPoint is a restore point that the plugin has resolved in the archive.
type archivedPoint struct {
	archive.Plan
	origin client.ObjectKey // the EtcdCluster that the timeline was archived from
}

func (r *restoreOptions) resolve(ctx context.Context, at v1alpha2.SnapshotLocation, target archive.Target) error {
	from, release, err := pluginarchive.Open(ctx, r.Session, r.cluster.Namespace, at)
	if err != nil {
		return err
	}
	defer release()
	if named := (&v1alpha2.EtcdCluster{}); r.kube.Get(ctx, r.namedCluster(), named) == nil {
		target.CurrentTimeline = named.Status.ClusterID
		from.Reader.Version = intent.WantedVersion(named)
	}
	from.Reader.Version = cmp.Or(r.version, from.Reader.Version)
	from.Reader.Avoid = pluginarchive.BasesToAvoid(ctx, r.Session, r.cluster.Namespace, at)
	found, err := from.Resolve(ctx, target)
	if err == nil {
		found.Record.Spec, err = from.SpecAt(ctx, found)
	}
	if err == nil {
		err = from.CheckEncryption(ctx, found)
	}
	if err != nil {
		return fmt.Errorf("restore from %s: %w", r.from, err)
	}
	if key := missingKey(found, from.Keys); key != "" {
		return fmt.Errorf("%s is encrypted for %s: --encryption must name a Secret that has its private key", r.from, key)
	}
	r.archived = &archivedPoint{Plan: found}
	if notice := pluginarchive.PlainNotice(from, found); notice != "" {
		r.note("%s; --require-encryption refuses it", notice)
	}
	if notice := pluginarchive.WrongBaseNotice(from, found); notice != "" {
		r.note("%s", notice)
	}
	timelines, err := from.TimelinesFor(ctx, found.Timeline)
	for _, o := range timelines {
		if o.ID == found.Timeline {
			r.archived.origin = client.ObjectKey{Namespace: o.Namespace, Name: o.Name}
		}
	}
	return err
}

// namedCluster returns the cluster whose data the user asks for: the one in --like, or else the one to restore.
func (r *restoreOptions) namedCluster() client.ObjectKey {
	if namespace, name, isElsewhere := strings.Cut(r.likeCluster, "/"); isElsewhere {
		return client.ObjectKey{Namespace: namespace, Name: name}
	}
	return client.ObjectKey{Namespace: r.cluster.Namespace, Name: cmp.Or(r.likeCluster, r.cluster.Name)}
}

// missingKey returns the name of an encryption key that is needed to restore p but is not in keys, or "".
func missingKey(p archive.Plan, keys encryption.Keys) encryption.KeyName {
	needed := []encryption.KeyName{encryption.KeyName(p.Record.Artifact.EncryptedFor)}
	for _, s := range p.Segments {
		if s.After < p.Revision {
			needed = append(needed, s.Key)
		}
	}
	if i := slices.IndexFunc(needed, func(key encryption.KeyName) bool { return key != "" && !keys.Has(key) }); i >= 0 {
		return needed[i]
	}
	return ""
}

func (r *restoreOptions) notePoint() {
	p := r.archived
	r.note("the restore point is revision %s of timeline %s, as of %s", ui.Number(p.Revision), p.Timeline, ui.Time(p.Time))
	for _, end := range p.PassedOver {
		r.note("%s", pluginarchive.IgnoredTimelineText(end))
	}
	if p.NewerSnapshot != "" {
		r.note("the restore ignores a snapshot that is newer than the archive: --from %s selects it", ui.ShellWord(p.NewerSnapshot))
	}
}

// archiveLocation returns the prefix in --from, or else that of the cluster's continuous backup. If a schedule has the same prefix,
// its endpoint and credentials are used, so the user can omit the store flags.
func (r *restoreOptions) archiveLocation(ctx context.Context) (at v1alpha2.SnapshotLocation, err error) {
	name := r.namedCluster().Name
	known, err := archivesOf(ctx, r.kube, r.namedCluster())
	switch {
	case r.matchesArchive != nil:
		return r.listedLocation(ctx, known)
	case r.from != "":
		return r.namedArchive(known)
	case err != nil:
		return at, err
	case len(known) == 0:
		return at, fmt.Errorf("%s has no continuous backup: add --like CLUSTER, or --from with the prefix of an archive, such as "+
			"s3://bucket/prefix/", name)
	case len(known) > 1:
		return at, fmt.Errorf("%s has several archives: choose one, such as %s or %s", name, choiceOf(known, 0), choiceOf(known, 1))
	}
	return known[0], r.CheckNoStore()
}

// listedLocation returns the location of an archive in status.quorumLoss. If the schedule was deleted, the location comes from the
// EtcdSnapshots that are the archive's base snapshots.
func (r *restoreOptions) listedLocation(ctx context.Context, known []v1alpha2.SnapshotLocation) (at v1alpha2.SnapshotLocation, err error) {
	if i := slices.IndexFunc(known, r.matchesArchive); i >= 0 {
		return known[i], nil
	}
	var list v1alpha2.EtcdSnapshotList
	if err := r.kube.List(ctx, &list, client.InNamespace(r.cluster.Namespace)); err != nil {
		return at, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	slices.SortStableFunc(list.Items, func(a, b v1alpha2.EtcdSnapshot) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	for i := range list.Items {
		s := &list.Items[i]
		dir := task.FolderOf(s.Spec.Destination)
		if s.Spec.ClusterRef.Name == r.cluster.Name && intent.IsBaseSnapshot(s) && r.matchesArchive(dir) {
			return dir, nil
		}
	}
	return at, fmt.Errorf("no schedule or snapshot of %s refers to %s any more: choose another source", r.cluster.Name, r.from)
}

func (r *restoreOptions) namedArchive(known []v1alpha2.SnapshotLocation) (at v1alpha2.SnapshotLocation, err error) {
	switch named := withURI(known, strings.TrimSuffix(r.from, "/")+"/"); {
	case r.CheckNoStore() != nil: // store flags such as --endpoint are set, so the schedules are ignored
	case len(named) == 1:
		return named[0], nil
	case len(named) > 1:
		return at, fmt.Errorf("%s is in several stores: choose one, such as %s or %s", r.from, choiceOf(named, 0), choiceOf(named, 1))
	}
	if backup.IsLocation(r.from) {
		at, err = r.Parse(r.from, nil)
	}
	if err == nil && !task.InBucket(at) {
		err = fmt.Errorf("%s is not an archive: remove --from, or name the prefix of a continuous backup, such as s3://bucket/prefix/", r.from)
	}
	return task.FolderOf(at), err
}

func withURI(all []v1alpha2.SnapshotLocation, uri string) []v1alpha2.SnapshotLocation {
	return slices.DeleteFunc(slices.Clone(all), func(at v1alpha2.SnapshotLocation) bool { return task.URI(at) != uri })
}

// choiceOf returns the flags that distinguish archive i from the others.
func choiceOf(all []v1alpha2.SnapshotLocation, i int) string {
	if uri := task.URI(all[i]); len(withURI(all, uri)) == 1 {
		return "--from " + ui.ShellWord(uri)
	}
	return backup.FlagsFor(all[i])
}

func archivesOf(ctx context.Context, kube client.Reader, cluster client.ObjectKey) (all []v1alpha2.SnapshotLocation, err error) {
	var list v1alpha2.EtcdSnapshotScheduleList
	if err := kube.List(ctx, &list, client.InNamespace(cluster.Namespace)); err != nil {
		return nil, fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	for i := range list.Items {
		s := &list.Items[i]
		isListed := slices.ContainsFunc(all, func(at v1alpha2.SnapshotLocation) bool { return task.SameLocation(at, s.Spec.Destination) })
		if s.Spec.ClusterRef.Name == cluster.Name && (s.Spec.Continuous != nil || s.Status.Continuous != nil) && !isListed {
			all = append(all, task.FolderOf(s.Spec.Destination))
		}
	}
	return all, nil
}

// useArchive makes a point of an archive the source of the recovery.
func (r *restoreOptions) useArchive(ctx context.Context, preview *recoveryPreview) error {
	from, err := r.archiveSource(ctx)
	if err != nil {
		return err
	}
	preview.request.Source = from.Source
	preview.request.Until = from.Until
	listed := cmp.Or(preview.findCopy(r.from), &v1alpha2.RecoveryData{})
	preview.data = &v1alpha2.RecoveryData{Name: r.from, Kind: v1alpha2.DataInArchive, Trust: listed.Trust, Group: listed.Group}
	if p := r.archived; p != nil {
		preview.data.ClusterID = p.Timeline
		preview.data.Revision = p.Revision
		if p.Timeline == preview.cluster.Status.ClusterID {
			preview.data.WrittenAt = &metav1.Time{Time: p.CompleteUntil()}
			preview.loss = "all writes after " + ui.Time(p.CompleteUntil())
		}
	}
	return nil
}

func targetText(until *v1alpha2.ArchiveTarget) string {
	switch {
	case until.Time != nil:
		return "the data of " + ui.Time(until.Time.Time)
	case until.Revision > 0:
		return "revision " + ui.Number(until.Revision)
	}
	return "the end of the archive"
}

// sourceFlags returns the flags that select this source in a suggested command. Times are absolute, unlike "10m ago". until may be nil.
func sourceFlags(at v1alpha2.SnapshotLocation, until *v1alpha2.ArchiveTarget) string {
	text, until := backup.FlagsFor(at), cmp.Or(until, &v1alpha2.ArchiveTarget{})
	if until.Time != nil {
		text += " --until " + until.Time.UTC().Format(time.RFC3339)
	}
	if until.Revision > 0 {
		text += fmt.Sprint(" --until-revision ", until.Revision)
	}
	if until.Timeline != "" {
		text += " --timeline " + ui.ShellWord(until.Timeline)
	}
	return text
}
