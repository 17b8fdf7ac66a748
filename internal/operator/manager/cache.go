package manager

import (
	"errors"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/certificate"
)

// labelSelector selects the objects that have this label, with any value.
func labelSelector(label string) (labels.Selector, error) {
	has, err := labels.NewRequirement(label, selection.Exists, nil)
	if err != nil {
		return nil, fmt.Errorf("build the cache's selector for the label %s: %w", label, err)
	}
	return labels.NewSelector().Add(*has), nil
}

// cacheOptions saves memory: Pods, Secrets and other built-in kinds are cached only if they have the cluster label or the snapshot
// label. All Nodes are cached, but with few fields. Managed fields are dropped. An empty list of namespaces means all.
func cacheOptions(namespaces []string) (cache.Options, error) {
	ofClusters, err := labelSelector(v1alpha2.LabelCluster)
	ofSnapshots, errJobs := labelSelector(v1alpha2.LabelSnapshot)
	share := new(sharer).transform
	shareSmall := func(in any) (any, error) { return share(dropLargeData(in)) }
	o := cache.Options{
		DefaultTransform: share,
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Pod{}:                   {Label: ofClusters},
			&corev1.PersistentVolumeClaim{}: {Label: ofClusters},
			&corev1.Service{}:               {Label: ofClusters},
			&corev1.Secret{}:                {Label: ofClusters, Transform: shareSmall},
			&corev1.ConfigMap{}:             {Label: ofClusters, Transform: shareSmall},
			&policyv1.PodDisruptionBudget{}: {Label: ofClusters},
			&batchv1.Job{}:                  {Label: ofSnapshots},
			&corev1.Node{}:                  {Transform: trimNode},
		},
	}
	o.DefaultNamespaces = namespaceConfigs(namespaces)
	return o, errors.Join(err, errJobs)
}

// maxCachedData is the size above which the content of a Secret or ConfigMap is not cached. The operator's own objects
// contain only a few certificates.
const maxCachedData = 256 << 10 // bytes

// dropLargeData removes the content of large objects from the cache, so that the operator sees them as empty.
// Otherwise objects to which users add the operator's labels could exhaust its memory.
func dropLargeData(in any) any {
	size := 0
	switch o := in.(type) {
	case *corev1.Secret:
		for _, value := range o.Data {
			size += len(value)
		}
		if size > maxCachedData {
			o.Data = nil
		}
	case *corev1.ConfigMap:
		for _, value := range o.Data {
			size += len(value)
		}
		for _, value := range o.BinaryData {
			size += len(value)
		}
		if size > maxCachedData {
			o.Data = nil
			o.BinaryData = nil
		}
	}
	return in
}

func namespaceConfigs(namespaces []string) map[string]cache.Config {
	if len(namespaces) == 0 {
		return nil
	}
	all := map[string]cache.Config{}
	for _, ns := range namespaces {
		all[ns] = cache.Config{}
	}
	return all
}

// addSecretNameCache adds a cache of the names of all Secrets, so that the operator notices changes of Secrets that a
// spec refers to. The cache does not contain their data: the operator reads that only when it needs it.
func addSecretNameCache(mgr ctrl.Manager, namespaces []string) (cache.Cache, error) {
	names, err := newIndexedCache(mgr.GetConfig(), cache.Options{
		HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), DefaultNamespaces: namespaceConfigs(namespaces),
		DefaultTransform: func(in any) (any, error) {
			o, ok := in.(*metav1.PartialObjectMetadata)
			if !ok {
				return in, nil
			}
			return certificate.TrimMetadata(o), nil
		},
	})
	if err != nil {
		return nil, fmt.Errorf("set up the cache of Secret names: %w", err)
	}
	return names, mgr.Add(everyReplica(names.Start)) // the controllers of a standby replica wait for it too
}

// trimNode keeps only the fields of a Node that show whether it is up, which Pods it accepts, and which volumes it can reach.
func trimNode(in any) (any, error) {
	node, ok := in.(*corev1.Node)
	if !ok {
		return in, nil
	}
	trimmed := &corev1.Node{Name: node.Name, UID: node.UID, ResourceVersion: node.ResourceVersion, Labels: node.Labels}
	trimmed.Spec.Taints = node.Spec.Taints
	trimmed.Spec.Unschedulable = node.Spec.Unschedulable
	trimmed.Status.NodeInfo.OSImage = node.Status.NodeInfo.OSImage // shows whether it may have SELinux
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			trimmed.Status.Conditions = append(trimmed.Status.Conditions, corev1.NodeCondition{Type: c.Type, Status: c.Status})
		}
	}
	return trimmed, nil
}
