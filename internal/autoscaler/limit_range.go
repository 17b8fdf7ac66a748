package autoscaler

import (
	"cmp"
	"context"
	"fmt"
	"math"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// +kubebuilder:rbac:groups="",resources=limitranges,verbs=list

// ReadLimitRanges sets the range of requests that the namespace admits. A VPA caps its values only when it applies them itself, so its
// status may exceed the range. A missing RBAC permission is ignored: Kubernetes then rejects such values later.
func (f *Found) ReadLimitRanges(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) error {
	var list corev1.LimitRangeList
	if err := from.List(ctx, &list, client.InNamespace(c.Namespace)); err != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("list LimitRanges: %w", err)
	}
	spec := intent.WithDefaultRequests(c.Spec.Resources)
	for _, limitRange := range list.Items {
		for _, item := range limitRange.Spec.Limits {
			if item.Type != corev1.LimitTypeContainer && item.Type != corev1.LimitTypePod {
				continue
			}
			for i, name := range intent.Resizable {
				least, most := admitted(item, name, spec, f.ScalesLimits)
				f.LeastAdmitted[i] = max(f.LeastAdmitted[i], least)
				f.MostAdmitted[i] = min(cmp.Or(f.MostAdmitted[i], most), cmp.Or(most, math.MaxInt64))
			}
		}
	}
	return nil
}

// admitted returns the range of requests that item allows for one resource. 0 means no bound.
func admitted(item corev1.LimitRangeItem, name corev1.ResourceName, spec corev1.ResourceRequirements, scales bool) (least, most int64) {
	amount := func(list corev1.ResourceList) int64 { return intent.Amount(name, list[name]) }
	request := amount(spec.Requests)
	limit := amount(spec.Limits)
	if scales && limit > 0 && request > 0 { // the limit grows with the request, and reaches the maximum first
		return amount(item.Min), int64(float64(amount(item.Max)) / (float64(limit) / float64(request)))
	}
	limit = cmp.Or(limit, amount(item.Default))
	if ratio := item.MaxLimitRequestRatio[name]; !ratio.IsZero() {
		least = int64(math.Ceil(float64(limit) / ratio.AsApproximateFloat64()))
	}
	return max(least, amount(item.Min)), cmp.Or(limit, amount(item.Max))
}
