package manager

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// scanningCache notes whether a list has used no index.
type scanningCache struct {
	cache.Cache
	store   client.Client
	scanned bool
}

func (c *scanningCache) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return nil, nil
}

func (c *scanningCache) IndexField(_ context.Context, o client.Object, name string, keys client.IndexerFunc) error {
	return fake.AddIndex(c.store, o, name, keys)
}

func (c *scanningCache) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	c.scanned = c.scanned || new(client.ListOptions).ApplyOptions(opts).FieldSelector == nil
	return c.store.List(ctx, list, opts...)
}

func TestListsUseIndexesAndMissNothing(t *testing.T) {
	plain := &scanningCache{store: kubetest.NewClient()}
	indexed := &indexedCache{Cache: plain, scheme: plain.store.Scheme()}
	for _, name := range []string{"a", "b", "c"} {
		named := metav1.ObjectMeta{Namespace: "ns", Name: name, Labels: map[string]string{v1alpha2.LabelCluster: name}}
		kubetest.Must(t, plain.store.Create(t.Context(), &corev1.Pod{ObjectMeta: named, Spec: corev1.PodSpec{NodeName: name}}))
	}
	cluster := func(is string) client.ListOption {
		selector, err := labels.Parse(v1alpha2.LabelCluster + is)
		kubetest.Must(t, err)
		return client.MatchingLabelsSelector{Selector: selector}
	}
	for _, c := range []struct {
		option client.ListOption
		want   string
		scans  bool
	}{
		{client.MatchingLabels{v1alpha2.LabelCluster: "a"}, "a", false}, {cluster(" in (,b)"), "b", false}, {cluster("=a,other"), "", false},
		{cluster(" in (a,b)"), "ab", true}, {cluster("!=a"), "bc", true}, {kube.OnNode("c"), "c", false},
	} {
		var pods corev1.PodList
		var got strings.Builder
		plain.scanned = false
		kubetest.Must(t, indexed.List(t.Context(), &pods, client.InNamespace("ns"), c.option))
		for _, pod := range pods.Items {
			got.WriteString(pod.Name)
		}
		if got.String() != c.want || plain.scanned != c.scans {
			t.Errorf("%v: got %q, want %q; without an index: %t", c.option, got.String(), c.want, plain.scanned)
		}
	}
}
