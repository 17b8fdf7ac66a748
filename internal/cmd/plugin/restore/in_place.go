package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// beforeRestore is the infix in the name of a safety snapshot, as in demo-before-restore-20261121-020000.
const beforeRestore = "-before-restore-"

func (r *restoreOptions) checkFlags() error {
	switch {
	case !r.inPlace && r.confirmation.isSet():
		return errors.New("--cancel, --expect, --force, --node-off and --valid-for are for an existing cluster: add --in-place")
	case r.inPlace && r.likeCluster+r.version != "":
		return errors.New("--like and --version are for new clusters: with --in-place, the cluster keeps its spec")
	case r.confirmation.cancel && r.point != pointFlags{}:
		return errors.New("--cancel applies to whichever request is active: remove --until, --until-revision and --timeline")
	case r.from == "" && !r.confirmation.cancel && r.point == pointFlags{}:
		return errors.New(`required flag(s) "from" not set`)
	}
	return r.confirmation.checkFlags(r.from)
}

// restoreInPlace replaces the data of an existing cluster. Without --apply, it only says what would happen.
func (r *restoreOptions) restoreInPlace(ctx context.Context) error {
	recovery := &recoverOptions{
		Session: r.Session, confirmationFlags: r.confirmation, kube: r.kube, key: client.ObjectKeyFromObject(r.cluster), yes: r.apply,
		timeout: optionalDuration{Duration: time.Hour}, output: "text",
	}
	if r.Timeout > 0 {
		recovery.timeout = optionalDuration{Duration: r.Timeout, isSet: true}
	}
	if recovery.cancel {
		return recovery.cancelRequests(ctx)
	}
	c, err := recovery.getAfterCancellation(ctx)
	if err != nil {
		return err
	}
	preview, err := r.previewInPlace(ctx, c)
	if err != nil {
		return err
	}
	replaces, err := preview.noteUnfinishedRequest()
	if err != nil {
		return err
	}
	save := r.planSafetySnapshot(ctx, preview)
	if err := recovery.show(ctx, preview); err != nil {
		return err
	}
	submit := func() error {
		if err := r.takeSafetySnapshot(ctx, save); err != nil {
			return err
		}
		return recovery.submit(ctx, c, &preview.request)
	}
	if !r.apply {
		return r.CheckOnServer(submit)
	}
	if replaces { // cancel first: during the safety snapshot, the older restore could pass its point of no return
		if c, err = recovery.cancelReplaced(ctx, c); err != nil {
			return err
		}
	}
	if err := submit(); err != nil {
		return err
	}
	return recovery.follow(ctx, c, preview.request.Token, true)
}

// cancelReplaced cancels the restore that a new one replaces.
func (r *recoverOptions) cancelReplaced(ctx context.Context, c *v1alpha2.EtcdCluster) (*v1alpha2.EtcdCluster, error) {
	if err := checkRequestInGit(c); err != nil {
		return nil, err
	}
	c, err := r.cancelAll(ctx, c)
	if err == nil && unfinishedRequest(c) != nil {
		err = fmt.Errorf("another request was made meanwhile: see kubectl etcd status %s", c.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("the new restore was not requested: %w", err)
	}
	return c, nil
}

// noteUnfinishedRequest adds a note about an earlier request, and reports whether the restore has to cancel that request first.
func (preview *recoveryPreview) noteUnfinishedRequest() (replaces bool, err error) {
	c, current := preview.cluster, unfinishedRequest(preview.cluster)
	switch active := intent.ActiveRecovery(c); {
	case current == nil:
		return false, nil
	case intent.IsRebootstrapping(c), observe.AwaitsOtherData(c): // only other data helps if no new member starts
		preview.notes = append(preview.notes, "this restore replaces the "+requestName(current)+". The previous members are gone already")
		return false, nil
	case active != nil && !observe.CanCancel(active):
		return false, tooLate(c)
	case !isRestore(current.Token):
		return false, fmt.Errorf("a %s is already requested: first cancel it with: %s",
			requestName(current), cancelCommand(c.Name, current.Token))
	}
	preview.notes = append(preview.notes, "this restore cancels and replaces the "+requestName(current))
	return true, nil
}

func (r *restoreOptions) previewInPlace(ctx context.Context, c *v1alpha2.EtcdCluster) (*recoveryPreview, error) {
	if intent.IsStandby(c) {
		return nil, fmt.Errorf("%s is a standby: promote it first, or restore into a new cluster", c.Name)
	}
	number := max(r.Clock.Now().Unix(), intent.LastRecoveryNumber(c)+1)
	if isInSpec(c, intent.RecoveryToken(intent.RestoreToken, c.UID, number)) {
		number++
	}
	preview := newPreview(c, r.confirmation.addTo(v1alpha2.RecoverySpec{Token: intent.RecoveryToken(intent.RestoreToken, c.UID, number)}))
	if err := r.useSource(ctx, preview); err != nil {
		return nil, err
	}
	if preview.request.Volumes == nil {
		r.noteMissingProtection(c, c.Name)
		preview.notes = r.notes
	}
	from := "--from " + ui.ShellWord(r.from)
	switch r.kind {
	case fromArchive:
		from = sourceFlags(*preview.request.Source, preview.request.Until)
	case fromLocation:
		from = backup.FlagsFor(*preview.request.Source)
		preview.notes = append(preview.notes, "this location was not read yet. The operator reads it before any member stops")
	case fromPrevious: // pin the volume, because each restore changes what "previous" refers to
		from += " --expect " + preview.request.Volumes[0]
	default:
	}
	preview.nextCommand = fmt.Sprintf("kubectl etcd restore %s --in-place %s%s --apply", c.Name, from, r.confirmation.repeatedFlags())
	r.listOtherSnapshots(ctx, preview)
	return preview, nil
}

// useSource makes the data in --from the source of a recovery.
func (r *restoreOptions) useSource(ctx context.Context, preview *recoveryPreview) (err error) {
	switch r.kind {
	case fromArchive:
		err = r.useArchive(ctx, preview)
	case fromSnapshot, fromLocation:
		err = r.useSnapshot(ctx, preview)
	case fromVolumes, fromPrevious, fromPresent:
		err = r.useOwnVolumes(ctx, preview)
	case fromFile:
		err = errors.New("a file cannot be restored in place: restore it into a new cluster, or copy it to a bucket or a " +
			"PersistentVolumeClaim, and name that location in --from")
	}
	preview.notes = r.notes
	return err
}

// useSnapshot makes the snapshot in --from the source of the recovery. If it is unusable, preview.data.Problem says why.
func (r *restoreOptions) useSnapshot(ctx context.Context, preview *recoveryPreview) error {
	from, err := r.restoreSource(ctx)
	preview.data = &v1alpha2.RecoveryData{Name: r.from, Kind: v1alpha2.DataInSnapshot}
	if r.snapshot != nil {
		*preview.data = snapshotCopy(preview.cluster, r.snapshot)
		if meta.IsStatusConditionFalse(r.snapshot.Status.Conditions, v1alpha2.ConditionVerified) {
			r.note("to use it anyway: kubectl etcd restore %s --in-place %s", preview.cluster.Name, backup.FlagsFor(task.LocationOf(r.snapshot)))
		}
	}
	if preview.data.Problem != "" {
		return nil
	}
	if err == nil {
		preview.request.SnapshotRef = from.SnapshotRef
		preview.request.Source = from.Source
	}
	return err
}

func snapshotCopy(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) v1alpha2.RecoveryData {
	data := storage.SnapshotData(c, s)
	data.Problem = observe.SnapshotObstacle(c, s)
	return data
}

// maxListedSnapshots is how many usable snapshots a preview lists, and how many unusable ones.
const maxListedSnapshots = 3

// listOtherSnapshots adds the newest other snapshots of the cluster to the preview, as alternative sources.
func (r *restoreOptions) listOtherSnapshots(ctx context.Context, preview *recoveryPreview) {
	c := preview.cluster
	var list v1alpha2.EtcdSnapshotList
	if err := r.kube.List(ctx, &list, client.InNamespace(c.Namespace)); err != nil {
		preview.notes = append(preview.notes, fmt.Sprintf("cannot list the other snapshots: %v", err))
		return
	}
	slices.SortStableFunc(list.Items, func(a, b v1alpha2.EtcdSnapshot) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	byUsability, more := map[bool]int{}, 0
	for i := range list.Items {
		s := &list.Items[i]
		if s.Spec.ClusterRef.Name != c.Name || preview.uses(s.Name) || preview.findCopy(s.Name) != nil {
			continue
		}
		data := snapshotCopy(c, s)
		usable := data.Problem == ""
		byUsability[usable]++
		if byUsability[usable] > maxListedSnapshots {
			more++
		} else {
			preview.copies = append(preview.copies, data)
		}
	}
	if more > 0 {
		preview.notes = append(preview.notes,
			fmt.Sprintf("for %s, see: kubectl etcd snapshot list %s", ui.Plural(more, "older snapshot"), c.Name))
	}
}

// planSafetySnapshot returns the safety snapshot to take before the data is replaced, because the old PVCs are retained only for a while.
// It returns nil if none is needed or possible. For an in-memory cluster, the operator takes the snapshot.
func (r *restoreOptions) planSafetySnapshot(ctx context.Context, preview *recoveryPreview) *v1alpha2.EtcdSnapshot {
	const none = ". No snapshot is taken first, because "
	c := preview.cluster
	if r.kind == fromPresent || isInMemory(c) {
		return nil
	}
	if !isAvailable(c) {
		preview.safetySnapshotNote = none + c.Name + " is unavailable"
		return nil
	}
	spec, err := backup.DefaultSpec(ctx, r.kube, client.ObjectKeyFromObject(c))
	if err != nil { // the error may suggest flags of "snapshot create", which "restore" does not have
		preview.safetySnapshotNote = none + fmt.Sprintf("\"kubectl etcd snapshot create %s\" would fail: %v", c.Name, err)
		return nil
	}
	preview.safetySnapshotNote = ". The command first takes a snapshot of it"
	return &v1alpha2.EtcdSnapshot{Spec: spec,
		Namespace: c.Namespace, Name: c.Name + beforeRestore + r.Clock.Now().UTC().Format("20060102-150405")}
}

// takeSafetySnapshot takes the snapshot o, unless that is nil.
func (r *restoreOptions) takeSafetySnapshot(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	if o == nil {
		return nil
	}
	if err := r.kube.Create(ctx, o); err != nil {
		return fmt.Errorf("save the current data: %w", err)
	}
	if r.DryRun {
		return nil
	}
	if _, err := backup.AwaitSnapshot(ctx, r.Session, r.kube, o, time.Hour); err != nil {
		return fmt.Errorf("the snapshot of the current data did not complete, so the restore was not started: %w", err)
	}
	return r.Fprintf(r.ErrOut, "The current data is saved as EtcdSnapshot %s.\n", o.Name)
}

func isAvailable(c *v1alpha2.EtcdCluster) bool {
	return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionAvailable)
}

func isInMemory(c *v1alpha2.EtcdCluster) bool {
	return c.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
}

// retentionSeconds returns how long the PVCs of replaced members are retained.
func retentionSeconds(c *v1alpha2.EtcdCluster) int64 {
	return ptr.Deref(c.Spec.Storage.ReplacedVolumeTTLSeconds, 24*60*60)
}
