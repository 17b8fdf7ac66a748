//go:build robustness

package robustness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// client returns a client for only this member. It is kept, because creating one is slower than using it.
func (r *podRunner) client() (*clientv3.Client, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.network == nil {
		return nil, fmt.Errorf("%s has no address", r.name)
	}
	if r.etcd == nil {
		c, err := r.k.w.dialerOf(rootUser)(r.k.w.clientURL(r.network.ip))
		if err != nil {
			return nil, err
		}
		r.etcd = c
	}
	return r.etcd, nil
}

// queryStatus returns the status of this member.
func (r *podRunner) queryStatus(ctx context.Context) (*clientv3.StatusResponse, error) {
	c, err := r.client()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return c.Status(ctx, c.Endpoints()[0])
}

// listMembers returns the member list from any member that has a quorum.
func (k *kubelet) listMembers(ctx context.Context) (*clientv3.MemberListResponse, error) {
	err := errors.New("no member runs")
	for _, r := range k.all() {
		if p := r.process(); !r.isRunning() || p.frozen.Load() {
			continue
		}
		var c *clientv3.Client
		if c, err = r.client(); err != nil {
			continue
		}
		var list *clientv3.MemberListResponse
		limited, cancel := context.WithTimeout(ctx, time.Second)
		list, err = c.MemberList(limited)
		cancel()
		if err == nil {
			return list, nil
		}
	}
	return nil, fmt.Errorf("list members: %w", err)
}

// reportStatus writes the status of a scheduled Pod.
func (r *podRunner) reportStatus(ctx context.Context) {
	r.mu.Lock()
	ready := r.podReady
	r.mu.Unlock()
	now := metav1.Now()
	of := func(kind corev1.PodConditionType, is bool) corev1.PodCondition {
		c := corev1.PodCondition{Type: kind, Status: corev1.ConditionFalse, LastTransitionTime: now}
		if is {
			c.Status = corev1.ConditionTrue
		}
		return c
	}
	phase := corev1.PodPending
	if r.current != nil {
		phase = corev1.PodRunning
	}
	r.writeStatus(ctx, phase, []corev1.PodCondition{
		of(corev1.PodScheduled, true), of(corev1.PodInitialized, phase == corev1.PodRunning), of(corev1.ContainersReady, ready),
		of(corev1.PodReady, ready),
	})
}

func (r *podRunner) writeStatus(ctx context.Context, phase corev1.PodPhase, conditions []corev1.PodCondition) {
	if r.k.isOff(r.node()) || r.isGone() {
		return
	}
	r.mu.Lock()
	status := r.status.DeepCopy()
	status.Ready = r.podReady
	r.mu.Unlock()
	pod := r.currentPod()
	status.Image, status.ImageID = pod.Spec.Containers[0].Image, "image"
	change := map[string]any{"phase": phase, "conditions": conditions}
	if phase == corev1.PodRunning || status.State.Waiting != nil {
		change["containerStatuses"] = []corev1.ContainerStatus{*status}
	}
	if address := r.address(); address != "" {
		change["podIP"], change["podIPs"] = address, []corev1.PodIP{{IP: address}}
		change["hostIP"] = hostIP
	}
	o := &corev1.Pod{Namespace: pod.Namespace, Name: pod.Name}
	body := map[string]any{"metadata": map[string]any{"uid": pod.UID}, "status": change}
	if err := send(ctx, r.k.w.h.kube.Status().Patch, o, body); client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
		r.k.w.logf("kubelet: report %s: %v", r.name, err)
	}
}

// patch applies a merge patch to an object.
func patch(ctx context.Context, c client.Client, o client.Object, change map[string]any) error {
	text, err := json.Marshal(change)
	if err != nil {
		return err
	}
	return c.Patch(ctx, o, client.RawPatch(types.MergePatchType, text))
}

func patchStatus(ctx context.Context, c client.Client, o client.Object, status map[string]any) error {
	return send(ctx, c.Status().Patch, o, map[string]any{"status": status})
}

type statusPatch func(context.Context, client.Object, client.Patch, ...client.SubResourcePatchOption) error

func send(ctx context.Context, to statusPatch, o client.Object, body map[string]any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encode status: %w", err)
	}
	return to(ctx, o, client.RawPatch(types.MergePatchType, text))
}
