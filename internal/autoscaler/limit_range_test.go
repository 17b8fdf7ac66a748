package autoscaler

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestLimitRangesBoundTheRequests(t *testing.T) {
	const doubled = "{requests: {memory: 100Mi}, limits: {memory: 200Mi}}"
	for name, tc := range map[string]struct {
		resources, limits string
		scales            bool
		least, most       int64 // in MiB
	}{
		"none":             {doubled, "[]", true, 0, 0},
		"a scaled limit":   {doubled, "[{type: Container, min: {memory: 50Mi}, max: {memory: 800Mi}}]", true, 50, 400},
		"the lower of two": {doubled, "[{type: Pod, max: {memory: 600Mi}}, {type: Container, max: {memory: 1Gi}}, {type: Pod}]", true, 0, 300},
		"a ratio":          {doubled, "[{type: Container, maxLimitRequestRatio: {memory: 4}}]", false, 50, 200},
		"a default limit":  {"{}", "[{type: Container, default: {memory: 512Mi}, max: {memory: 1Gi}}]", true, 0, 512},
		"for a volume":     {doubled, "[{type: PersistentVolumeClaim, max: {memory: 1Mi}}]", true, 0, 0},
	} {
		c := demo.DeepCopy()
		kubetest.Must(t, yaml.Unmarshal([]byte(tc.resources), &c.Spec.Resources))
		var limitRange corev1.LimitRange
		kubetest.Must(t, yaml.Unmarshal([]byte("{metadata: {name: r}, spec: {limits: "+tc.limits+"}}"), &limitRange))
		f := Found{ScalesLimits: tc.scales}
		kubetest.Must(t, f.ReadLimitRanges(t.Context(), kubetest.NewClient(&limitRange), c))
		if f.LeastAdmitted != (model.Amounts{0, tc.least << 20}) || f.MostAdmitted != (model.Amounts{0, tc.most << 20}) {
			t.Errorf("%s: from %v to %v, want %d to %d MiB", name, f.LeastAdmitted, f.MostAdmitted, tc.least, tc.most)
		}
	}
}
