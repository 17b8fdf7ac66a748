package migrate

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// takeSteps runs only the first n steps, like a migration that is interrupted.
func (w *world) takeSteps(n int) {
	w.t.Helper()
	for _, s := range w.plan().steps()[:n] {
		kubetest.Must(w.t, s.run(w.t.Context()))
	}
}

// replacePods does what the StatefulSet does when it loses Pods.
func (w *world) replacePods() {
	w.t.Helper()
	for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} {
		old := earlierPod(name)
		kubetest.Must(w.t, w.Get(w.t.Context(), client.ObjectKeyFromObject(old), old))
		kubetest.Must(w.t, w.Delete(w.t.Context(), old.DeepCopy()))
		old.UID, old.ResourceVersion = types.UID("second "+name), ""
		kubetest.Must(w.t, w.Create(w.t.Context(), old))
	}
}

// A member has joined since the migration. --undo must refuse: the StatefulSet would not run that member, but etcd would still count it.
func TestUndoRefusesAClusterThatHasGrown(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.plan().run(t.Context()))
	added := &v1alpha2.EtcdMember{Namespace: "shop", Name: "etcd-x7k2b"}
	added.Spec.ClusterName = "etcd"
	kubetest.Must(t, w.Create(t.Context(), added))
	before := w.state()
	if err := w.plan().undo(t.Context()); err == nil || !strings.Contains(err.Error(), "etcd-x7k2b joined after the migration") {
		t.Errorf("got %v", err)
	}
	if now := w.state(); len(now) != len(before) {
		t.Errorf("%d objects are left of %d", len(now), len(before))
	}
}

// A member has left since the migration. --undo must refuse: the StatefulSet would start that member, although etcd has removed it.
func TestUndoRefusesAClusterThatHasShrunk(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.plan().run(t.Context()))
	kubetest.Must(t, w.Delete(t.Context(), &v1alpha2.EtcdMember{Namespace: "shop", Name: "etcd-2"}))
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-2")))
	if err := w.plan().undo(t.Context()); err == nil || !strings.Contains(err.Error(), "only 2 of 3 members are left") {
		t.Errorf("got %v", err)
	}
}

func TestMigrationIsRefusedUntilAnInterruptedUndoIsFinished(t *testing.T) {
	for writes := 2; ; writes++ { // the first two writes only pause the operator and set the state Returning
		w := newWorld(t, nil)
		kubetest.Must(t, w.plan().run(t.Context()))
		w.writesLeft = writes
		err := w.plan().undo(t.Context())
		w.writesLeft = -1
		if err == nil {
			return
		}
		if state, _ := w.plan().state(t.Context()); state == "" {
			continue // --undo has restored everything, and a new migration may begin
		}
		if err := w.plan().run(t.Context()); err == nil || !strings.Contains(err.Error(), "run --undo again first") {
			t.Errorf("after %d writes: %v", writes, err)
		}
		kubetest.Must(t, w.plan().undo(t.Context()))
	}
}

// During the first 5 steps the StatefulSet still exists, and may replace its Pods. The Pods must not own their ConfigMap yet.
func TestPodsMayBeReplacedWhileAMigrationIsInterrupted(t *testing.T) {
	for steps := 1; steps <= 5; steps++ {
		w := newWorld(t, nil)
		w.takeSteps(steps)
		w.replacePods()
		state := &corev1.ConfigMap{}
		kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "etcd-cluster-state"}, state))
		if state.OwnerReferences[0].Kind != "EtcdCluster" {
			t.Errorf("after %d steps, the ConfigMap would be deleted with Pods that are gone", steps)
		}
		kubetest.Must(t, w.plan().run(t.Context()))
		kubetest.Must(t, w.plan().undo(t.Context()))
	}
}

// unreachable refuses connections, as Pods that are gone do.
type unreachable struct{}

func (unreachable) Dial(etcd.Target) (etcd.Client, error) { return nil, errors.New("no such Pod") }

// The migration must not wait for the lost Pod: only the operator can replace it, and it ignores the cluster until the migration ends.
func TestMigrationGoesOnAfterAPodIsLost(t *testing.T) {
	w := newWorld(t, nil)
	w.takeSteps(6) // the StatefulSet is gone
	kubetest.Must(w.t, w.Delete(t.Context(), earlierPod("etcd-0")))
	c := &command{api: apiClient{w.Client, unreachable{}}, backup: backupFlags{directory: t.TempDir()}, now: time.Now}
	c.Out = io.Discard
	kubetest.Must(w.t, c.applyPlan(t.Context(), w.plan()))
}

func TestNothingChangesIfTheAPIRefusesTheNewEtcdCluster(t *testing.T) {
	w := newWorld(t, nil)
	before := w.state()
	w.refuse = func(o client.Object) error {
		if _, ok := o.(*v1alpha2.EtcdCluster); ok {
			return apierrors.NewInvalid(v1alpha2.GroupVersion.WithKind("EtcdCluster").GroupKind(), "etcd", nil)
		}
		return nil
	}
	if err := w.plan().run(t.Context()); !apierrors.IsInvalid(err) || len(w.state()) != len(before) {
		t.Errorf("got %v, and %d objects instead of %d", err, len(w.state()), len(before))
	}
}

func TestUndoCreatesMissingObjectsAgain(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.plan().run(t.Context()))
	kubetest.Must(t, w.Delete(t.Context(), &policyv1.PodDisruptionBudget{Namespace: "shop", Name: "etcd"}))
	kubetest.Must(t, w.plan().undo(t.Context()))
	kubetest.Must(t, w.Get(t.Context(), shop, &policyv1.PodDisruptionBudget{}))
	kubetest.Must(t, w.Get(t.Context(), shop, &appsv1.StatefulSet{}))
}

func TestDeletedClusterIsNotMigratedAgain(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.plan().run(t.Context()))
	kubetest.Must(t, w.DeleteAllOf(t.Context(), &v1alpha2.EtcdCluster{}, client.InNamespace("shop")))
	kubetest.Must(t, w.plan().run(t.Context()))
	if err := w.Get(t.Context(), shop, &v1alpha2.EtcdCluster{}); !apierrors.IsNotFound(err) {
		t.Errorf("the EtcdCluster is back: %v", err)
	}
}

func TestNewClusterKeepsTolerationsAndNodeSelector(t *testing.T) {
	m := newWorld(t, func(all map[string]client.Object) {
		if set, ok := all["set"].(*appsv1.StatefulSet); ok {
			set.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Key: "dedicated", Operator: corev1.TolerationOpExists}}
			set.Spec.Template.Spec.NodeSelector = map[string]string{"disk": "ssd"}
		}
	}).plan()
	spec := m.target.Cluster.Spec
	terms := spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	if len(spec.Tolerations) != 1 || len(terms) != 1 || terms[0].MatchExpressions[0].Key != "disk" {
		t.Errorf("members may run elsewhere: %+v, %+v", spec.Tolerations, terms)
	}
}

func TestNameConflictsAndAMissingCAAreRefused(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) {
		all["new"] = &v1alpha2.EtcdCluster{Namespace: "shop", Name: "etcd"}
		all["clients"].SetName("etcd-client")
		if o, ok := all["etcd"].(*unstructured.Unstructured); ok {
			o.Object["spec"] = map[string]any{
				"serviceTemplate": map[string]any{"metadata": map[string]any{"name": "etcd-client"}},
				"security":        map[string]any{"tls": map[string]any{"peerSecret": "peer", "peerTrustedCASecret": "peer-ca"}},
			}
		}
		for name, ca := range map[string]string{"peer": "one", "peer-ca": "another"} {
			all[name] = &corev1.Secret{Namespace: "shop", Name: name, Data: map[string][]byte{"ca.crt": []byte(ca)}}
		}
	})
	s, statuses, err := (apiClient{w.Client, dialer{}}).readCluster(t.Context(), shop)
	kubetest.Must(t, err)
	reasons := check(s, statuses, false)
	for _, want := range []string{
		"delete it first, with kubectl delete etcdclusters.etcd-operator.cozystack.io etcd -n shop", "the name of Service etcd-client",
		"the CA in Secret peer-ca",
	} {
		if !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(reason, want) }) {
			t.Errorf("%q is missing in %q", want, reasons)
		}
	}
}

// busyPods answers the first patch of each Pod with a conflict, as if the kubelet had just written its status.
type busyPods struct {
	client.Client
	refused map[string]bool
}

func (c busyPods) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	if _, is := o.(*corev1.Pod); is && !c.refused[o.GetName()] {
		c.refused[o.GetName()] = true
		return apierrors.NewConflict(corev1.Resource("pods"), o.GetName(), errors.New("it has changed"))
	}
	return c.Client.Patch(ctx, o, p, opts...)
}

// The migration makes the Pods the owners of their ConfigMap. A retry after a conflict must not add an owner twice.
func TestEachPodOwnsTheConfigMapOnceAfterAConflict(t *testing.T) {
	w := newWorld(t, nil)
	m := w.plan()
	m.Client = busyPods{m.Client, map[string]bool{}}
	kubetest.Must(t, m.run(t.Context()))
	state := &corev1.ConfigMap{}
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(m.source.ConfigMap), state))
	if len(state.OwnerReferences) != len(m.source.Pods) {
		t.Errorf("the owners are %v", state.OwnerReferences)
	}
}
