package watch_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

func TestByLabelEnqueuesTheNamedObject(t *testing.T) {
	t.Parallel()
	requestsFor := watch.ByLabel(v1alpha2.LabelCluster)
	pod := &corev1.Pod{Namespace: "ns", Name: "a-1", Labels: map[string]string{v1alpha2.LabelCluster: "a"}}
	if got := requestsFor(t.Context(), pod); len(got) != 1 || got[0].String() != "ns/a" {
		t.Errorf("a Pod of cluster a enqueues %v", got)
	}
	pod.Labels = nil
	if got := requestsFor(t.Context(), pod); len(got) != 0 {
		t.Errorf("a Pod without a label enqueues %v", got)
	}
}

func TestByClusterEnqueuesTheNamedClusterOrTheOwner(t *testing.T) {
	t.Parallel()
	pod := &corev1.Pod{Namespace: "ns", Labels: map[string]string{v1alpha2.LabelCluster: ""}}
	if got := watch.ByCluster(t.Context(), pod); len(got) != 0 {
		t.Errorf("a Pod without a cluster enqueues %v", got)
	}
	owner := &v1alpha2.EtcdCluster{Name: "b"}
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
	if got := watch.ByCluster(t.Context(), pod); len(got) != 1 || got[0].String() != "ns/b" {
		t.Errorf("a Pod that cluster b controls enqueues %v", got)
	}
	pod.Labels[v1alpha2.LabelCluster] = "a"
	if got := watch.ByCluster(t.Context(), pod); len(got) != 1 || got[0].String() != "ns/a" {
		t.Errorf("a Pod that cluster b controls, but whose label names cluster a, enqueues %v", got)
	}
}

func TestByReferenceEnqueuesOnlyReferringClustersOfTheNamespace(t *testing.T) {
	t.Parallel()
	// referring returns a cluster that refers to a Secret. In this test, spec.version contains the name of that Secret.
	referring := func(namespace, name, secret string) *v1alpha2.EtcdCluster {
		c := &v1alpha2.EtcdCluster{Namespace: namespace, Name: name}
		c.Spec.Version = secret
		return c
	}
	c := kubetest.NewClient(referring("ns", "a", "users"), referring("ns", "b", "other"), referring("elsewhere", "c", "users"))
	changed := &corev1.Secret{Namespace: "ns", Name: "users"}
	got := watch.ByReference(t.Context(), c, changed, "test", func(c *v1alpha2.EtcdCluster) []string { return []string{"x", c.Spec.Version} })
	if !slices.Equal([]string{"ns/a"}, func() (s []string) {
		for _, r := range got {
			s = append(s, r.String())
		}
		return s
	}()) {
		t.Errorf("enqueued %v", got)
	}
}
