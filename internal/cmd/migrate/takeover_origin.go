package migrate

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// sourceOperator describes one of the two operators that clusters can be migrated from. Both run their clusters as StatefulSets.
type sourceOperator struct {
	kind             schema.GroupVersionKind
	lease            string // name of the Lease that the operator's leader holds
	configMapSuffix  string // suffix of the name of the ConfigMap with etcd's environment variables
	hasClientService bool
}

var sourceOperators = []sourceOperator{
	{
		kind:  schema.GroupVersionKind{Group: "etcd.aenix.io", Version: "v1alpha1", Kind: "EtcdCluster"},
		lease: "1b04a718.etcd.aenix.io", configMapSuffix: "-cluster-state", hasClientService: true,
	},
	{
		kind:  schema.GroupVersionKind{Group: "operator.etcd.io", Version: "v1alpha1", Kind: "EtcdCluster"},
		lease: "cc4a0f4b.etcd.io", configMapSuffix: "-state",
	},
}

// operator returns the description of the operator that created the cluster.
func (s *Source) operator() sourceOperator {
	i := slices.IndexFunc(sourceOperators, func(o sourceOperator) bool { return o.kind.Group == s.Cluster.GroupVersionKind().Group })
	return sourceOperators[max(i, 0)]
}

// variable returns an environment variable of etcd from the cluster's ConfigMap, or an empty string.
func (s *Source) variable(name string) string {
	if s.ConfigMap == nil {
		return ""
	}
	return s.ConfigMap.Data[name]
}

// clusterToken returns the token that the members were started with. Without one, etcd uses its own default.
func (s *Source) clusterToken() string {
	return cmp.Or(s.variable("ETCD_INITIAL_CLUSTER_TOKEN"), "etcd-cluster")
}

// dataLocation is where a member keeps its data.
type dataLocation struct {
	pvc       string
	directory string // relative to the root of the volume
}

// dataOf returns where the member of a Pod keeps its data. found is true only if the data is on a PersistentVolumeClaim, either at its
// root or in a directory directly below the root.
func (s *Source) dataOf(pod *corev1.Pod) (at dataLocation, found bool) {
	etcd := cmp.Or(memberpod.MountedDataDir(pod), s.variable("ETCD_DATA_DIR"))
	for _, mount := range pod.Spec.Containers[0].VolumeMounts {
		i := slices.IndexFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name && v.PersistentVolumeClaim != nil })
		below, err := filepath.Rel(mount.MountPath, etcd)
		if i < 0 || err != nil || !filepath.IsLocal(below) {
			continue
		}
		at.pvc = pod.Spec.Volumes[i].PersistentVolumeClaim.ClaimName
		at.directory = path.Join(strings.ReplaceAll(mount.SubPath+mount.SubPathExpr, "$(POD_NAME)", pod.Name), below)
		return at, path.Base(at.directory) == at.directory && !strings.Contains(at.directory, "$")
	}
	return at, false
}
