package task

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// RecordedSpec is the spec of an EtcdCluster as an archive stores it.
type RecordedSpec struct {
	v1alpha2.EtcdClusterSpec
	// Omitted names the settings that were left out because their values may be secret, such as env.GOMEMLIMIT.
	Omitted []string `json:"omitted,omitempty"`
}
