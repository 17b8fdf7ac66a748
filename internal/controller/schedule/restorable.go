package schedule

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file checks whether a schedule's snapshots can still be restored with the current credentials, encryption keys and etcd version.

// knownKeys caches the names of the encryption keys in one version of a Secret.
type knownKeys struct {
	version string
	names   []string
}

// readCapabilities sets what a restore from the destination would have now: the keys in its Secret, and the cluster's version of etcd.
func (r *Reconciler) readCapabilities(ctx context.Context, s *scheduleState) {
	s.reader.Keys, s.reader.KnowsKeys = r.readKeys(ctx, s.schedule)
	s.reader.RefusesPlain = s.schedule.Spec.Destination.RequireEncryption
	if s.cluster != nil {
		s.reader.Version = intent.WantedVersion(intent.WithoutFailedSettings(s.cluster))
	}
}

// readKeys reads the Secret only if it has changed. A missing or invalid Secret has no keys. After any other error, isKnown is false.
func (r *Reconciler) readKeys(ctx context.Context, schedule *v1alpha2.EtcdSnapshotSchedule) (names []string, isKnown bool) {
	key, at := client.ObjectKeyFromObject(schedule), schedule.Spec.Destination
	if at.EncryptionSecretRef == nil {
		return nil, true
	}
	version := r.secretVersion(ctx, key.Namespace, at.EncryptionSecretRef.Name)
	stored, _ := r.keys.Load(key)
	if known, _ := stored.(knownKeys); known.version == version {
		return known.names, true
	}
	keys, err := prerequisite.Keys(ctx, r.APIReader, key.Namespace, at)
	if err != nil && !apierrors.IsNotFound(err) && !errors.Is(err, encryption.ErrBadKey) {
		return nil, false
	}
	r.keys.Store(key, knownKeys{version, keys.Names()})
	return keys.Names(), true
}

// secretVersion returns a cache key that changes with the Secret. It reads only the metadata cache.
func (r *Reconciler) secretVersion(ctx context.Context, namespace, name string) string {
	secret := &metav1.PartialObjectMetadata{APIVersion: "v1", Kind: "Secret"}
	err := r.Names.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, secret)
	return fmt.Sprintln(name, secret.ResourceVersion, err)
}

// checkRestorable records in planned whether the snapshot can be restored now.
func (s *scheduleState) checkRestorable(snapshot *v1alpha2.EtcdSnapshot, planned *backup.ScheduledSnapshot) {
	own := snapshot.Spec.Destination
	planned.OldAccess = !equality.Semantic.DeepEqual(own, s.desiredDestination(snapshot))
	artifact := snapshot.Status.Artifact
	if artifact == nil {
		return
	}
	lacksKey := !s.reader.CanDecrypt(artifact.EncryptedFor)
	sharesSecret := equality.Semantic.DeepEqual(own.EncryptionSecretRef, s.schedule.Spec.Destination.EncryptionSecretRef)
	if lacksKey && sharesSecret {
		planned.LostKey = artifact.EncryptedFor
	}
	// A restore from the archive has only the schedule's Secret.
	cannotDecrypt := lacksKey && (sharesSecret || planned.Base)
	planned.Unreadable = cannotDecrypt || !s.reader.SupportsVersion(artifact.EtcdVersion)
}

// desiredDestination returns the snapshot's desired destination: its own location, with the schedule's current credentials.
func (s *scheduleState) desiredDestination(snapshot *v1alpha2.EtcdSnapshot) v1alpha2.SnapshotLocation {
	own, present := snapshot.Spec.Destination, s.schedule.Spec.Destination
	if !task.InBucket(own) || !task.SameLocation(own, present) {
		return own
	}
	at := task.WithAccessOf(own, present)
	if at.EncryptionSecretRef != nil && s.usesScheduleKeys(snapshot) {
		at.EncryptionSecretRef = present.EncryptionSecretRef.DeepCopy()
	}
	return at
}

// usesScheduleKeys reports whether a snapshot should switch to the schedule's encryption Secret: that Secret has its key, or the snapshot
// is unfinished and blocked by a missing object.
func (s *scheduleState) usesScheduleKeys(snapshot *v1alpha2.EtcdSnapshot) bool {
	if artifact := snapshot.Status.Artifact; artifact != nil {
		return slices.Contains(s.reader.Keys, artifact.EncryptedFor)
	}
	return len(s.reader.Keys) > 0 && isStoreMissing(snapshot.Status.Conditions)
}

// storedName returns the name of a snapshot's object in its prefix.
func storedName(snapshot *v1alpha2.EtcdSnapshot) string {
	return path.Base(task.KeyOf(task.LocationOf(snapshot)))
}
