package bed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	operatorLabel   = "app.kubernetes.io/name"
	operatorName    = "etcd-operator"
	operatorProgram = "etcd-operator"
	operatorLease   = "etcd-operator.cozystack.io"
	formerLease     = "aa20b3a9.etcd-operator.cozystack.io" // that of version 0.5, which the leader holds too
)

// ErrNoLeader means that no operator Pod holds the Lease at the moment.
var ErrNoLeader = errors.New("no operator Pod is the leader")

// OperatorPods returns the operator's Pods, except those that are terminating.
func (b *Bed) OperatorPods(ctx context.Context) ([]corev1.Pod, error) {
	var pods corev1.PodList
	if err := b.List(ctx, &pods, client.MatchingLabels{operatorLabel: operatorName}); err != nil {
		return nil, fmt.Errorf("list the operator's Pods: %w", err)
	}
	return slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.DeletionTimestamp != nil }), nil
}

// Leader returns the operator Pod that is the leader, and its Lease.
func (b *Bed) Leader(ctx context.Context) (*corev1.Pod, *coordinationv1.Lease, error) {
	pods, err := b.OperatorPods(ctx)
	if err != nil {
		return nil, nil, err
	}
	for i := range pods {
		p := &pods[i]
		lease := &coordinationv1.Lease{}
		if err := b.Get(ctx, client.ObjectKey{Namespace: p.Namespace, Name: operatorLease}, lease); err != nil {
			return nil, nil, fmt.Errorf("read the operator's Lease: %w", err)
		}
		if holder := lease.Spec.HolderIdentity; holder != nil && strings.HasPrefix(*holder, p.Name+"_") {
			return p, lease, nil
		}
	}
	return nil, nil, ErrNoLeader
}

// KillOperator kills the leading operator with SIGKILL, so that it cannot release its Leases, and returns the name of its Pod. To
// save time, both Leases are then cleared, because they would expire only after 60 s, and the Pod is deleted, because the kubelet
// would restart its container with growing delays.
func (b *Bed) KillOperator(ctx context.Context) (string, error) {
	pod, _, err := b.Leader(ctx)
	if err != nil {
		return "", err
	}
	if err := Signal(pod, operatorProgram, syscall.SIGKILL); err != nil {
		return "", err
	}
	// The patch has no resource version: the killed operator may have renewed a Lease since it was read. No other operator can
	// acquire either Lease before both are free.
	free := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"holderIdentity":""}}`))
	for _, name := range []string{formerLease, operatorLease} {
		lease := &coordinationv1.Lease{Namespace: pod.Namespace, Name: name}
		if err := b.Patch(ctx, lease, free); client.IgnoreNotFound(err) != nil {
			return "", fmt.Errorf("clear the Lease %s of %s: %w", name, pod.Name, err)
		}
	}
	if err := b.Delete(ctx, pod, client.GracePeriodSeconds(0)); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("delete Pod %s: %w", pod.Name, err)
	}
	return pod.Name, nil
}

// OperatorGoroutines returns the number of goroutines of the leading operator.
func (b *Bed) OperatorGoroutines(ctx context.Context) (int, error) {
	pod, _, err := b.Leader(ctx)
	if err != nil {
		return 0, err
	}
	metrics, err := b.fetchOperatorMetrics(ctx, pod)
	if err != nil {
		return 0, err
	}
	var n int
	_, value, _ := strings.Cut(metrics, "\ngo_goroutines ")
	if _, err := fmt.Sscan(value, &n); err != nil {
		return 0, fmt.Errorf("read go_goroutines of Pod %s: %w", pod.Name, err)
	}
	return n, nil
}

// OperatorResident returns the resident memory of the leading operator in bytes.
func (b *Bed) OperatorResident(ctx context.Context) (int64, error) {
	pod, _, err := b.Leader(ctx)
	if err != nil {
		return 0, err
	}
	return Resident(pod, operatorProgram)
}
