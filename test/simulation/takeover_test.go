package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/storage"
)

const inheritedFinalizer = "etcd-operator.cozystack.io/member-cleanup"

// inheritCluster rewrites the objects of the running cluster so that they look as if version 0.5 of the operator had created them.
func inheritCluster(w *world) {
	ctx := context.Background()
	w.recordIdentities()
	w.forgetPeerDefault()
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{
		ClusterID: c.Status.ClusterID, ClusterToken: c.Status.ClusterToken, ReadyMembers: c.Status.ReadyMembers,
	}
	w.must(w.store.Status().Update(ctx, c))
	for _, m := range w.members() {
		w.inheritMember(&m)
	}
	everyPod := map[string]string{v1alpha2.LabelCluster: demo.Name}
	var services corev1.ServiceList
	w.must(w.store.List(ctx, &services))
	for i := range services.Items {
		services.Items[i].Labels, services.Items[i].Spec.Selector = inheritedLabels(""), everyPod
		w.must(w.store.Update(ctx, &services.Items[i]))
	}
	var budgets policyv1.PodDisruptionBudgetList
	w.must(w.store.List(ctx, &budgets))
	for i := range budgets.Items {
		budgets.Items[i].Labels, budgets.Items[i].Spec.Selector.MatchLabels = inheritedLabels(""), everyPod
		w.must(w.store.Update(ctx, &budgets.Items[i]))
	}
	w.syncCache()
}

func inheritedLabels(member string) map[string]string {
	labels := map[string]string{
		"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": demo.Name, "app.kubernetes.io/managed-by": "etcd-operator",
		v1alpha2.LabelCluster: demo.Name,
	}
	if member != "" {
		labels["app.kubernetes.io/component"] = member
	}
	return labels
}

// inheritMember gives an EtcdMember, its Pod and its volume the form of version 0.5. The Pod has no launcher, and the data is at the root
// of the volume, without the launcher's marker file.
func (w *world) inheritMember(m *v1alpha2.EtcdMember) {
	w.t.Helper()
	ctx, key := context.Background(), client.ObjectKeyFromObject(m)
	pod, claim := &corev1.Pod{}, &corev1.PersistentVolumeClaim{}
	w.must(client.IgnoreNotFound(w.store.Get(ctx, key, pod)))
	w.must(client.IgnoreNotFound(w.store.Get(ctx, client.ObjectKey{Namespace: namespace, Name: identity.PVCName(m.Name)}, claim)))
	m.Labels, m.Annotations, m.Finalizers = inheritedLabels(m.Name), nil, []string{inheritedFinalizer}
	m.Spec.PeerURL, m.Spec.Start = "", 0
	m.Status = v1alpha2.EtcdMemberStatus{
		MemberID: fmt.Sprintf("%016x", observe.ParseID(m.Status.MemberID)), IsVoter: m.Status.IsVoter,
		PodName: m.Status.PodName, PodUID: m.Status.PodUID, PVCName: m.Status.PVCName, Version: m.Status.Version, Replicas: 1,
	}
	status := m.Status
	w.must(w.store.Update(ctx, m))
	m.Status = status
	w.must(w.store.Status().Update(ctx, m))
	if pod.UID != "" {
		pod.Labels, pod.Annotations = inheritedLabels(m.Name), nil
		pod.Labels[v1alpha2.LabelRole] = v1alpha2.RoleVoter
		etcd := &pod.Spec.Containers[0]
		_, flags, _ := strings.Cut(strings.Join(etcd.Args, " "), " -- ")
		flags = strings.ReplaceAll(flags, storage.DataDir, storage.DataRoot)
		etcd.Command, etcd.Args = strings.Fields(strings.Replace(flags, "/usr/local/bin/etcd", "etcd", 1)), nil
		pod.Spec.InitContainers = nil
		w.must(w.store.Update(ctx, pod))
	}
	if claim.UID != "" {
		claim.Labels, claim.Annotations = inheritedLabels(m.Name), nil
		claim.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(m, v1alpha2.GroupVersion.WithKind("EtcdMember"))}
		w.must(w.store.Update(ctx, claim))
		delete(w.kubelet.markers, claim.UID)
		w.kubelet.inherited[claim.UID] = true
	}
	w.inheritedPods = append(w.inheritedPods, string(pod.UID))
}

func isTakenOver(w *world) bool {
	record := w.cluster().Status.TakeOver
	return record != nil && record.Phase == v1alpha2.TakeOverComplete && w.ready()
}

// verifyInheritedMembers requires that no Pod was restarted. Then all members restart and go on with their data.
func (w *world) verifyInheritedMembers() {
	w.t.Helper()
	var pods corev1.PodList
	w.must(w.store.List(context.Background(), &pods))
	for _, pod := range pods.Items {
		if !slices.Contains(w.inheritedPods, string(pod.UID)) {
			w.t.Fatalf("the Pod of %s was restarted", pod.Name)
		}
	}
	w.verifySameMembers()
	w.requestRestart()
	w.waitFor("all members have restarted", func() bool {
		w.must(w.store.List(context.Background(), &pods))
		restarted := !slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool { return slices.Contains(w.inheritedPods, string(p.UID)) })
		return restarted && w.ready()
	})
	w.verifySameMembers()
}

// deletePodWhileInheriting deletes a Pod before the operator has recorded anything.
func deletePodWhileInheriting(w *world) {
	inheritCluster(w)
	deleteRandomPod(w)
}

func pauseAndInherit(w *world) {
	w.scale(0)
	w.waitFor("the cluster is paused", w.ready)
	inheritCluster(w)
}

func (w *world) requestRestart() {
	w.t.Helper()
	c := w.cluster()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, w.clock.Now().Format("15:04:05"))
	w.must(w.store.Update(context.Background(), c))
}
