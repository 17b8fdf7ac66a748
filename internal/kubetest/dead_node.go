package kubetest

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// DeadNode is the node whose Pods EvictFromDeadNode affects.
const DeadNode = "dead"

// EvictFromDeadNode returns a client on which the Pods of DeadNode are terminating since a time. Only a force-delete removes them.
func EvictFromDeadNode(fake client.Client, since time.Time) client.WithWatch {
	evict := func(pod *corev1.Pod) {
		if pod.Spec.NodeName == DeadNode {
			pod.DeletionTimestamp = &metav1.Time{Time: since}
			pod.DeletionGracePeriodSeconds = new(int64(1))
		}
	}
	return interceptor.NewClient(fake.(client.WithWatch), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			err := c.Get(ctx, key, o, opts...)
			if pod, isPod := o.(*corev1.Pod); isPod {
				evict(pod)
			}
			return err
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			err := c.List(ctx, list, opts...)
			if pods, arePods := list.(*corev1.PodList); arePods {
				for i := range pods.Items {
					evict(&pods.Items[i])
				}
			}
			return err
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			isForced := ptr.Deref(new(client.DeleteOptions).ApplyOptions(opts).GracePeriodSeconds, 1) == 0
			if pod, isPod := o.(*corev1.Pod); isPod && pod.Spec.NodeName == DeadNode && !isForced {
				return nil
			}
			return c.Delete(ctx, o, opts...)
		},
	})
}
