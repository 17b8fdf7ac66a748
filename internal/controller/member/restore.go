package member

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// isRestoring reports whether the member gets its initial data from a snapshot. Once the cluster has bootstrapped, no member restores any
// more.
func (s *memberState) isRestoring() bool {
	return s.cluster != nil && s.cluster.Status.ClusterID == "" && intent.NeedsRestore(s.member)
}

// mayServe reports whether the cluster exists and is not a standby that still waits for its promotion.
func (s *memberState) mayServe() bool { return s.cluster != nil && !intent.IsStandby(s.cluster) }

func (s *memberState) replacesRoot() bool {
	return s.cluster != nil && intent.OverwriteOf(s.cluster) != ""
}

// readFetchInputs records in s.missingSource which objects and keys for fetching the snapshot are missing. It reads from the API server,
// because the cache does not contain objects of users.
func (s *memberState) readFetchInputs(ctx context.Context, live client.Reader) error {
	if !s.isRestoring() {
		return nil
	}
	for _, o := range resource.RestoreDependencies(s.member) {
		err := live.Get(ctx, client.ObjectKeyFromObject(o), o)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("get %s %s: %w", kindOf(o), o.GetName(), err)
		}
		if err != nil {
			s.missingSource = append(s.missingSource, kindOf(o)+" "+o.GetName())
		} else if secret, is := o.(*corev1.Secret); is {
			s.checkCredentials(secret)
		}
	}
	return nil
}

// checkCredentials records the version of a Secret, and the keys that it lacks.
func (s *memberState) checkCredentials(secret *corev1.Secret) {
	s.credentialVersions = append(s.credentialVersions, secret.Name+"="+secret.ResourceVersion)
	for _, key := range resource.MissingStoreKeys(s.member, secret) {
		s.missingSource = append(s.missingSource, fmt.Sprintf("key %s of Secret %s", key, secret.Name))
	}
}

// shouldRefetch reports whether the fetch failed and the credentials have changed since. A new Pod then retries at
// once, while the kubelet would wait for minutes.
func (s *memberState) shouldRefetch() bool {
	return s.isRestoring() && s.ownsPod() && memberpod.Restores(s.pod) && memberpod.AwaitsSnapshot(s.pod) && len(s.missingSource) == 0 &&
		podFailure(s.pod) != nil && memberpod.StoreSecretVersions(s.pod) != strings.Join(s.credentialVersions, ",")
}

// neverRan reports whether the Pod that used the grant (the permission to start once on an empty volume) still exists, and ended
// before etcd started in it.
func (s *memberState) neverRan() bool {
	return s.ownsPod() && string(s.pod.UID) == s.member.Status.Grant.PodUID && memberpod.NeverRan(s.pod)
}

func isFetchContainer(c corev1.ContainerStatus) bool { return c.Name == memberpod.FetchContainer }

// fetchFailure returns why fetching the snapshot failed, nil if it has not failed so far. The failure stays while the
// fetch is retried.
func fetchFailure(c corev1.ContainerStatus) *finding {
	if w := c.State.Waiting; w != nil && strings.HasPrefix(w.Reason, "Create") { // such as CreateContainerConfigError
		return restoreFailure(v1alpha2.FailureRestore, "the snapshot cannot be fetched: "+w.Message)
	}
	end := lastTermination(c)
	if end == nil || end.ExitCode == 0 {
		return nil
	}
	if reason, _ := launcherFailure(end); reason != "" { // the launcher rejected the volume before the fetch started
		return exitFailure(c)
	}
	report := task.ParseReport(end.Message)
	reason := v1alpha2.FailureRestore
	if report.Reason == task.SnapshotTooNew {
		reason = v1alpha2.FailureSnapshotTooNew
	}
	message := fmt.Sprintf("fetching the snapshot failed: %s: %s%s", report.Reason, report.Message, fetchHints[report.Reason])
	f := restoreFailure(reason, message)
	f.accessDenied = report.Reason == task.StoreAccessDenied
	f.isStoreFailure = slices.Contains(storeFailures, report.Reason)
	return f
}

// storeFailures are worth an early retry. Defects of the snapshot itself are not: each attempt would download all of it again.
var storeFailures = []task.Reason{
	task.StoreUnreachable, task.StoreAccessDenied, task.StoreMissing, task.StoreFailed, task.SnapshotMissing, task.SnapshotCold,
}

// accessHint returns what to do if the store denies access to the snapshot.
func (s *memberState) accessHint() string {
	restore := s.member.Spec.Restore
	if restore == nil || task.CountStores(restore.Source) == 0 {
		return ""
	}
	return "; " + task.HintsOf(restore.Source).RestoreDenied
}

func restoreFailure(reason, message string) *finding {
	return &finding{Reason: reason, Message: message}
}

// fetchHints say what users can do about each reason of a failed fetch. They are appended to the message of the failure.
var fetchHints = map[task.Reason]string{
	task.StoreUnreachable: "; the fetch is retried",
	task.StoreMissing:     "; create the bucket, or create the cluster again with the right bucket",
	task.SnapshotMissing:  "; put the snapshot at that location, or create the cluster again with the right location",
	task.SnapshotDamaged:  "; no data was written: create the cluster again from another snapshot",
	task.KeyMissing:       "; add the key to keys.txt in the Secret of encryptionSecretRef, or create the cluster again if it names none",
	task.ChecksumMissing:  "; add the checksum as docs/operations/backup.md describes, and the fetch is retried",
	task.SnapshotTooNew:   "; set spec.version to the minor version of the snapshot or a newer one",
	task.ScratchFull:      "; raise storage.size if the path begins with " + storage.DataRoot + ", or else free space on the node",
	task.PointUnavailable: "; no data was written; for another restore target, create the cluster again",
}
