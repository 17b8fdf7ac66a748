package intent

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Until a cluster bootstraps, users can override spec.bootstrap with the annotation start-with. Its values are:
//
//	nothing-UID   start empty
//	snapshot-UID  confirm spec.bootstrap
//	JSON          restore from another source; it has the fields of status.firstData

// HasBootstrapStarted reports whether the cluster's initial data can no longer be changed.
func HasBootstrapStarted(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Recovery
	isRecovered := r != nil && r.Phase != v1alpha2.RecoveryFailed && !AwaitsInitialRestore(c)
	return len(c.Status.InitialMembers) > 0 || c.Status.ClusterID != "" || isRecovered
}

// InitialDataOf returns the user's override of spec.bootstrap, or nil. Once the bootstrap has started, only the status counts, because a
// tool that replaces the object removes the annotation.
func InitialDataOf(c *v1alpha2.EtcdCluster) *v1alpha2.FirstData {
	if HasBootstrapStarted(c) {
		return c.Status.FirstData
	}
	if chosen, err := ParseInitialData(c); err == nil && chosen.UID != "" && chosen.UID == string(c.UID) {
		return &chosen
	}
	return nil
}

// ParseInitialData decodes the annotation start-with. The result is zero if it does not override spec.bootstrap.
func ParseInitialData(c *v1alpha2.EtcdCluster) (chosen v1alpha2.FirstData, err error) {
	text := c.Annotations[v1alpha2.AnnotationStartWith]
	if text == "" || strings.HasPrefix(text, "snapshot-") || c.Spec.Standby || c.Spec.Join != nil {
		return chosen, nil
	}
	if uid, isEmpty := strings.CutPrefix(text, "nothing-"); isEmpty {
		return v1alpha2.FirstData{UID: uid}, nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&chosen) != nil || decoder.More() {
		return chosen, errors.New("the value is neither nothing-UID, snapshot-UID, nor JSON with the fields of status.firstData")
	}
	return chosen, validateInitialData(chosen)
}

// validateInitialData checks what callers rely on. The API server checks the rest when the choice is recorded, before any member exists.
func validateInitialData(chosen v1alpha2.FirstData) error {
	from := chosen.Restore
	if from == nil || !isExactlyOne(from.Source != nil, from.SnapshotRef != nil, from.Upload != nil, from.Volumes != nil) {
		return errors.New("restore needs exactly one of source, snapshotRef, upload and volumes")
	}
	if from.Volumes != nil && len(*from.Volumes) == 0 {
		return errors.New("restore.volumes is empty")
	}
	if at := from.Source; at != nil && task.CountStores(*at) != 1 {
		return errors.New("restore.source needs exactly one of " + task.StoreNames())
	}
	if parsed, _ := etcdversion.Parse(chosen.Version); chosen.Version != "" && parsed.String() != chosen.Version {
		return fmt.Errorf("version is not a version of etcd, such as %s", etcdversion.Newest())
	}
	return nil
}

func isExactlyOne(conditions ...bool) bool {
	count := 0
	for _, holds := range conditions {
		if holds {
			count++
		}
	}
	return count == 1
}

// InitialDataRequest returns the value of the annotation start-with that starts c from a snapshot. version may be empty.
func InitialDataRequest(c *v1alpha2.EtcdCluster, from *v1alpha2.RestoreSpec, version string) string {
	return identity.EncodeJSON(v1alpha2.FirstData{UID: string(c.UID), Restore: from, Version: version})
}

// chosenVersion returns the version that a user has chosen, until status.wantedVersion has recorded it.
func chosenVersion(c *v1alpha2.EtcdCluster) string {
	if chosen := InitialDataOf(c); chosen != nil && !HasBootstrapStarted(c) {
		return chosen.Version
	}
	return ""
}

// IsFirstBootstrap reports whether a new cluster is bootstrapping: its initial members are recorded, or it restores from volumes, but it
// has no cluster ID yet.
func IsFirstBootstrap(c *v1alpha2.EtcdCluster) bool {
	hasBegun := IsInitialRestore(c) || (len(c.Status.InitialMembers) > 0 && !IsRebootstrapping(c))
	return c.Status.ClusterID == "" && hasBegun
}

// RestoreOf returns the data source that a cluster bootstraps from, or nil. The annotation start-with overrides spec.bootstrap.
func RestoreOf(c *v1alpha2.EtcdCluster) *v1alpha2.RestoreSpec {
	if chosen := InitialDataOf(c); chosen != nil {
		return chosen.Restore
	}
	return BootstrapOf(c)
}

// ChosenVolumes returns the PVCs that a cluster bootstraps from, if any.
func ChosenVolumes(c *v1alpha2.EtcdCluster) []string {
	if from := RestoreOf(c); from != nil && from.Volumes != nil {
		return *from.Volumes
	}
	return nil
}

// BootstrapOf returns spec.bootstrap.restore, or nil.
func BootstrapOf(c *v1alpha2.EtcdCluster) *v1alpha2.RestoreSpec {
	if c.Spec.Bootstrap == nil {
		return nil
	}
	return c.Spec.Bootstrap.Restore
}

// IsRestored reports whether the cluster's data comes from a backup. With orEmpty, the cluster may have started empty for lack of
// a backup, so status.restoredFrom decides after the bootstrap.
func IsRestored(c *v1alpha2.EtcdCluster) bool {
	spec := RestoreOf(c)
	return spec != nil && (!spec.OrEmpty || c.Status.ClusterID == "" || c.Status.RestoredFrom != nil)
}

// StartsWithData reports whether a cluster that has not bootstrapped yet starts with existing data, from a snapshot or a recovery. That
// data may contain users and passwords.
func StartsWithData(c *v1alpha2.EtcdCluster) bool { return RestoreOf(c) != nil || IsRebootstrapping(c) }

// NeedsRestore reports whether m gets its data from a snapshot at its first start.
func NeedsRestore(m *v1alpha2.EtcdMember) bool {
	return m.Spec.Bootstrap && m.Spec.Restore != nil && !m.Spec.Restore.Prepared
}
