package migrate

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// joinWorld is a fake Kubernetes with an operator that takes a step every few seconds. It fails the test if the command stops an old
// member at the wrong time. Use it with synctest.
type joinWorld struct {
	*scene
	world                     // counts the writes of the command
	api      client.WithWatch // does not
	key      client.ObjectKey
	out      strings.Builder
	lastStep time.Time
	obstacle string
	removed  []time.Time

	lacksEndpoints bool
	beforeRequest  func()
}

func newJoinWorld(t *testing.T, changes ...func(*scene)) *joinWorld {
	t.Helper()
	s := newScene(t)
	s.addSecret("etcd", map[string][]byte{"etcd-root-password": []byte(s.password)})
	for _, change := range changes {
		change(s)
	}
	for revision, manifest := range map[string]string{"9": "", "10": cmp.Or(s.manifest, storedManifest)} {
		text, err := encodeRelease(map[string]any{"name": "old", "namespace": "shop", "manifest": manifest, "hooks": s.hooks, "chart": s.chart})
		kubetest.Must(t, err)
		secret := s.addSecret("release.v"+revision, map[string][]byte{"release": text})
		secret.Labels = map[string]string{"owner": "helm", "name": "old", "version": revision}
	}
	for i := range 3 {
		pod := s.pod.DeepCopy()
		pod.Name = fmt.Sprint("etcd-", i)
		pod.Spec.Hostname, s.more = pod.Name, append(s.more, pod)
	}
	w := &joinWorld{scene: s, world: world{t: t, writesLeft: -1}}
	w.key, _ = parseTarget(s.to)
	w.api = kubetest.NewClientBuilder(discoveryv1.AddToScheme, networkingv1.AddToScheme).WithObjects(s.more...).
		WithObjects(s.set, s.clients, s.headless).Build()
	w.Client = kubetest.Intercept(w.api, func(r kubetest.Request, send func() error) error {
		if c, is := r.Object.(*v1alpha2.EtcdCluster); is && r.Verb == kubetest.Create {
			c.UID = "new"
		}
		if w.beforeRequest != nil {
			w.beforeRequest()
		}
		if !r.IsWrite && time.Since(w.lastStep) > 2*time.Second {
			w.operate()
		}
		if err := w.refusal(r); err != nil {
			return err
		}
		err := send()
		if err != nil && r.IsWrite {
			w.writesLeft++ // it has changed nothing
		}
		return err
	})
	return w
}

func (w *joinWorld) must(err error) {
	w.scene.t.Helper()
	kubetest.Must(w.scene.t, err)
}

func stored[T client.Object](w *joinWorld, namespace, name string, o T) T {
	w.scene.t.Helper()
	w.must(w.api.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, o))
	return o
}

func (w *joinWorld) newCommand() *command {
	c := &command{now: time.Now, api: apiClient{w.Client, w.scene}, apply: true, force: w.force, backup: backupFlags{skip: true}}
	c.Out, c.ErrOut = &w.out, &w.out
	return c
}

// run runs the command in the mode plan, begin, finish or undo.
func (w *joinWorld) run(mode string) error {
	j := &joiner{command: w.newCommand(), joinFlags: w.flags}
	j.to, j.apply, j.finish, j.undo = w.to, mode != "plan", mode == "finish", mode == "undo"
	ctx, end := context.WithTimeout(context.Background(), 5*time.Minute)
	defer end()
	return j.execute(ctx, strings.Fields(w.source))
}

func (w *joinWorld) operate() {
	w.lastStep = time.Now()
	w.writeEndpoints()
	c := &v1alpha2.EtcdCluster{}
	if w.api.Get(context.Background(), w.key, c) != nil || c.Spec.Join == nil {
		return
	}
	status := cmp.Or(c.Status.Join, &v1alpha2.JoinStatus{})
	if c.Status.Join, status.Obstacle = status, w.obstacle; c.Spec.Join.Stage == v1alpha2.JoinLeave {
		status.Obstacle = ""
	}
	if status.Obstacle == "" && !isReconcileDisabled(c) { // a held cluster gets a status too
		if status.Members == nil {
			c.Status.ClusterID = c.Spec.Join.ClusterID
			w.startMembers(c)
		}
		status.Reached = c.Spec.Join.Stage
		w.watchOld(c)
	}
	w.must(w.api.Update(context.Background(), c))
}

// writeEndpoints gives each Service an EndpointSlice with the Pods that it selects, as Kubernetes does.
func (w *joinWorld) writeEndpoints() {
	var services corev1.ServiceList
	w.must(w.api.List(context.Background(), &services))
	for _, s := range services.Items {
		var pods corev1.PodList
		w.must(w.api.List(context.Background(), &pods, client.InNamespace(s.Namespace), client.MatchingLabels(s.Spec.Selector)))
		slice := &discoveryv1.EndpointSlice{ObjectMeta: named(s.Namespace, s.Name+"-endpoints")}
		w.must(client.IgnoreNotFound(w.api.Delete(context.Background(), slice)))
		slice.Labels, slice.Ports = map[string]string{discoveryv1.LabelServiceName: s.Name}, []discoveryv1.EndpointPort{{Port: new(int32(2379))}}
		for _, pod := range pods.Items {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{TargetRef: &corev1.ObjectReference{Name: pod.Name}})
		}
		if !w.lacksEndpoints {
			w.must(w.api.Create(context.Background(), slice))
		}
	}
}

func (w *joinWorld) startMembers(c *v1alpha2.EtcdCluster) {
	for name := range secretKeys(&c.Spec) {
		stored(w, c.Namespace, name, &corev1.Secret{})
	}
	if strings.Contains(w.source, kindCluster) && !isReconcileDisabled(stored(w, "shop", "etcd", &v1alpha2.EtcdCluster{})) {
		w.scene.t.Error("both EtcdClusters decide")
	}
	clients := resource.ClientService(c)
	clients.Spec.ClusterIP = "10.96.0.77"
	w.must(w.api.Create(context.Background(), clients))
	for i := range 3 {
		pod := &corev1.Pod{ObjectMeta: named(c.Namespace, fmt.Sprint("main-", i)), Status: w.pod.Status}
		pod.Labels, pod.OwnerReferences = clients.Spec.Selector, clients.OwnerReferences
		w.must(w.api.Create(context.Background(), pod))
		c.Status.Join.Members = append(c.Status.Join.Members, v1alpha2.OutsideMember{
			Name: fmt.Sprint("etcd-", i), PeerURL: fmt.Sprintf(w.peerURL, i), Role: v1alpha2.MemberRoleVoter, Healthy: true,
		})
	}
}

// watchOld removes a member that has stopped. Only the step after that lets the next one stop.
func (w *joinWorld) watchOld(c *v1alpha2.EtcdCluster) {
	status, owns, before := c.Status.Join, c.Spec.Join.Stage == v1alpha2.JoinOwn, len(w.removed)
	for i := range status.Members {
		m := &status.Members[i]
		if !m.Healthy || w.isRunning(i, m.Name) {
			continue
		}
		if !owns || !m.MayStop || len(w.removed) > before {
			w.scene.t.Errorf("%s has stopped without permission, in the stage %s", m.Name, c.Spec.Join.Stage)
		}
		m.Healthy, m.Role, w.removed = false, v1alpha2.MemberRoleUnlisted, append(w.removed, time.Now())
	}
	for i := range status.Members {
		status.Members[i].MayStop = owns && len(w.removed) == before
	}
	if owns && len(w.removed) < 3 {
		status.Reached = ""
	}
}

func (w *joinWorld) isRunning(i int, name string) bool {
	return int(*stored(w, "shop", "etcd", &appsv1.StatefulSet{}).Spec.Replicas) > i && !strings.Contains(w.out.String(), "again: "+name) &&
		w.api.Get(context.Background(), client.ObjectKey{Namespace: "shop", Name: name}, &corev1.Pod{}) == nil
}

// objects returns what the command may change, without what the garbage collector would delete.
func (w *joinWorld) objects() map[string]string {
	all, isGone := map[string]string{}, w.api.Get(context.Background(), w.key, &v1alpha2.EtcdCluster{}) != nil
	for _, list := range []client.ObjectList{
		&corev1.ServiceList{}, &corev1.SecretList{}, &discoveryv1.EndpointSliceList{}, &v1alpha2.EtcdClusterList{}, &appsv1.StatefulSetList{},
	} {
		w.must(w.api.List(context.Background(), list))
		w.must(meta.EachListItem(list, func(item runtime.Object) error {
			o := item.(client.Object)
			o.SetResourceVersion("")
			if c, is := o.(*v1alpha2.EtcdCluster); is {
				c.Status.Join = nil
			}
			if set, is := o.(*appsv1.StatefulSet); is {
				set.Spec.Replicas = nil // --undo starts no member
			}
			if s, is := o.(*corev1.Secret); is && s.Data["tls.key"] != nil {
				s.Data, s.Annotations = nil, nil // random
			}
			text, err := yaml.Marshal(o)
			if (!isGone || !identity.HasOwner(o, "new")) && !strings.HasSuffix(o.GetName(), "-endpoints") {
				all[fmt.Sprintf("%T %s", o, client.ObjectKeyFromObject(o))] = string(text)
			}
			return err
		}))
	}
	return all
}

// inBubble runs a subtest with a fake clock.
func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func expectText(t *testing.T, got any, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%q is missing in:\n%v", want, got)
		}
	}
}

func expectEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}
