package operator

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Settings are what an administrator chooses for the controllers.
type Settings struct {
	// OperatorImage is the operator's image. Member Pods copy the etcd launcher from it.
	OperatorImage string
	// EtcdImageRepository is the etcd image without its tag. The tag comes from a cluster's version, for example v3.6.16.
	EtcdImageRepository string
	// EtcdImages take precedence over EtcdImageRepository for the versions that they list.
	EtcdImages etcdversion.Images
	// ClusterDomain is the DNS domain of the Kubernetes cluster.
	ClusterDomain string
	// Proxy holds the proxy variables of the operator's own environment. The Pods that save and fetch snapshots get them too.
	Proxy []corev1.EnvVar
	// AllowCustomization lets clusters have custom images, flags and variables.
	AllowCustomization bool
	// PlatformChoosesIDs leaves the user and group IDs of Pods to the platform.
	PlatformChoosesIDs bool
	// ShutdownDelay is how long etcd keeps serving after its Pod has left the client Service.
	ShutdownDelay time.Duration
	// WatchNamespaces are the namespaces that the operator manages; empty means all.
	WatchNamespaces []string
	// Workers is how many clusters, and how many members, are reconciled at the same time.
	Workers int
	// ConsistencyInterval is the time between regular comparisons of the members' data; 0 disables them.
	ConsistencyInterval time.Duration
	// ProtectDefinitions prevents the deletion of the CustomResourceDefinitions while there are clusters.
	ProtectDefinitions bool
	// OperatorPods selects the operator's Pods in the NetworkPolicies of clusters; nil forbids such policies.
	OperatorPods *v1alpha2.NetworkPeer
	// AllowNetworkPolicies lets clusters have the policies of spec.networkPolicy, and not only the default one.
	AllowNetworkPolicies bool
	// ShardName names this installation.
	ShardName string
	// Limits apply across all clusters of this installation.
	Limits Limits
}

// Limits keep many clusters from doing the same work at once. A count of 0 means no limit.
type Limits struct {
	// StartRate is how many healthy clusters per second get their first reconcile after startup.
	StartRate int
	// Replacements is how many clusters replace a member at once, and Snapshots how many snapshots are saved or verified.
	Replacements, Snapshots int
	// Rollouts is how many clusters run a rollout at once.
	Rollouts int
	// MaxTurn is how long one replacement, rollout or snapshot may occupy a concurrency slot.
	MaxTurn time.Duration
}

// Defaults returns the settings of an operator without flags. OperatorImage has no default.
func Defaults() Settings {
	return Settings{
		EtcdImageRepository: "quay.io/coreos/etcd", // where the etcd project publishes its images
		ClusterDomain:       "cluster.local",
		Workers:             16, // a worker mostly waits for responses
		ConsistencyInterval: time.Hour,
		ShutdownDelay:       resource.DefaultShutdownDelay,
		ShardName:           v1alpha2.DefaultShard,
		Limits:              Limits{StartRate: 50, Replacements: 20, Snapshots: 20, Rollouts: 20, MaxTurn: 10 * time.Minute},
	}
}

// CanWatchNodes reports whether the operator can watch Nodes. If it is installed for some namespaces only, it may
// lack the permission, and then a cache of Nodes would never become ready.
func (s Settings) CanWatchNodes() bool { return len(s.WatchNamespaces) == 0 }
