package plugin

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The client needs the REST resource of a kind, such as "pods" for Pod, to send a request. So newMapper must know each kind that the
// plugin reads.
func TestEveryObservedKindHasAResource(t *testing.T) {
	scheme, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	for resource, o := range map[string]client.Object{
		"etcdclusters": &v1alpha2.EtcdCluster{}, "etcdmembers": &v1alpha2.EtcdMember{}, "etcdsnapshots": &v1alpha2.EtcdSnapshot{},
		"etcdsnapshotschedules": &v1alpha2.EtcdSnapshotSchedule{}, "pods": &corev1.Pod{}, "services": &corev1.Service{},
		"secrets": &corev1.Secret{}, "configmaps": &corev1.ConfigMap{}, "persistentvolumeclaims": &corev1.PersistentVolumeClaim{},
		"poddisruptionbudgets": &policyv1.PodDisruptionBudget{}, "storageclasses": &storagev1.StorageClass{},
	} {
		kind, err := apiutil.GVKForObject(o, scheme)
		if err != nil {
			t.Fatal(err)
		}
		mapping, err := newMapper().RESTMapping(kind.GroupKind(), kind.Version)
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
