package intent

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// SyncRequest identifies the pause, recovery or compaction before which archivers must upload all changes. It is empty if none is pending.
func SyncRequest(c *v1alpha2.EtcdCluster) string {
	switch planned := c.Status.Compaction; {
	case ptr.Deref(c.Spec.Replicas, 1) == 0:
		return fmt.Sprintf("pause-%d", c.Generation)
	case IsStoppingMembers(c):
		return c.Status.Recovery.Request.Token
	case planned != nil && !planned.Done:
		return fmt.Sprintf("compact-%d", planned.Revision)
	}
	return ""
}

// IsBaseSnapshot reports whether s is a base snapshot of a continuous backup: a restore replays the archived changes on top of it.
func IsBaseSnapshot(s *v1alpha2.EtcdSnapshot) bool {
	return s.Annotations[v1alpha2.AnnotationArchiveBase] == "true"
}

// ArchivedSpec returns the spec that is stored with a backup of c, or nil if it is too large. It has the current volume size, and omits
// one-time requests such as bootstrap and recovery. Of env and extraArgs it has only the names, because it is never encrypted.
func ArchivedSpec(c *v1alpha2.EtcdCluster) json.RawMessage {
	spec := task.RecordedSpec{EtcdClusterSpec: c.Spec}
	for _, v := range c.Spec.Env {
		spec.Omitted = append(spec.Omitted, "env."+v.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Spec.ExtraArgs)) {
		spec.Omitted = append(spec.Omitted, "extraArgs."+name)
	}
	spec.Env = nil
	spec.ExtraArgs = nil
	spec.Bootstrap = nil
	spec.Recovery = nil
	spec.Join = nil
	spec.Standby = false
	spec.ExposeWithoutAuthentication = ExposesWithoutAuthentication(c)
	spec.Version = WantedVersion(c)
	spec.Storage = StorageForRestore(c)
	if text := identity.EncodeJSON(spec); len(text) <= maxRecordedSpec {
		return json.RawMessage(text)
	}
	return nil
}

// maxRecordedSpec keeps the task of an agent below the 128 KiB that Linux allows for one argument.
const maxRecordedSpec = 64 << 10

// ArchivePeriod returns how long the archiver of a schedule collects changes.
func ArchivePeriod(s *v1alpha2.EtcdSnapshotSchedule) time.Duration {
	if s.Spec.Continuous == nil || s.Spec.Continuous.Period == nil {
		return task.DefaultPeriod
	}
	return s.Spec.Continuous.Period.Duration
}

// VerificationVersion returns the version of etcd that a verification runs. It is the version of the member that the snapshot
// was taken from or, if unknown, the version of the cluster.
func VerificationVersion(s *v1alpha2.EtcdSnapshot, c *v1alpha2.EtcdCluster) string {
	version := ""
	if s.Status.Artifact != nil && IsVersion(s.Status.Artifact.EtcdVersion) {
		version = s.Status.Artifact.EtcdVersion
	}
	if c != nil {
		version = cmp.Or(version, WantedVersion(c))
	}
	return version
}

// WithBackupSettings returns c with the settings for backup Pods. They keep the members' ServiceAccount while the startup check cannot run
// with a new one, so that a wrong name stops no backup.
func WithBackupSettings(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	settings := WithoutFailedSettings(c)
	recorded := c.Status.Template
	if recorded == nil || recorded.ServiceAccountName == settings.Spec.ServiceAccountName || !isStartupCheckPrevented(c) {
		return settings
	}
	settings = settings.DeepCopy()
	settings.Spec.ServiceAccountName = recorded.ServiceAccountName
	return settings
}

// isStartupCheckPrevented does not compare hashes: the check may be for another version than that of the spec.
func isStartupCheckPrevented(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Rollout
	return r != nil && r.Rehearsal != nil && r.Rehearsal.Result == v1alpha2.RehearsalPrevented
}
