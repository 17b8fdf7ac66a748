package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// These values of --from stand for volumes instead of a snapshot.
const (
	previousData = "previous" // the data that the last recovery has replaced
	presentData  = "present"  // the data of the present members
)

// restoreInPlace replaces the data of an existing cluster. Without --apply, it only says what would happen.
func (r *restoreRequest) restoreInPlace(ctx context.Context) error {
	if r.likeCluster+r.version != "" {
		return errors.New("--like and --version are for new clusters: with --in-place, the cluster keeps its spec")
	}
	recovery := &recoverRequest{cli: r.cli, kube: r.kube, key: client.ObjectKeyFromObject(r.cluster), timeout: time.Hour}
	existing, err := recovery.get(ctx)
	if err != nil {
		return err
	}
	number := max(r.Clock.Now().Unix(), resource.LastRecoveryNumber(existing)+1)
	recovery.ask.Token = resource.RecoveryToken(resource.RestoreToken, existing.UID, number)
	var before time.Time
	switch r.from {
	case previousData:
		recovery.ask.Volumes, before, err = r.previousVolumes(ctx, existing)
	case presentData:
		recovery.ask.Volumes, err = r.presentVolumes(ctx, existing)
	default:
		err = r.nameSnapshot(ctx, &recovery.ask)
	}
	if err != nil {
		return err
	}
	if !r.apply {
		return r.say(r.Out, "Nothing was changed. With --apply, %s. All members then stop, and new members serve the restored data.\n"+
			"%sTo get the present data back afterwards: kubectl etcd restore %s --in-place --from %s\n",
			r.describeChange(existing, recovery.ask.Volumes, before), r.notesText("Note: "), existing.Name, previousData)
	}
	if r.from != presentData {
		if err := r.savePresentData(ctx, existing); err != nil {
			return err
		}
	}
	if err := recovery.request(ctx, existing); err != nil {
		return err
	}
	return recovery.follow(ctx, recovery.ask.Token)
}

// describeChange says what a restore in place does with the data. before is the time of the previous data.
func (r *restoreRequest) describeChange(c *v1alpha2.EtcdCluster, volumes []string, before time.Time) string {
	switch r.from {
	case presentData:
		return c.Name + " keeps its data, and root gets the password that the operator knows"
	case previousData:
		return fmt.Sprintf("all data of %s is replaced by the data from before %s, on %s",
			c.Name, formatTime(before), strings.Join(volumes, ", "))
	}
	return fmt.Sprintf("all data of %s is replaced by %s", c.Name, r.from)
}

func (r *restoreRequest) nameSnapshot(ctx context.Context, into *v1alpha2.RecoverySpec) error {
	if isFile(r.from) {
		return errors.New("a file cannot be restored in place: restore it into a new cluster, or copy it to an S3 store or a " +
			"PersistentVolumeClaim, and name that location in --from")
	}
	from, err := r.restoreSource(ctx)
	if err != nil {
		return err
	}
	into.SnapshotRef, into.Source = from.SnapshotRef, from.Source
	return nil
}

// previousVolumes returns the volumes that the last recovery has set aside. If that recovery failed, it has set none aside. The result
// is then the volumes of all earlier recoveries, and the operator uses the one with the newest data. before is the start of the last
// recovery or, if that failed, the time when the last volume was set aside.
func (r *restoreRequest) previousVolumes(ctx context.Context, c *v1alpha2.EtcdCluster) (names []string, before time.Time, err error) {
	var claims corev1.PersistentVolumeClaimList
	err = r.kube.List(ctx, &claims, client.InNamespace(c.Namespace), client.MatchingLabels{
		v1alpha2.LabelClusterUID: string(c.UID), v1alpha2.LabelSetAside: v1alpha2.SetAsideRecovered,
	})
	if err != nil {
		return nil, before, fmt.Errorf("list PersistentVolumeClaims: %w", err)
	}
	for _, claim := range claims.Items {
		at, err := time.Parse(time.RFC3339, claim.Annotations[v1alpha2.AnnotationSetAsideAt])
		last := c.Status.Recovery
		if err == nil && last != nil && (last.Phase == v1alpha2.RecoveryFailed || !at.Before(last.StartedAt.Truncate(time.Second))) {
			names = append(names, claim.Name)
			if at.After(before) {
				before = at
			}
		}
	}
	if len(names) == 0 {
		return nil, before, fmt.Errorf("%s has no previous data: it was never recovered or restored in place, or the old volumes were "+
			"deleted after storage.replacedVolumeTTLSeconds", c.Name)
	}
	slices.Sort(names)
	if last := c.Status.Recovery; last.Phase != v1alpha2.RecoveryFailed {
		before = last.StartedAt.Time
	}
	return names, before, nil
}

// presentVolumes returns the volumes of the present members.
func (r *restoreRequest) presentVolumes(ctx context.Context, c *v1alpha2.EtcdCluster) (names []string, err error) {
	var members v1alpha2.EtcdMemberList
	if err := r.kube.List(ctx, &members, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
		return nil, fmt.Errorf("list EtcdMembers: %w", err)
	}
	for i := range members.Items {
		if m := &members.Items[i]; m.Status.IsVoter {
			names = append(names, resource.ClaimNameOf(m))
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("--from present needs the data of a voter, but %s has no voter", c.Name)
	}
	return names, nil
}

// savePresentData takes a snapshot before the data is replaced, because the old volumes keep that data only for a while. If the cluster
// does not serve, or if no location for snapshots is known, it only prints that no snapshot is taken.
func (r *restoreRequest) savePresentData(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	save := &createRequest{cli: r.cli, kube: r.kube, cluster: client.ObjectKeyFromObject(c), timeout: time.Hour}
	save.given = func(string) bool { return false }
	serves := slices.ContainsFunc(c.Status.Conditions, func(condition metav1.Condition) bool {
		return condition.Type == v1alpha2.ConditionAvailable && condition.Status == metav1.ConditionTrue
	})
	skip := func(why string) error {
		return r.say(r.ErrOut, "No snapshot is taken before the restore, because %s\nThe present data stays on the old volumes for %s.\n",
			why, keptFor(c))
	}
	if !serves {
		return skip(c.Name + " does not serve.")
	}
	spec, err := save.spec(ctx)
	if err != nil { // the error may advise flags of that command, which "restore" does not have
		return skip(fmt.Sprintf("\"kubectl etcd snapshot create %s\" would fail: %v", c.Name, err))
	}
	o := &v1alpha2.EtcdSnapshot{Spec: spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: c.Namespace, Name: c.Name + "-before-restore-" + r.Clock.Now().UTC().Format("20060102-150405"),
	}}
	if err := r.kube.Create(ctx, o); err != nil {
		return fmt.Errorf("save the present data: %w", err)
	}
	if _, err := save.awaitEnd(ctx, o); err != nil {
		return fmt.Errorf("the snapshot of the present data did not complete, so the restore was not started: %w", err)
	}
	return r.say(r.ErrOut, "The present data is saved as EtcdSnapshot %s.\n", o.Name)
}

// keptFor returns how long volumes that were set aside stay.
func keptFor(c *v1alpha2.EtcdCluster) string {
	seconds := int64(24 * 60 * 60)
	if ttl := c.Spec.Storage.ReplacedVolumeTTLSeconds; ttl != nil {
		seconds = *ttl
	}
	return duration(seconds)
}
