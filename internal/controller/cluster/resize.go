package cluster

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// +kubebuilder:rbac:groups="",resources=pods;pods/resize,verbs=patch

// resizePod requests an in-place resize of the Pod of m, and records the result. The request is idempotent, so a crash in between is safe.
func (r *Reconciler) resizePod(ctx context.Context, m *observe.Member) error {
	patch := client.StrategicMergeFrom(m.Pod, client.MergeFromWithOptimisticLock{})
	pod := memberpod.WithSizeOf(m.Object, m.Pod, true)
	err := r.Client.SubResource("resize").Patch(ctx, pod, patch)
	if kube.IsRefusal(err) { // Kubernetes resizes init containers only since 1.36
		pod = memberpod.WithSizeOf(m.Object, m.Pod, false)
		err = r.Client.SubResource("resize").Patch(ctx, pod, patch)
	}
	record, _ := memberpod.ResizeOf(m.Object, m.Pod)
	record.Asked = r.Now()
	record.Refusal = ""
	switch {
	case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err): // if the Pod itself is gone, the record has no effect
		record.Refusal = "Kubernetes does not resize Pods"
	case kube.IsRefusal(err):
		record.Refusal = observe.OneLine(kube.Message(err))
	case err != nil:
		return fmt.Errorf("resize Pod %s: %w", pod.Name, err)
	case !memberpod.AsksForSize(m.Object, pod):
		record.Refusal = "a webhook or a policy has changed the request"
	}
	return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { intent.RecordResize(o, record) })
}

// finishResize marks the Pod as resized, and then clears the annotation of the EtcdMember. After a crash in between, the step is repeated.
func (r *Reconciler) finishResize(ctx context.Context, m *observe.Member) error {
	pod := m.Pod.DeepCopy()
	memberpod.MarkResized(m.Object, pod)
	if err := kube.Patch(ctx, r.Client, m.Pod, pod); err != nil {
		return fmt.Errorf("annotate Pod %s: %w", pod.Name, err)
	}
	return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { delete(o.Annotations, v1alpha2.AnnotationResize) })
}

func (r *Reconciler) takeRecommendation(ctx context.Context, s *observe.State, step model.TakeRecommendation) error {
	a := autoscalingStatus(s, r.Now())
	a.Current = v1alpha2.Recommendation{Requests: corev1.ResourceList{}, ScalesLimits: step.ScalesLimits}
	for i, name := range intent.Resizable {
		if step.Requests[i] > 0 {
			a.Current.Requests[name] = intent.Quantity(name, step.Requests[i])
		}
	}
	a.Method = string(step.Method)
	a.Time = &metav1.Time{Time: r.Now()}
	a.Failure = ""
	a.PolicyHash = s.Autoscaler.PolicyHash
	a.ResourcesHash = intent.ResourcesHash(s.Cluster.Spec.Resources)
	after := s.Cluster.DeepCopy()
	after.Status.Autoscaling = a
	if f := intent.FailedRollout(after); f != nil && f.Template == intent.TemplateHash(intent.Template(s.Cluster)) {
		f.Template = intent.TemplateHash(intent.Template(after)) // more memory is no reason to try failed settings again
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { *st = after.Status })
}

func (r *Reconciler) withdrawRecommendation(ctx context.Context, s *observe.State, why string) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		a := st.Autoscaling
		keepTestedMemory(a, st.Template)
		a.Current = *a.Previous.DeepCopy()
		a.Time = &metav1.Time{Time: r.Now()}
		a.Failure = why
		a.Failures++
	})
}

// keepTestedMemory keeps the recommended memory when a recommendation is withdrawn, if all members have already run with that memory.
func keepTestedMemory(a *v1alpha2.AutoscalingStatus, recorded *v1alpha2.MemberTemplate) {
	memory, recommended := a.Current.Requests[corev1.ResourceMemory]
	if !recommended || recorded == nil || !recorded.Resources.Requests.Memory().Equal(memory) {
		return
	}
	if a.Previous.Requests == nil {
		a.Previous = v1alpha2.Recommendation{Requests: corev1.ResourceList{}, ScalesLimits: a.Current.ScalesLimits}
	}
	a.Previous.Requests[corev1.ResourceMemory] = memory
}

// autoscalingStatus returns status.autoscaling. A recommendation that all members have run with becomes the rollback target.
func autoscalingStatus(s *observe.State, now time.Time) *v1alpha2.AutoscalingStatus {
	if !s.Cluster.Spec.VerticalAutoscaling {
		return nil
	}
	a := s.Cluster.Status.Autoscaling.DeepCopy()
	if a == nil {
		return firstAutoscalingStatus(s, now)
	}
	if !intent.IsAutoscaled(s.Cluster) {
		a.ResourcesHash = ""
	}
	if intent.HasRunWithResources(s.Cluster) && a.Failure == "" {
		a.Previous = *a.Current.DeepCopy()
		a.Failures = 0
	}
	a.Autoscaler = ""
	a.Message = s.Autoscaler.Message()
	if s.Autoscaler.Obstacle == "" {
		a.Autoscaler = s.Autoscaler.Name
	}
	intent.ClampFuture(metav1.NewTime(now), a.Time)
	return a
}

// firstAutoscalingStatus takes the recommendation from the members if the status was lost. The memory of the spec may be far too little.
func firstAutoscalingStatus(s *observe.State, now time.Time) *v1alpha2.AutoscalingStatus {
	a := &v1alpha2.AutoscalingStatus{Message: s.Autoscaler.Message()}
	if s.Cluster.Status.Template != nil || len(s.Members) == 0 {
		return a
	}
	a.Current = intent.RecommendationIn(s.Cluster, s.Members[0].Object)
	if len(a.Current.Requests) > 0 {
		a.Previous = *a.Current.DeepCopy()
		a.Method = string(model.InPlaceOnly)
		a.Time = &metav1.Time{Time: now}
		a.ResourcesHash = intent.ResourcesHash(s.Cluster.Spec.Resources)
	}
	return a
}
