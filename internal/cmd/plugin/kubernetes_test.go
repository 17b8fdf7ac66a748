package plugin

import (
	"io"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
)

// The client needs the REST resource of a kind, such as "pods" for Pod, to send a request. So its mapper must know each kind that the
// plugin reads.
func TestEveryObservedKindHasAResource(t *testing.T) {
	kube := idleClient(t)
	for resource, o := range map[string]client.Object{
		"etcdclusters": &v1alpha2.EtcdCluster{}, "etcdmembers": &v1alpha2.EtcdMember{}, "etcdsnapshots": &v1alpha2.EtcdSnapshot{},
		"etcdsnapshotschedules": &v1alpha2.EtcdSnapshotSchedule{}, "pods": &corev1.Pod{}, "services": &corev1.Service{},
		"secrets": &corev1.Secret{}, "configmaps": &corev1.ConfigMap{}, "persistentvolumeclaims": &corev1.PersistentVolumeClaim{},
		"poddisruptionbudgets": &policyv1.PodDisruptionBudget{}, "storageclasses": &storagev1.StorageClass{},
	} {
		kind, err := apiutil.GVKForObject(o, kube.Scheme())
		if err != nil {
			t.Fatal(err)
		}
		mapping, err := kube.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
		if err != nil {
			t.Errorf("%s: %v", resource, err)
			continue
		}
		clusterScoped := resource == "storageclasses"
		if mapping.Resource.Resource != resource || (mapping.Scope.Name() == meta.RESTScopeNameRoot) != clusterScoped {
			t.Errorf("the resource %s is mapped to %s with scope %s", resource, mapping.Resource.Resource, mapping.Scope.Name())
		}
	}
}

// idleClient returns the plugin's real client of Kubernetes, for its scheme and its mapper. Creating it sends no request.
func idleClient(t *testing.T) client.Client {
	t.Helper()
	kube, _, err := remote.Connect(&rest.Config{Host: "https://127.0.0.1:1"}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return kube
}
