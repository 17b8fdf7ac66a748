package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

var uid = regexp.MustCompile(`"uid": ".*"`)

var shop = types.NamespacedName{Namespace: "shop", Name: "etcd"}

// members is a fake connection to one member of an etcd cluster whose members are etcd-0, etcd-1 and etcd-2.
type members struct {
	etcd.Client
	dialer
	target etcd.Target
}

func (m members) Close() error { return nil }

func (m members) Status(context.Context) (etcd.Status, error) {
	s := etcd.Status{ClusterID: m.clusterID()}
	if m.change != nil {
		m.change(&s)
	}
	return s, nil
}

func (m members) clusterID() uint64 {
	if m.isAlone() {
		return 0xa1
	}
	return 0xc1
}

func (m members) isAlone() bool {
	return m.alone != "" && strings.Contains(m.target.Endpoint, "//"+m.alone+".")
}

func (m members) Members(context.Context) (etcd.MemberList, error) {
	list := etcd.MemberList{ClusterID: m.clusterID()}
	for i := range 3 {
		name := fmt.Sprintf("etcd-%d", i)
		if m.isAlone() && name != m.alone {
			continue
		}
		url := "https://" + name + ".etcd-headless.shop.svc:2380"
		if m.official {
			url = "http://" + name + ".etcd.shop.svc.cluster.local:2380"
		}
		list.Members = append(list.Members, etcd.Member{ID: uint64(i + 1), Name: name, PeerURLs: []string{url}})
	}
	return list, nil
}

// dialer connects to the fake etcd, and has the settings by which tests change its answers.
type dialer struct {
	change   func(*etcd.Status)
	users    *users // nil if etcd has never had any
	official bool   // the members have the addresses that the operator of operator.etcd.io gives them
	alone    string // member that has become a cluster of its own, if there is one
}

func (d dialer) Dial(target etcd.Target) (etcd.Client, error) {
	return members{dialer: d, target: target}, nil
}

// world is a fake Kubernetes cluster with a fake etcd. It can fail after a number of writes, as if the command were killed.
// It also plays the operator: an EtcdCluster counts as taken over as soon as the migration removes the annotation that pauses it.
type world struct {
	client.Client
	t          *testing.T
	etcd       dialer
	writesLeft int                       // writes that succeed before errKilled; -1: no limit
	refuse     func(client.Object) error // rules of the API server for new objects; may be nil
}

var errKilled = errors.New("killed")

func (w *world) write() error {
	if w.writesLeft == 0 {
		return errKilled
	}
	w.writesLeft--
	return nil
}

// refusal returns the error that the fields refuse and writesLeft have for a request.
func (w *world) refusal(r kubetest.Request) error {
	if r.Verb == kubetest.Create && w.refuse != nil {
		if err := w.refuse(r.Object.(client.Object)); err != nil {
			return err
		}
	}
	if !r.IsWrite {
		return nil
	}
	return w.write()
}

func newWorld(t *testing.T, change func(map[string]client.Object)) *world {
	t.Helper()
	objects := earlierObjects()
	if change != nil {
		change(objects)
	}
	builder := kubetest.NewClientBuilder()
	builder.WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}, &v1alpha2.EtcdSnapshot{})
	for _, o := range objects {
		builder.WithObjects(o)
	}
	w := &world{t: t, writesLeft: -1}
	api := interceptor.NewClient(builder.Build(), interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if o.GetUID() == "" {
				o.SetUID(types.UID("new " + o.GetName()))
			}
			return c.Create(ctx, o, opts...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			if all := (&client.DeleteOptions{}).ApplyOptions(opts); all.Preconditions != nil { // the fake client ignores them
				now, _ := o.DeepCopyObject().(client.Object)
				if err := c.Get(ctx, client.ObjectKeyFromObject(o), now); err != nil {
					return err
				}
				if now.GetUID() != *all.Preconditions.UID {
					return apierrors.NewConflict(schema.GroupResource{}, o.GetName(), errors.New("another UID"))
				}
			}
			return c.Delete(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
			if len((&client.PatchOptions{}).ApplyOptions(opts).DryRun) > 0 {
				return nil
			}
			if err := c.Patch(ctx, o, patch, opts...); err != nil {
				return err
			}
			if cluster, ok := o.(*v1alpha2.EtcdCluster); ok && len(cluster.Annotations) == 0 { // it is released
				cluster.Status.TakeOver = &v1alpha2.TakeOverStatus{Phase: v1alpha2.TakeOverComplete}
				return c.Status().Update(ctx, cluster)
			}
			return nil
		},
	})
	w.Client = kubetest.RefuseIf(api, w.refusal)
	return w
}

// earlierObjects are those of a running cluster of the earlier operator.
func earlierObjects() map[string]client.Object {
	own := map[string]string{
		"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": "etcd", "app.kubernetes.io/managed-by": "etcd-operator",
	}
	cluster := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"replicas": int64(3)}}}
	cluster.SetGroupVersionKind(sourceOperators[0].kind)
	cluster.SetUID("old cluster")
	cluster.SetName("etcd")
	owner := []metav1.OwnerReference{*metav1.NewControllerRef(cluster, sourceOperators[0].kind)}
	template := corev1.PodTemplateSpec{Labels: own}
	set := &appsv1.StatefulSet{Spec: appsv1.StatefulSetSpec{
		ServiceName: "etcd-headless", Template: template, Selector: &metav1.LabelSelector{MatchLabels: own},
	}}
	set.UID, set.OwnerReferences = "old set", owner
	clients := &corev1.Service{Spec: corev1.ServiceSpec{ClusterIP: "10.96.0.9", Selector: own}}
	headless := &corev1.Service{Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone, Selector: own}}
	state := &corev1.ConfigMap{Data: map[string]string{"ETCD_INITIAL_CLUSTER_STATE": "new"}}
	budget := &policyv1.PodDisruptionBudget{Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: own}}}
	all := map[string]client.Object{
		"etcd": cluster, "set": set, "clients": clients, "headless": headless, "state": state, "budget": budget,
	}
	for key, o := range all {
		o.SetNamespace(shop.Namespace)
		o.SetName(map[string]string{"headless": "etcd-headless", "state": "etcd-cluster-state"}[key])
		if o.GetName() == "" {
			o.SetName("etcd")
		}
		if key != "etcd" {
			o.SetOwnerReferences(owner)
		}
	}
	for i := range 3 {
		name := fmt.Sprintf("etcd-%d", i)
		pod := earlierPod(name)
		pod.Labels = own
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
		pvc := &corev1.PersistentVolumeClaim{Namespace: shop.Namespace, Name: "data-" + name, Labels: own}
		pvc.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("4Gi")}
		all[name], all["data-"+name] = pod, pvc
	}
	return all
}

func earlierPod(name string) *corev1.Pod {
	return &corev1.Pod{
		Namespace: shop.Namespace, Name: name, UID: types.UID(name),
		Spec: corev1.PodSpec{
			Containers: []corev1.Container{{
				Name: "etcd", Image: "registry.example/etcd:v3.5.35", Command: []string{"etcd"},
				Args: []string{
					"--name=$(POD_NAME)", "--data-dir=/var/run/etcd/default.etcd", "--listen-peer-urls=https://0.0.0.0:2380", "--peer-auto-tls",
					"--auto-compaction-retention=5m", "--quota-backend-bytes=1", "--quota-backend-bytes=1020054732", "--pre-vote=false",
				},
				VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/var/run/etcd"}},
			}},
			Volumes: []corev1.Volume{{Name: "data",
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + name}}},
		},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
	}
}

// plan returns the migration as the command does: from the Secret in which an earlier run has stored it, or else from the cluster.
func (w *world) plan() *migration {
	w.t.Helper()
	var s *Source
	stored := &corev1.Secret{}
	if err := w.Get(w.t.Context(), types.NamespacedName{Namespace: "shop", Name: "etcd-migration"}, stored); err == nil {
		if s, err = (apiClient{w.Client, w.etcd}).loadStored(w.t.Context(), stored); err != nil {
			w.t.Fatal(err)
		}
	} else {
		var statuses map[string]probeResult
		if s, statuses, err = (apiClient{w.Client, w.etcd}).readCluster(w.t.Context(), shop); err != nil {
			w.t.Fatal(err)
		}
		if reasons := check(s, statuses, false); len(reasons) > 0 {
			w.t.Fatal(reasons)
		}
	}
	return &migration{
		Client: w.Client, source: s, target: translate(s), out: io.Discard,
		checkSourceOperatorStopped: func(context.Context) error { return nil },
		isOperatorStopped:          func(context.Context) bool { return false }, api: apiClient{w.Client, w.etcd},
	}
}

// state returns all objects as text, without their UIDs and resource versions.
func (w *world) state() map[string]string {
	w.t.Helper()
	all := map[string]string{}
	earlier := &unstructured.UnstructuredList{}
	earlier.SetGroupVersionKind(sourceOperators[0].kind)
	official, schedules := &unstructured.UnstructuredList{}, &unstructured.UnstructuredList{}
	official.SetGroupVersionKind(sourceOperators[1].kind)
	schedules.SetGroupVersionKind(sourceOperators[0].kind.GroupVersion().WithKind("EtcdBackupSchedule"))
	for _, list := range []client.ObjectList{
		official, schedules, &v1alpha2.EtcdSnapshotList{}, &v1alpha2.EtcdSnapshotScheduleList{},
		&admissionv1.ValidatingWebhookConfigurationList{},
		earlier, &appsv1.StatefulSetList{}, &corev1.ServiceList{}, &corev1.ConfigMapList{}, &policyv1.PodDisruptionBudgetList{},
		&corev1.PodList{},
		&corev1.PersistentVolumeClaimList{}, &corev1.SecretList{}, &v1alpha2.EtcdClusterList{}, &v1alpha2.EtcdMemberList{},
	} {
		if err := w.List(w.t.Context(), list); err != nil {
			w.t.Fatal(err)
		}
		text, err := json.Marshal(list)
		if err != nil {
			w.t.Fatal(err)
		}
		var read struct{ Items []map[string]any }
		if err := json.Unmarshal(text, &read); err != nil {
			w.t.Fatal(err)
		}
		for _, o := range read.Items {
			meta, _ := o["metadata"].(map[string]any)
			delete(meta, "resourceVersion")
			text, _ := json.MarshalIndent(o, "", " ")
			all[fmt.Sprintf("%T %s %s", list, o["kind"], meta["name"])] = uid.ReplaceAllString(string(text), "")
		}
	}
	return all
}

func TestInterruptedMigrationGoesOn(t *testing.T) {
	for name, create := range kinds {
		t.Run(name, func(t *testing.T) { interruptMigration(t, create) })
	}
}

// interruptMigration kills a migration after each of its writes in turn, and runs it again. The objects must end up as without the kill.
func interruptMigration(t *testing.T, create func(*testing.T) *world) {
	t.Helper()
	whole := create(t)
	if err := whole.plan().run(t.Context()); err != nil {
		t.Fatal(err)
	}
	want := whole.state()
	for writes := 0; ; writes++ {
		w := create(t)
		w.writesLeft = writes
		err := w.plan().run(t.Context())
		if err == nil {
			if writes < 20 {
				t.Errorf("only %d writes", writes)
			}
			return
		}
		if !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		w.writesLeft = -1
		if err := w.plan().run(t.Context()); err != nil {
			t.Fatalf("after %d writes: %v", writes, err)
		}
		if diff := cmp.Diff(want, w.state()); diff != "" {
			t.Fatalf("after %d writes (-uninterrupted +repeated):\n%s", writes, diff)
		}
	}
}

func TestMigrationIsUndoneAfterEachWrite(t *testing.T) {
	for name, create := range kinds {
		t.Run(name, func(t *testing.T) { undoMigration(t, create) })
	}
}

// undoMigration kills a migration after each of its writes in turn, and runs --undo. The objects must end up as before the migration.
func undoMigration(t *testing.T, create func(*testing.T) *world) {
	t.Helper()
	want := create(t).state()
	for writes := 1; ; writes++ {
		w := create(t)
		w.writesLeft = writes
		complete := w.plan().run(t.Context()) == nil
		w.writesLeft = -1
		if err := w.plan().undo(t.Context()); err != nil {
			t.Fatalf("after %d writes: %v", writes, err)
		}
		w.imitateControllers()
		now := w.state()
		for name := range now { // --undo keeps the state "existing" on purpose
			now[name] = strings.Replace(now[name], `"ETCD_INITIAL_CLUSTER_STATE": "existing"`, `"ETCD_INITIAL_CLUSTER_STATE": "new"`, 1)
		}
		if diff := cmp.Diff(want, now); diff != "" {
			t.Fatalf("after %d writes (-before +undone):\n%s", writes, diff)
		}
		if complete {
			return
		}
	}
}

// imitateControllers does what Kubernetes does after --undo: it deletes the EtcdMembers, and the StatefulSet adopts Pods without an owner.
func (w *world) imitateControllers() {
	w.t.Helper()
	if err := w.DeleteAllOf(w.t.Context(), &v1alpha2.EtcdMember{}, client.InNamespace("shop")); err != nil {
		w.t.Fatal(err)
	}
	var set appsv1.StatefulSet
	var pods corev1.PodList
	if err := errors.Join(w.Get(w.t.Context(), shop, &set), w.List(w.t.Context(), &pods)); err != nil {
		w.t.Fatal(err)
	}
	for i := range pods.Items {
		if p := &pods.Items[i]; len(p.OwnerReferences) == 0 {
			p.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(&set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
			if err := w.Update(w.t.Context(), p); err != nil {
				w.t.Fatal(err)
			}
		}
	}
}

// After the migration, this operator has replaced the Pod etcd-1: the new Pod starts etcd through the launcher.
func TestUndoRefusesAClusterWithAReplacedPod(t *testing.T) {
	w := newWorld(t, nil)
	m := w.plan()
	if err := m.run(t.Context()); err != nil {
		t.Fatal(err)
	}
	pod := earlierPod("etcd-1")
	if err := w.Delete(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	pod.ResourceVersion, pod.Spec.Containers[0].Command = "", []string{"/launcher/etcd-launcher", "start"}
	if err := w.Create(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	before := w.state()
	if err := m.undo(t.Context()); err == nil || !strings.Contains(err.Error(), "etcd-1") {
		t.Errorf("got %v", err)
	}
	if diff := cmp.Diff(before, w.state()); diff != "" {
		t.Errorf("something was changed:\n%s", diff)
	}
}

// The expected values come from earlierPod and earlierObjects. Of a flag that is given twice, the last value counts. The notes for the
// user must mention --pre-vote=false, and that peers with --peer-auto-tls do not verify each other.
func TestNewObjectsHaveTheSettingsOfTheRunningPods(t *testing.T) {
	m := newWorld(t, nil).plan()
	c := m.target.Cluster
	if got := *c.Spec.Options.QuotaBackendBytes; got != 1020054732 || c.Spec.Options.AutoCompactionRetention != "5m" {
		t.Errorf("options are %+v", c.Spec.Options)
	}
	if c.Spec.Version != "3.5.35" || *c.Spec.Replicas != 3 || c.Spec.HeadlessService != "etcd-headless" ||
		c.Spec.Storage.Size.String() != "4Gi" {
		t.Errorf("the spec is %+v", c.Spec)
	}
	if notes := strings.Join(m.target.Notes, "\n"); !strings.Contains(notes, "--pre-vote=false") || !strings.Contains(notes, "do not verify") {
		t.Errorf("the notes are %s", notes)
	}
	for i, member := range m.target.Members {
		want := fmt.Sprintf("https://etcd-%d.etcd-headless.shop.svc:2380", i)
		if member.Spec.PeerURL != want || !member.Spec.TLS.PeerAutoTLS || member.Annotations[annotationDataDirectory] != "default.etcd" {
			t.Errorf("%s is %+v", member.Name, member.Spec)
		}
	}
}

// Images of other projects have tags such as 3.5.12, 3.5.12-0 or latest.
func TestVersionComesFromEtcdAndNotFromTheImage(t *testing.T) {
	for _, image := range []string{"bitnami/etcd:3.5.12", "registry.k8s.io/etcd:3.5.12-0", "etcd:latest", "etcd:v3.5.12-custom"} {
		w := newWorld(t, func(all map[string]client.Object) {
			for _, o := range all {
				if pod, ok := o.(*corev1.Pod); ok {
					pod.Spec.Containers[0].Image = image
				}
			}
		})
		w.etcd.change = func(s *etcd.Status) { s.Version = "3.5.12" }
		m := w.plan()
		kubetest.Must(t, m.store(t.Context()))
		kubetest.Must(t, w.plan().run(t.Context())) // goes on with what is stored
		c, member := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}
		kubetest.Must(t, w.Get(t.Context(), shop, c))
		kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "etcd-1"}, member))
		if c.Spec.Version != "3.5.12" || member.Spec.Version != "3.5.12" {
			t.Errorf("%s: the cluster has the version %q, and a member %q", image, c.Spec.Version, member.Spec.Version)
		}
	}
}

func TestUnhealthyOrUnsupportedClustersAreRefused(t *testing.T) {
	pod := func(change func(*corev1.Pod)) func(map[string]client.Object) {
		return func(all map[string]client.Object) {
			if p, ok := all["etcd-1"].(*corev1.Pod); ok {
				change(p)
			}
		}
	}
	for name, tc := range map[string]struct {
		objects func(map[string]client.Object)
		status  func(*etcd.Status)
		want    string
	}{
		"a Pod is not ready": {pod(func(p *corev1.Pod) { p.Status.Conditions = nil }), nil, "etcd-1 is not ready"},
		"a Pod is missing": {func(all map[string]client.Object) { delete(all, "etcd-1") }, nil,
			"etcd lists the member 2 (etcd-1), which has no Pod"},
		"a sidecar": {pod(func(p *corev1.Pod) { p.Spec.Containers = append(p.Spec.Containers, corev1.Container{Name: "more"}) }), nil,
			"other containers than etcd"},
		"an old version": {pod(func(p *corev1.Pod) { p.Spec.Containers[0].Image = "etcd:v3.4.30" }), nil,
			"change to etcd 3.5.11 or a later release"},
		"a release candidate": {nil, func(s *etcd.Status) { s.Version = "3.7.0-rc.1" }, "change to etcd 3.5.11 or a later release"},
		"an old version without v in the tag": {pod(func(p *corev1.Pod) { p.Spec.Containers[0].Image = "bitnami/etcd:3.4.30" }),
			func(s *etcd.Status) { s.Version = "3.4.30" }, "etcd-1 runs etcd 3.4.30, which"},
		"data in an emptyDir": {pod(func(p *corev1.Pod) {
			p.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
		}), nil, "etcd-1 does not keep its data in the root of a volume"},
		"a full database": {nil, func(s *etcd.Status) { s.Alarms = []etcd.Alarm{{Type: etcd.AlarmNoSpace}} }, "reports the alarm NOSPACE"},
		"a Pod without a member": {func(all map[string]client.Object) {
			pod, pvc := earlierPod("etcd-3"), &corev1.PersistentVolumeClaim{}
			pod.OwnerReferences = all["etcd-0"].GetOwnerReferences()
			pvc.Namespace, pvc.Name = "shop", "data-etcd-3"
			all["etcd-3"], all["data-etcd-3"] = pod, pvc
		}, nil, "etcd does not list etcd-3 as a member: add the member, or scale the StatefulSet down"},
		"a Helm release": {func(all map[string]client.Object) {
			all["etcd"].SetAnnotations(map[string]string{"meta.helm.sh/release-name": "etcd"})
		}, nil, "comes from a Helm release, which may create it again: remove it from a Helm release in a way that keeps the object"},
	} {
		t.Run(name, func(t *testing.T) {
			s, statuses, err := (apiClient{newWorld(t, tc.objects).Client, dialer{change: tc.status}}).readCluster(t.Context(), shop)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(check(s, statuses, false), "\n"); !strings.Contains(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
