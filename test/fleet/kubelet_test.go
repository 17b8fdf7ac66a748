//go:build bench

package fleet

import (
	"context"
	"errors"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// podStep is the time between the steps of a Pod: bound, running, ready.
const podStep = 500 * time.Millisecond

// kubelet plays scheduler, provisioner and kubelets. Each member of a cluster has a node in another zone.
type kubelet struct {
	world   *world
	pods    cache.Cache
	created sync.Map // when the last Pod of each name appeared
}

func startKubelet(w *world, config *rest.Config) *kubelet {
	for _, ordinal := range []string{"1", "2", "3"} {
		name := "node-" + ordinal
		node := &corev1.Node{}
		node.Name, node.Labels = name, map[string]string{corev1.LabelHostname: name, corev1.LabelTopologyZone: "zone-" + ordinal}
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
		w.must(w.kube.Create(w.Context(), node))
		node.Spec.Taints = nil // the API server marks every new node as not ready
		w.must(w.kube.Update(w.Context(), node))
	}
	pods, err := cache.New(config, cache.Options{DefaultTransform: cache.TransformStripManagedFields()})
	w.must(err)
	informer, err := pods.GetInformer(w.Context(), &corev1.Pod{})
	w.must(err)
	k, queue := &kubelet{world: w, pods: pods}, workqueue.NewTypedDelayingQueue[client.ObjectKey]()
	w.Cleanup(queue.ShutDown)
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: func(o any) {
		k.created.Store(o.(*corev1.Pod).Name, time.Now())
		queue.Add(client.ObjectKeyFromObject(o.(*corev1.Pod)))
	}})
	w.must(err)
	go func() { _ = pods.Start(w.Context()) }()
	for range 4 {
		go func() {
			for key, ended := queue.Get(); !ended; key, ended = queue.Get() {
				if ready, err := k.advance(w.Context(), key); !ready || err != nil {
					queue.AddAfter(key, podStep)
				}
				queue.Done(key)
			}
		}()
	}
	return k
}

// advance takes the next step for a Pod.
func (k *kubelet) advance(ctx context.Context, key client.ObjectKey) (ready bool, err error) {
	pod := &corev1.Pod{}
	if err := k.pods.Get(ctx, key, pod); err != nil || memberpod.IsGated(pod) {
		return false, err
	}
	if pod.Spec.NodeName == "" {
		return false, k.bind(ctx, pod)
	}
	m, err := k.world.members.ensure(pod)
	before := memberpod.EtcdStatus(pod)
	if err != nil || before != nil && before.Ready { // a copy is ready from the start
		return true, err
	}
	if before != nil && !m.process.Ready() {
		return false, nil
	}
	setRunning(pod, k.world.ip, before != nil)
	return before != nil, k.world.kube.Status().Update(ctx, pod)
}

func (k *kubelet) bind(ctx context.Context, pod *corev1.Pod) error {
	kube, claim := k.world.kube, &corev1.PersistentVolumeClaim{}
	if err := kube.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: identity.PVCName(pod.Name)}, claim); err != nil {
		return err
	}
	claim.Spec.VolumeName = "pvc-" + string(claim.UID)
	err := kube.Update(ctx, claim)
	claim.Status.Phase, claim.Status.AccessModes = corev1.ClaimBound, claim.Spec.AccessModes
	claim.Status.Capacity = claim.Spec.Resources.Requests
	if err := errors.Join(err, kube.Status().Update(ctx, claim)); err != nil {
		return err
	}
	return kube.SubResource("binding").Create(ctx, pod, &corev1.Binding{
		Name: pod.Name, Target: corev1.ObjectReference{Name: "node-" + pod.Labels[v1alpha2.LabelOrdinal]},
	})
}

// setRunning writes about as much into the status as a kubelet does, because the operator's memory depends on that.
func setRunning(pod *corev1.Pod, ip string, ready bool) {
	now, s := metav1.Now(), &pod.Status
	*s = corev1.PodStatus{Phase: corev1.PodRunning, QOSClass: s.QOSClass, HostIP: ip, PodIP: ip, StartTime: &now}
	for _, kind := range []corev1.PodConditionType{
		corev1.PodReadyToStartContainers, corev1.PodInitialized, corev1.PodReady, corev1.ContainersReady, corev1.PodScheduled,
	} {
		c := corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: now}
		if !ready && (kind == corev1.PodReady || kind == corev1.ContainersReady) {
			c.Status = corev1.ConditionFalse
		}
		s.Conditions = append(s.Conditions, c)
	}
	statusOf := func(c corev1.Container, state corev1.ContainerState) corev1.ContainerStatus {
		return corev1.ContainerStatus{
			Name: c.Name, Image: c.Image, ImageID: c.Image, ContainerID: "simulated://" + c.Name + string(pod.UID), State: state,
			Ready: ready, Started: &ready, Resources: &c.Resources, AllocatedResources: c.Resources.Requests,
		}
	}
	for _, c := range pod.Spec.InitContainers {
		ended := &corev1.ContainerStateTerminated{Reason: "Completed", StartedAt: now, FinishedAt: now}
		s.InitContainerStatuses = append(s.InitContainerStatuses, statusOf(c, corev1.ContainerState{Terminated: ended}))
	}
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}}
	s.ContainerStatuses = []corev1.ContainerStatus{statusOf(pod.Spec.Containers[0], running)}
}
