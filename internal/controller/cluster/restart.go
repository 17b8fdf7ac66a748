package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// beginRestart records a container restart in the status, and then in the EtcdMember. The EtcdMember keeps its entry even if the restart
// never happens, so that it is not planned again.
func (r *Reconciler) beginRestart(ctx context.Context, s *observe.State, m *observe.Member) error {
	record := &v1alpha2.ContainerRestart{
		Member: m.Object.Name, Time: metav1.NewTime(r.Now()), PodUID: string(m.Pod.UID), RestartCount: memberpod.EtcdStatus(m.Pod).RestartCount,
	}
	if err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.ContainerRestart = record }); err != nil {
		return err
	}
	return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { intent.RecordContainerRestart(o, r.Now()) })
}

// annotatePod fails with a conflict if the Pod has changed since it was observed.
func (r *Reconciler) annotatePod(ctx context.Context, pod *corev1.Pod, annotate func(*corev1.Pod)) error {
	changed := pod.DeepCopy()
	annotate(changed)
	if err := kube.Patch(ctx, r.Client, pod, changed); err != nil {
		return fmt.Errorf("annotate Pod %s: %w", pod.Name, err)
	}
	return nil
}
