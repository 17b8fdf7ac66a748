package member

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// world is a fake API server with one member, and an operator that reconciles it.
type world struct {
	t      *testing.T
	api    client.WithWatch // the API server as the controller sees it
	r      *Reconciler
	key    types.NamespacedName
	events chan string
	now    time.Time

	observed *model.Cluster // the result of observeCluster; nil for a cluster whose other members are healthy

	dryRunErr, createPodErr, evictionErr error // answers of the API server to dry runs, new Pods and evictions

	writes      kubetest.Writes    // all writes in order, such as "create a" or "status"; see write
	grantedPods map[types.UID]bool // Pods that may be scheduled and hold a grant: the permission to start on an empty volume
}

// faultsAt returns what can go wrong at the write with this index: nothing, a conflict, or a crash of the operator before or after it.
func faultsAt(n int) []kubetest.Writes {
	conflict := apierrors.NewConflict(schema.GroupResource{}, "a", nil)
	return []kubetest.Writes{{}, {FailAt: n + 1, Err: conflict}, {FailAt: n + 1}, {FailAt: n + 1, TakesEffect: true}}
}

func newWorld(t *testing.T, change func(*v1alpha2.EtcdCluster)) *world {
	t.Helper()
	c := &v1alpha2.EtcdCluster{
		Namespace: "prod", Name: "db", UID: "cluster-uid",
		Spec: v1alpha2.EtcdClusterSpec{
			Version: "3.6.16", Storage: v1alpha2.StorageSpec{Size: apiresource.MustParse("1Gi")},
		},
	}
	if change != nil {
		change(c)
	}
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1, InitialMember: true, InitialCluster: "db-a=http://db-a:2380"})
	m.UID = "member-uid"
	w := &world{
		t: t, key: client.ObjectKeyFromObject(m), events: make(chan string, 100), now: time.Unix(1_700_000_000, 0),
		grantedPods: map[types.UID]bool{},
	}
	m.Status.Grant = &v1alpha2.StartGrant{State: v1alpha2.GrantOpen}
	w.api = kubetest.NewClientBuilder().WithObjects(c, m).WithStatusSubresource(m, c, &corev1.Pod{}).
		WithInterceptorFuncs(w.interceptors()).Build()
	w.restartOperator()
	return w
}

// restartOperator replaces the operator by a new one without memory.
func (w *world) restartOperator() {
	w.r = &Reconciler{
		Client: w.api, APIReader: w.api, ObserveCluster: w.observeCluster, Recorder: &events.FakeRecorder{Events: w.events},
		Now:           func() time.Time { return w.now },
		OperatorImage: "operator:dev", EtcdRepository: "registry.example/etcd",
	}
}

// observeCluster returns a cluster of three members. Unless a test sets another one, the others are healthy.
func (w *world) observeCluster(context.Context, types.NamespacedName) (model.Cluster, error) {
	if w.observed != nil {
		return *w.observed, nil
	}
	c := model.Cluster{ClusterID: 1, HasMemberList: true}
	for _, name := range []string{w.key.Name, "b", "c"} {
		m := model.Member{Name: name, Role: model.Voter, Ready: true}
		if name != w.key.Name {
			m.Health = model.Serves
		}
		c.Members = append(c.Members, m)
	}
	return c, nil
}

// interceptors record the operator's writes as create, delete, force (a deletion without a grace period), evict, patch and status.
func (w *world) interceptors() interceptor.Funcs {
	return interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			var options client.CreateOptions
			if len(options.ApplyOptions(opts).DryRun) > 0 {
				return w.dryRunErr
			}
			if _, pod := o.(*corev1.Pod); pod && w.createPodErr != nil {
				return w.createPodErr
			}
			o.SetUID(types.UID(fmt.Sprintf("uid-%d", len(w.writes.Log))))
			return w.write("create "+o.GetName(), func() error { return c.Create(ctx, o, opts...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			var options client.DeleteOptions
			action := "delete "
			if options.ApplyOptions(opts); options.GracePeriodSeconds != nil && *options.GracePeriodSeconds == 0 {
				action = "force "
			}
			return w.write(action+o.GetName(), func() error { return c.Delete(ctx, o, opts...) })
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			return w.write("patch "+o.GetName(), func() error { return c.Patch(ctx, o, p, opts...) })
		},
		SubResourceCreate: func(
			ctx context.Context, c client.Client, _ string, o client.Object, eviction client.Object, _ ...client.SubResourceCreateOption,
		) error {
			if w.evictionErr != nil {
				return w.evictionErr
			}
			seen := client.Preconditions(*eviction.(*policyv1.Eviction).DeleteOptions.Preconditions)
			return w.write("evict "+o.GetName(), func() error { return c.Delete(ctx, o, seen) })
		},
		SubResourcePatch: func(
			ctx context.Context, c client.Client, _ string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption,
		) error {
			return w.write("status", func() error { return c.Status().Patch(ctx, o, p, opts...) })
		},
	}
}

// write records a write, injects the fault that the test has chosen for it, and otherwise performs it. The record shortens the name of
// the member to "a", as in "create a" for its Pod and "patch data-a" for its volume.
func (w *world) write(action string, do func() error) error {
	return w.writes.Do(strings.ReplaceAll(action, w.key.Name, "a"), func() error {
		defer w.checkGrant()
		return do()
	})
}

// checkGrant fails the test if a Pod with a grant loses its scheduling gate before the status records the grant as used for that Pod,
// or if this happens to more than one Pod.
func (w *world) checkGrant() {
	w.t.Helper()
	pod := w.pod()
	if pod == nil || !memberpod.HoldsGrant(pod) || memberpod.IsGated(pod) || !identity.ControlledBy(pod, w.member().UID) {
		return
	}
	if intent.IsRecreated(w.member()) && isEtcdRunning(pod) {
		return // it started under an earlier EtcdMember
	}
	w.grantedPods[pod.UID] = true
	if g := w.member().Status.Grant; g == nil || g.State != v1alpha2.GrantUsed || g.PodUID != string(pod.UID) {
		w.t.Fatalf("the Pod %s may start empty, but the recorded grant is %+v", pod.UID, g)
	}
	if len(w.grantedPods) > 1 {
		w.t.Fatalf("more than one Pod was released with a grant: %v", w.grantedPods)
	}
}

// reconcileOnce runs one reconcile, as the manager does.
func (w *world) reconcileOnce() (reconcile.Result, error) {
	return requeue.Wrap(w.r).Reconcile(w.t.Context(), reconcile.Request{NamespacedName: w.key})
}

// settle reconciles until the operator writes nothing any more, and returns the writes.
func (w *world) settle() []string {
	w.t.Helper()
	before := len(w.writes.Log)
	for range 30 {
		n := len(w.writes.Log)
		_, err := w.reconcileOnce()
		switch {
		case errors.Is(err, kubetest.ErrCut):
			w.restartOperator()
		case err != nil:
			w.t.Fatal(err)
		case n == len(w.writes.Log):
			return w.writes.Log[before:]
		}
	}
	w.t.Fatalf("the operator keeps writing: %v", w.writes.Log[before:])
	return nil
}

func (w *world) get(o client.Object, name string) bool {
	w.t.Helper()
	key := types.NamespacedName{Namespace: w.key.Namespace, Name: name}
	if _, isNode := o.(*corev1.Node); isNode {
		key.Namespace = ""
	}
	err := w.api.Get(w.t.Context(), key, o)
	if client.IgnoreNotFound(err) != nil {
		w.t.Fatal(err)
	}
	return err == nil
}

func (w *world) member() *v1alpha2.EtcdMember {
	m := &v1alpha2.EtcdMember{}
	w.get(m, w.key.Name)
	return m
}

func (w *world) pod() *corev1.Pod {
	w.t.Helper()
	return kubetest.Find[corev1.Pod](w.t, w.api, w.key)
}

func (w *world) pvc() *corev1.PersistentVolumeClaim {
	w.t.Helper()
	key := client.ObjectKey{Namespace: w.key.Namespace, Name: identity.PVCName(w.key.Name)}
	return kubetest.Find[corev1.PersistentVolumeClaim](w.t, w.api, key)
}

// edit changes an object as another client would. The change does not count as a write of the operator.
func edit[T client.Object](w *world, o T, change func(T)) {
	w.t.Helper()
	n := w.writes.Log
	change(o)
	kubetest.Must(w.t, w.api.Update(w.t.Context(), o))
	change(o) // the response contains the old status
	kubetest.Must(w.t, w.api.Status().Update(w.t.Context(), o))
	w.writes.Log = n
}

// removeObject deletes an object as another client would.
func (w *world) removeObject(o client.Object) {
	w.t.Helper()
	writes := w.writes
	w.writes.FailAt = 0
	kubetest.Must(w.t, w.api.Delete(w.t.Context(), o))
	w.writes = writes
}

// failure returns the reason of the recorded failure, if the condition Ready has the same reason.
func (w *world) failure() string {
	m := w.member()
	for _, c := range m.Status.Conditions {
		if c.Type == v1alpha2.ConditionReady && m.Status.Failure != nil && c.Reason == m.Status.Failure.Reason {
			return m.Status.Failure.Reason
		}
	}
	return ""
}
