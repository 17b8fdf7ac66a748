package observe

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// An annotation of a member names an EtcdDefrag, but the CustomResourceDefinition was deleted, and the operator has restarted since.
func TestClusterIsObservedWithoutTheKindEtcdDefrag(t *testing.T) {
	cluster := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c", UID: "u"}
	member := &v1alpha2.EtcdMember{Namespace: "n", Name: "c-1", Labels: identity.Labels("c", "u", "member"),
		Annotations: map[string]string{v1alpha2.AnnotationDefrag: "tidy/uid"}}
	reader := kubetest.NewClientBuilder().WithObjects(cluster, member).WithInterceptorFuncs(interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if _, is := o.(*v1alpha2.EtcdDefrag); is { // the error of a manager's client, cached or not
				kind := v1alpha2.GroupVersion.WithKind("EtcdDefrag").GroupKind()
				return &meta.NoKindMatchError{GroupKind: kind, SearchedVersions: []string{"v1alpha2"}}
			}
			return c.Get(ctx, key, o, opts...)
		},
	}).Build()
	if _, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(cluster)); err != nil {
		t.Errorf("the cluster is not reconciled any more: %v", err)
	}
}

// An annotation of a member names an EtcdDefrag, but the operator has lost the right to read EtcdDefrags. A read from the cache would
// block, because the cache never fills.
func TestClusterIsObservedWithoutTheRightToReadEtcdDefrags(t *testing.T) {
	scheme := kubetest.NewScheme()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer server.Close()
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(v1alpha2.GroupVersion.WithKind("EtcdDefrag"), meta.RESTScopeNamespace)
	config := &rest.Config{Host: server.URL}
	cached, err := cache.New(config, cache.Options{Scheme: scheme, Mapper: mapper})
	live, errLive := client.New(config, client.Options{Scheme: scheme, Mapper: mapper})
	if err := errors.Join(err, errLive); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	go func() { _ = cached.Start(ctx) }()
	cluster := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c", UID: "u"}
	member := &v1alpha2.EtcdMember{Namespace: "n", Name: "c-1", Labels: identity.Labels("c", "u", "member"),
		Annotations: map[string]string{v1alpha2.AnnotationDefrag: "tidy/uid"}}
	store := kubetest.NewClient(cluster, member)
	reader := func(defrags client.Reader) client.Reader {
		return interceptor.NewClient(store, interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
				if _, is := o.(*v1alpha2.EtcdDefrag); is {
					return defrags.Get(ctx, key, o, opts...)
				}
				return c.Get(ctx, key, o, opts...)
			},
		})
	}
	if _, err := readCluster(ctx, reader(cached), reader(live), client.ObjectKeyFromObject(cluster)); err != nil {
		t.Errorf("the cluster is not reconciled any more: %v", err)
	}
}

func TestSnapshotsThatWereNotReadMayBeRunning(t *testing.T) {
	s := healthyState()
	for read, want := range map[bool]model.Tristate{false: model.Unknown, true: model.No} {
		s.snapshotsRead = read
		if got := BuildCluster(s, noon).Activities.SnapshotRunning; got != want {
			t.Errorf("read: %t; got %v, want %v", read, got, want)
		}
	}
}

// Kubernetes keeps the entry of an eviction if it misses the moment between two Pods of the same name.
func TestAnEvictionEndsWithItsPod(t *testing.T) {
	s, budget := healthyState(), &policyv1.PodDisruptionBudget{}
	m := s.Members[0]
	budget.Status.DisruptedPods = map[string]metav1.Time{m.Object.Name: {Time: noon}}
	s.Objects = map[model.ObjectKind]client.Object{model.DisruptionBudget: budget}
	for created, want := range map[time.Duration]model.Presence{
		-time.Hour: model.PodEvicted, 0: model.PodEvicted, time.Second: model.PodPresent,
	} {
		m.Pod.CreationTimestamp.Time = noon.Add(created)
		if got := s.presenceOf(m); got != want {
			t.Errorf("a Pod from %s after the eviction: got %v, want %v", created, got, want)
		}
	}
}
