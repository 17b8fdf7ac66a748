package autoscaler

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const ref = "targetRef: {apiVersion: etcd-operator.cozystack.io/v1alpha2, kind: EtcdCluster, name: demo}, "

var demo = &v1alpha2.EtcdCluster{Name: "demo"}

// find chooses among autoscalers with these specs. From the oldest one on, they are called z, y, x and so on.
func find(t *testing.T, specs ...string) Found {
	t.Helper()
	c := kubetest.Intercept(kubetest.NewClient(), func(r kubetest.Request, _ func() error) error {
		list := r.Object.(*unstructured.UnstructuredList)
		for i, spec := range specs {
			var o unstructured.Unstructured
			kubetest.Must(t, yaml.Unmarshal([]byte("{spec: {"+spec+"}, status: {recommendation: {containerRecommendations: ["+
				"{containerName: etcd, target: {cpu: 2, memory: 1Gi}}, {containerName: proxy, target: {cpu: 9}}]}}}"), &o.Object))
			o.SetName(string(rune('z' - i)))
			o.SetCreationTimestamp(metav1.Unix(int64(i), 0))
			list.Items = append(list.Items, o)
		}
		return nil
	})
	f, err := Find(t.Context(), c, demo, time.Unix(0, 0))
	kubetest.Must(t, err)
	return f
}

func TestPoliciesAreRead(t *testing.T) {
	got := find(t, ref+`updatePolicy: {minReplicas: 4,
  evictionRequirements: [{resources: [memory], changeRequirement: TargetHigherThanRequests}]},
  resourcePolicy: {containerPolicies: [{containerName: etcd, controlledResources: [cpu], controlledValues: RequestsOnly,
  minAllowed: {cpu: 50m}, maxAllowed: {cpu: 100P}}, {containerName: "*", mode: "Off"}]}`)
	want := model.Autoscaler{
		Name: "z", Method: model.InPlaceOnly, Target: model.Amounts{2000}, Min: model.Amounts{50}, Max: model.Amounts{1 << 50},
		Requirements: []model.ChangeRequirement{{Resources: []int{model.Memory}, Higher: true}},
	}
	if diff := cmp.Diff(want, got.Autoscaler); diff != "" {
		t.Error(diff)
	}
}

func TestUnusableAutoscalerIsExplainedAndNotFollowed(t *testing.T) {
	policy := func(text string) string {
		return ref + `resourcePolicy: {containerPolicies: [{containerName: "*", ` + text + "}]}"
	}
	for spec, want := range map[string]string{
		ref + `updatePolicy: {updateMode: "Off"}`:   "mode Off",
		ref + `updatePolicy: {updateMode: Soon}`:    `unknown updateMode "Soon"`,
		policy(`mode: "Off"`):                       "mode Off",
		policy(`controlledResources: []`):           "recommends nothing",
		policy(`maxAllowed: {cpu: "1e-999999999"}`): "not an amount",
		policy(`maxAllowed: {cpu: "-1"}`):           "not an amount",
		strings.Replace(ref, "demo", "other", 1):    "no VerticalPodAutoscaler",
		strings.Replace(ref, "cozystack", "x", 1):   "no VerticalPodAutoscaler",
	} {
		if f := find(t, spec); f.Method != "" || !strings.Contains(f.Message(), want) {
			t.Errorf("%s: got %+v, want %q", spec, f, want)
		}
	}
}

func TestOldestAutoscalerThatIsNotOffCounts(t *testing.T) {
	got := find(t, ref+`updatePolicy: {updateMode: "Off"}`, ref, ref).Message()
	if got != "the operator follows the VerticalPodAutoscaler y; newer ones have no effect: x" {
		t.Error(got)
	}
}

func TestMissingDefinitionIsNoError(t *testing.T) {
	_, err := Find(t.Context(), kubetest.Refuse[any](kubetest.NewClient(), kubetest.List, &meta.NoKindMatchError{}), demo, time.Time{})
	kubetest.Must(t, err)
}
