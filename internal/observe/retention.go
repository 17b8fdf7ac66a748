package observe

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
)

// RetentionOf returns the retention that the options set, and whether they set one. o may be nil.
func RetentionOf(o *v1alpha2.EtcdOptions) (r compaction.Retention, isSet bool) {
	if o == nil {
		return r, false
	}
	return compaction.ParseRetention(string(o.AutoCompactionMode), o.AutoCompactionRetention)
}
