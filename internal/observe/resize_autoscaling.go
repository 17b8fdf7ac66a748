package observe

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/autoscaler"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const autoscalerTimeout = 2 * time.Second

// readAutoscaler reads the cluster's VerticalPodAutoscaler. An error does not fail the observation: members just keep their resources.
func (o *Observer) readAutoscaler(ctx context.Context, from client.Reader, s *State) {
	if !s.Cluster.Spec.VerticalAutoscaling {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, max(o.Timeout, autoscalerTimeout))
	defer cancel()
	var err error
	s.Autoscaler, err = autoscaler.Find(ctx, from, s.Cluster, o.Now())
	if s.Autoscaler.Method != "" {
		err = s.Autoscaler.ReadLimitRanges(ctx, from, s.Cluster)
	}
	if err != nil {
		s.Autoscaler.Method = ""
		s.Autoscaler.Obstacle = OneLine("cannot " + err.Error())
	}
}

func (s *State) buildAutoscaling(now time.Time) *model.Autoscaling {
	c := s.Cluster
	if !c.Spec.VerticalAutoscaling {
		return nil
	}
	a := &model.Autoscaling{
		Autoscaler: s.Autoscaler.Autoscaler, SinceChange: s.Autoscaler.Age, NewPolicy: true,
		Requests: amountsOf(intent.WithDefaultRequests(intent.ResourcesOf(c)).Requests), Limits: amountsOf(c.Spec.Resources.Limits),
	}
	if c.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		a.DataMemory = c.Spec.Storage.Size.Value()
	}
	if st := c.Status.Autoscaling; st != nil && st.Time != nil {
		a.Taken = amountsOf(st.Current.Requests)
		a.SinceChange = timeSince(st.Time.Time, now)
		a.NewPolicy = st.PolicyHash != s.Autoscaler.PolicyHash
		a.Untried = !intent.HasRunWithResources(c) && !equality.Semantic.DeepEqual(st.Current, st.Previous)
		if f := intent.FailedRollout(c); f != nil {
			a.AfterFailure = !f.Time.After(st.Time.Time)
		}
		if st.Failure != "" {
			a.Failures = int(st.Failures)
		}
	}
	return a
}

// extraMemory compares the memory of m, which may have been raised after an OOM kill, with the desired memory. A withdrawn recommendation
// does not count as a request for less.
func (ro *RolloutObserver) extraMemory(m *Member) model.ExtraMemory {
	has := m.Object.Spec.Resources
	e := model.ExtraMemory{Marked: intent.KeepsMemory(m.Object)}
	if !e.Marked && kube.IsReady(m.Pod) {
		return e
	}
	st := &ro.cluster.Status
	asked := intent.ResourcesOf(ro.cluster)
	isWithdrawn := st.Autoscaling != nil && st.Autoscaling.Failure != ""
	isRecorded := st.Template != nil && !intent.HasMoreMemory(has, st.Template.Resources)
	resize, isOpen := memberpod.ResizeOf(m.Object, m.Pod)
	e.Offered = intent.HasMoreMemory(asked, has)
	e.TooMuch = hasTemplateFailed(ro.cluster) && kube.NoMemory.IsIn(intent.FailedRollout(ro.cluster).Message)
	asksForLess := intent.HasMoreMemory(has, asked) && !isWithdrawn
	e.Lowered = e.Marked && asksForLess && st.Template != nil && intent.HasMoreMemory(asked, st.Template.Resources)
	e.Outdated = isRecorded || asksForLess
	e.RestartedRepeatedly = crashesOf(m.Pod) > 1
	e.ResizeNotRequested = isOpen && resize.Asked.IsZero()
	return e
}

func amountsOf(list corev1.ResourceList) (a model.Amounts) {
	for i, name := range intent.Resizable {
		a[i] = intent.Amount(name, list[name])
	}
	return a
}

func crashesOf(pod *corev1.Pod) int32 {
	if status := memberpod.EtcdStatus(pod); status != nil {
		return memberpod.Crashes(pod, *status)
	}
	return 0
}
