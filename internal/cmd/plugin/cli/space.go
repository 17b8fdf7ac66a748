package cli

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Space is what writes add to a database, in bytes.
type Space int64

// Add counts a write. A deletion is one too: it frees no space until a compaction.
func (s *Space) Add(key, value []byte) {
	const rowBytes = 64
	*s += Space(len(key) + len(value) + rowBytes)
}

// QuotaProblem returns a message if the writes would exceed the quota, or "". NOSPACE would block the writes of all clients.
func (s *Space) QuotaProblem(c *v1alpha2.EtcdCluster, status etcd.Status) string {
	needed := int64(*s + *s/2) // pages are never full
	quota := cmp.Or(max(status.DBSizeQuota, 0), intent.Quota(intent.OptionsOf(c), intent.NewVolumeSize(c)))
	free := max(quota-status.DBSizeInUse, 0)
	if needed <= free {
		return ""
	}
	return fmt.Sprintf("the keys need about %s, but only %s of the quota are free: raise spec.options.quotaBackendBytes, or free the space "+
		"of deleted keys with \"kubectl etcd compact %s\"", bytesize.Format(needed), bytesize.Format(free), c.Name)
}
