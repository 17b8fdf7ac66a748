package intent

import (
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Resizable are the resources that Kubernetes can change in a running Pod, in the order of plan.Amounts.
var Resizable = []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory}

// MaxAmount is more than any node has, and small enough to calculate with.
const MaxAmount = 1 << 50

// Amount returns CPU in millicores, and memory in bytes.
func Amount(name corev1.ResourceName, q resource.Quantity) int64 {
	if name == corev1.ResourceCPU {
		return q.MilliValue()
	}
	return q.Value()
}

// Quantity is the inverse of Amount.
func Quantity(name corev1.ResourceName, amount int64) resource.Quantity {
	if name == corev1.ResourceCPU {
		return *resource.NewMilliQuantity(amount, resource.DecimalSI)
	}
	return *resource.NewQuantity(amount, resource.BinarySI)
}

// ResourcesOf returns the resources for the members of c: spec.resources, with the recommendation that the status records.
func ResourcesOf(c *v1alpha2.EtcdCluster) corev1.ResourceRequirements {
	a := c.Status.Autoscaling
	if !c.Spec.VerticalAutoscaling || a == nil || len(a.Current.Requests) == 0 {
		return *c.Spec.Resources.DeepCopy()
	}
	r := WithDefaultRequests(c.Spec.Resources)
	for name, request := range a.Current.Requests {
		switch limit, before := Amount(name, r.Limits[name]), Amount(name, r.Requests[name]); {
		case limit == 0:
		case a.Current.ScalesLimits && before > 0:
			scaled := math.Round(float64(limit) / float64(before) * float64(Amount(name, request)))
			r.Limits[name] = Quantity(name, int64(min(scaled, MaxAmount)))
		case Amount(name, request) > limit:
			request = r.Limits[name]
		}
		r.Requests[name] = request.DeepCopy()
	}
	return r
}

// RecommendationIn is the inverse of ResourcesOf: it derives the autoscaler's recommendation from the resources of m.
func RecommendationIn(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) v1alpha2.Recommendation {
	spec, has := WithDefaultRequests(c.Spec.Resources), WithDefaultRequests(m.Spec.Resources)
	r := v1alpha2.Recommendation{Requests: corev1.ResourceList{}, ScalesLimits: !equality.Semantic.DeepEqual(spec.Limits, has.Limits)}
	for _, name := range Resizable {
		if request, set := has.Requests[name]; set && !request.Equal(spec.Requests[name]) {
			r.Requests[name] = request
		}
	}
	return r
}

// WithDefaultRequests returns a copy of r with the requests for CPU and memory that the operator and the API server add to a new Pod.
func WithDefaultRequests(r corev1.ResourceRequirements) corev1.ResourceRequirements {
	r = Resources(&v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{Resources: r}})
	if r.Requests == nil {
		r.Requests = corev1.ResourceList{}
	}
	for _, name := range Resizable {
		_, requested := r.Requests[name]
		if limit, limited := r.Limits[name]; limited && !requested {
			r.Requests[name] = limit
		}
	}
	return r
}

// ResourcesHash identifies requests and limits.
func ResourcesHash(r corev1.ResourceRequirements) string {
	return TemplateHash(v1alpha2.MemberTemplate{Resources: r})
}

// IsAutoscaled reports whether the last change of the members' resources came from an autoscaler, and not from the spec.
func IsAutoscaled(c *v1alpha2.EtcdCluster) bool {
	a := c.Status.Autoscaling
	return c.Spec.VerticalAutoscaling && a != nil && a.ResourcesHash == ResourcesHash(c.Spec.Resources)
}

// HasRunWithResources reports whether all members have run with the resources that they should have.
func HasRunWithResources(c *v1alpha2.EtcdCluster) bool {
	return c.Status.Template != nil && ResourcesHash(c.Status.Template.Resources) == ResourcesHash(ResourcesOf(c))
}

// WithoutUntriedRecommendation is ResourcesOf with the last recommendation that members have run with.
func WithoutUntriedRecommendation(c *v1alpha2.EtcdCluster) corev1.ResourceRequirements {
	c = c.DeepCopy()
	if a := c.Status.Autoscaling; a != nil {
		a.Current = a.Previous
	}
	return ResourcesOf(c)
}
