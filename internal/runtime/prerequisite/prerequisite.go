// Package prerequisite checks what snapshots and Pods need. MissingFor finds missing Secrets and PVCs before a Job uses them.
// RestoresFrom finds the clusters that still read a snapshot, which must not be deleted until then. ExplainUnscheduled says why a Pod has
// no node.
package prerequisite

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// +kubebuilder:rbac:groups="",resources=secrets;persistentvolumeclaims,verbs=get

// MissingFor checks the Secrets or the PVC that a store needs. The result has an empty Reason if nothing is missing. It needs the API
// reader, because the cache lacks the users' objects. An unreadable object counts as missing: an error would abort the reconcile
// before it checks its deadlines.
func MissingFor(ctx context.Context, apiReader client.Reader, namespace string, at v1alpha2.SnapshotLocation) backup.Obstacle {
	obstacle, err := findMissing(ctx, apiReader, namespace, at)
	if err != nil {
		return backup.Obstacle{Reason: v1alpha2.ReasonStoreUnreadable, Message: "cannot read the Secret or PVC for the store: " + err.Error()}
	}
	return obstacle
}

func findMissing(ctx context.Context, apiReader client.Reader, namespace string, at v1alpha2.SnapshotLocation) (backup.Obstacle, error) {
	secret := &corev1.Secret{}
	for _, need := range task.NeedsOf(at) {
		problem := "does not exist"
		if secret.Name != need.Secret {
			secret = &corev1.Secret{}
			if _, err := Exists(ctx, apiReader, secret, namespace, need.Secret); err != nil {
				return backup.Obstacle{}, err
			}
		}
		if secret.Name != "" {
			problem = problemOf(need, secret)
		}
		if problem != "" {
			message := fmt.Sprintf("Secret %s with %s %s", need.Secret, need.Content, problem)
			return backup.Obstacle{Reason: v1alpha2.ReasonSecretMissing, Message: message}, nil
		}
	}
	if at.PVC != nil {
		return missingPVC(ctx, apiReader, namespace, at.PVC.ClaimName)
	}
	return backup.Obstacle{}, nil
}

// problemOf returns why a Secret does not meet a need, or "".
func problemOf(need task.Need, secret *corev1.Secret) string {
	if key := need.MissingKey(secret.Data); key != "" {
		return "has no value for the key " + key
	}
	if slices.Contains(need.AnyOf, task.KeysFile) {
		if _, err := encryption.ParseKeys(secret.Data[task.KeysFile]); err != nil {
			return "has an " + err.Error()
		}
	}
	return ""
}

// PublicKey returns the key for new data at a location. It is empty only without encryption.
func PublicKey(ctx context.Context, from client.Reader, namespace string, at v1alpha2.SnapshotLocation) (encryption.PublicKey, error) {
	keys, err := Keys(ctx, from, namespace, at)
	return keys.Current(), err
}

// Keys returns the private keys of a location. It has none without encryption.
func Keys(ctx context.Context, from client.Reader, namespace string, at v1alpha2.SnapshotLocation) (keys encryption.Keys, err error) {
	if at.EncryptionSecretRef == nil {
		return keys, nil
	}
	secret := &corev1.Secret{}
	if err := from.Get(ctx, types.NamespacedName{Namespace: namespace, Name: at.EncryptionSecretRef.Name}, secret); err != nil {
		return keys, fmt.Errorf("get the encryption keys: %w", err)
	}
	if keys, err = encryption.ParseKeys(secret.Data[task.KeysFile]); err != nil {
		return keys, fmt.Errorf("read %s of Secret %s: %w", task.KeysFile, secret.Name, err)
	}
	return keys, nil
}

func missingPVC(ctx context.Context, apiReader client.Reader, namespace, name string) (backup.Obstacle, error) {
	pvc := &corev1.PersistentVolumeClaim{}
	exists, err := Exists(ctx, apiReader, pvc, namespace, name)
	var missing string
	switch {
	case err != nil:
		return backup.Obstacle{}, err
	case !exists:
		missing = "does not exist"
	case pvc.Status.Phase == corev1.ClaimLost:
		missing = "has lost its volume"
	case !pvc.DeletionTimestamp.IsZero():
		missing = "is being deleted, and stays Terminating until all Pods that mounted it are deleted, including completed ones"
	default:
		return backup.Obstacle{}, nil
	}
	return backup.Obstacle{Reason: v1alpha2.ReasonClaimMissing, Message: "PersistentVolumeClaim " + name + " " + missing}, nil
}

// Exists reads an object and reports whether it exists.
func Exists(ctx context.Context, from client.Reader, o client.Object, namespace, name string) (bool, error) {
	err := from.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o)
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("get %s: %w", name, err)
	}
	return err == nil, nil
}

// RestoresFrom reports whether the cluster c is being restored from the snapshot s, so that its data is still needed. The spec of c refers
// to a snapshot by its name or by the location of its data.
func RestoresFrom(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) bool {
	spec := restoreOf(c)
	switch {
	case spec == nil || !c.DeletionTimestamp.IsZero():
		return false
	case readsArchiveOf(c, spec, s):
		return true
	case spec.SnapshotRef != nil:
		return c.Namespace == s.Namespace && spec.SnapshotRef.Name == s.Name
	case spec.Source == nil || s.Status.Artifact == nil:
		return false
	case spec.Source.PVC != nil && c.Namespace != s.Namespace:
		return false // in another namespace the same name means another PVC
	}
	// The endpoint is ignored: an object store may have two host names, and a false match only keeps a snapshot for longer.
	return task.URI(task.Source(*spec.Source)) == s.Status.Artifact.URI
}

// restoreOf returns the snapshot that a cluster is being restored from, at its creation or in a recovery. It returns nil if no restore or
// recovery needs one.
func restoreOf(c *v1alpha2.EtcdCluster) *v1alpha2.RestoreSpec {
	restored := []v1alpha2.RecoveryPhase{v1alpha2.RecoveryGrowing, v1alpha2.RecoveryComplete, v1alpha2.RecoveryFailed}
	if r := c.Status.Recovery; r != nil && !slices.Contains(restored, r.Phase) {
		spec := &v1alpha2.RestoreSpec{SnapshotRef: r.Request.SnapshotRef, Source: r.Request.Source}
		if r.Restore != nil && r.Restore.Snapshot != "" { // the operator has chosen the last snapshot, because no volume is usable
			spec.SnapshotRef = &corev1.LocalObjectReference{Name: r.Restore.Snapshot}
		}
		if r.Restore == nil && r.Data != nil && r.Data.Kind == v1alpha2.DataInSnapshot && spec.Source == nil { // planned, not yet started
			spec.SnapshotRef = &corev1.LocalObjectReference{Name: r.Data.Name}
		}
		return spec
	}
	if c.Status.ClusterID != "" {
		return nil
	}
	return intent.RestoreOf(c)
}

// RestoreCandidates looks up the clusters for which RestoresFrom can be true.
func RestoreCandidates() kube.Lookup {
	return kube.Where("mayRestore", func(c *v1alpha2.EtcdCluster) bool { return intent.RestoreOf(c) != nil || c.Status.Recovery != nil })
}
