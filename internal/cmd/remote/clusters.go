package remote

import (
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// ListClusters lists the EtcdClusters of a namespace, or of all namespaces if it is empty.
func ListClusters(ctx context.Context, from client.Reader, namespace string, only ...client.ListOption) ([]v1alpha2.EtcdCluster, error) {
	var list v1alpha2.EtcdClusterList
	err := from.List(ctx, &list, append(only, client.InNamespace(namespace))...)
	switch {
	case apierrors.IsNotFound(err) || meta.IsNoMatchError(err):
		return nil, errors.New("the EtcdCluster CRD is not installed: install the operator with " +
			"\"helm install etcd-operator charts/etcd-operator\" or \"kubectl apply -f dist/install.yaml\" from " +
			"https://github.com/cozystack/etcd-operator")
	case err != nil:
		return nil, fmt.Errorf("list EtcdClusters: %w", err)
	}
	return list.Items, nil
}

// GetCluster reads an EtcdCluster. If it does not exist, the error names those that do.
func GetCluster(ctx context.Context, from client.Reader, key types.NamespacedName) (*v1alpha2.EtcdCluster, error) {
	c := &v1alpha2.EtcdCluster{}
	switch err := from.Get(ctx, key, c); {
	case apierrors.IsNotFound(err):
		return nil, ClusterNotFound(ctx, from, key)
	case err != nil:
		return nil, fmt.Errorf("get EtcdCluster: %w", err)
	}
	return c, nil
}

// ClusterNotFound returns the error for a cluster that does not exist. To help with a typo, it names the clusters that do. For a
// deleted cluster, it says how to get the data back.
func ClusterNotFound(ctx context.Context, from client.Reader, key types.NamespacedName) error {
	var member v1alpha2.EtcdMember
	if err := from.Get(ctx, key, &member); err == nil {
		return fmt.Errorf("%s is a member: use the name of its cluster, %s", key.Name, member.Spec.ClusterName)
	}
	if retained, _ := RetainedVolumeNames(ctx, from, &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name}); retained != nil {
		return fmt.Errorf("no EtcdCluster %q in namespace %q, but its PVCs are retained: %s. %s",
			key.Name, key.Namespace, strings.Join(retained, ", "), UndeleteAdvice)
	}
	all, err := ListClusters(ctx, from, key.Namespace)
	switch {
	case apierrors.IsForbidden(err): // the user may not list the other clusters
		return fmt.Errorf("there is no EtcdCluster %q in namespace %q", key.Name, key.Namespace)
	case err != nil:
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("no EtcdCluster %q in namespace %q, which has none: use -n for another namespace; "+
			"\"kubectl get etcdclusters -A\" lists all", key.Name, key.Namespace)
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Name
	}
	return fmt.Errorf("no EtcdCluster %q in namespace %q, which has: %s", key.Name, key.Namespace, strings.Join(names, ", "))
}

// DesiredMembers returns spec.replicas, or its default. 0 means paused.
func DesiredMembers(c *v1alpha2.EtcdCluster) int {
	if c.Spec.Replicas == nil {
		return 3
	}
	return int(*c.Spec.Replicas)
}
