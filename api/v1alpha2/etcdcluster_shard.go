package v1alpha2

// Installations of the operator that share the clusters are called shards.
const (
	// DefaultShard is the installation without --shard.
	DefaultShard = "default"
	// OperatorLease is the Lease of the default shard. That of another shard has the shard's name and a dot in front.
	OperatorLease = "etcd-operator.cozystack.io"
)

// ShardStatus says which installation of the operator may act on a cluster.
type ShardStatus struct {
	// Owner is that shard. It is empty while none selects the cluster.
	// +optional
	Owner string `json:"owner,omitempty"`

	// Claimant is about to take over from an owner that has stopped.
	// +optional
	Claimant string `json:"claimant,omitempty"`
}
