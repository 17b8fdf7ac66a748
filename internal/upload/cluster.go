package upload

import (
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

const gibibyte = int64(1) << 30

// MakeRoom sets the size of the volumes and the quota for a database of this size. The quota lets the database double. Each
// volume is three times as large as the database, rounded up to whole GiB, so that the log fits too.
func MakeRoom(spec *v1alpha2.EtcdClusterSpec, databaseBytes int64) {
	need := 2 * databaseBytes
	spec.Storage.Size = *apiresource.NewQuantity(max((need*3/2+gibibyte-1)/gibibyte, 1)*gibibyte, apiresource.BinarySI)
	if need > resource.Quota(nil, spec.Storage.Size) {
		spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(need)}
	}
}

// oldestRestored is the minor version for snapshots that are older than all supported versions: the oldest one that can read them all.
var oldestRestored = plan.Version{Major: 3, Minor: 6}

// VersionFor returns the version of etcd for a new cluster that gets the data of clusterVersion, such as 3.5. That is the newest patch of
// the same minor version if the operator supports it, of oldestRestored for older data, and otherwise the newest known version.
func VersionFor(clusterVersion string) string {
	taken, _ := plan.ParseVersion(clusterVersion)
	for _, minor := range plan.Minors {
		if minor.Of.MinorString() == taken.MinorString() || taken.LessMinor(plan.Minors[0].Of) && minor.Of == oldestRestored {
			return minor.Newest().String()
		}
	}
	return plan.NewestVersion()
}
