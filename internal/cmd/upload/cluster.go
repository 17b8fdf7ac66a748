package upload

import (
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
)

const gibibyte = int64(1) << 30

// SizeCluster sizes a new cluster for a database of this size. Each volume is three times as large as the database, rounded up to whole
// GiB, so that the WAL fits too. If the default quota would not let the database double, it sets spec.options to a quota that does.
func SizeCluster(spec *v1alpha2.EtcdClusterSpec, databaseBytes int64) {
	need := 2 * databaseBytes
	spec.Storage.Size = *apiresource.NewQuantity(max((need*3/2+gibibyte-1)/gibibyte, 1)*gibibyte, apiresource.BinarySI)
	if need > intent.Quota(nil, spec.Storage.Size) {
		spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(need)}
	}
}

// oldestRestored is the etcd minor version used to restore snapshots of versions that are no longer supported.
var oldestRestored = etcdversion.Version{Major: 3, Minor: 6}

// VersionFor returns the etcd version for a new cluster that restores data of clusterVersion, such as 3.5:
//
//   - For a supported minor version, its newest patch.
//   - For an older one, the newest patch of oldestRestored.
//   - Otherwise, the newest known version.
func VersionFor(clusterVersion string) string {
	taken, _ := etcdversion.Parse(clusterVersion)
	isTooOld := taken.LessMinor(etcdversion.Minors[0].Of)
	for _, minor := range etcdversion.Minors {
		isFallback := isTooOld && minor.Of == oldestRestored
		if minor.Of.MinorString() == taken.MinorString() || isFallback {
			return minor.Newest().String()
		}
	}
	return etcdversion.Newest()
}
