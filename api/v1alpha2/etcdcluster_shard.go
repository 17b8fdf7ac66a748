package v1alpha2

// Installations of the operator that share the clusters are called shards.
const (
	// DefaultShard is the installation without --shard.
	DefaultShard = "default"
	// OperatorLease is the Lease of the default shard. Other shards prefix it with their name and a dot.
	OperatorLease = "etcd-operator.cozystack.io"
)

// ShardStatus says which installation of the operator may act on a cluster.
type ShardStatus struct {
	// Owner is the shard that manages the cluster. It is empty while no shard selects the cluster.
	// +optional
	Owner string `json:"owner,omitempty"`

	// Claimant is the shard that is about to take over from an owner that has stopped.
	// +optional
	Claimant string `json:"claimant,omitempty"`
}
