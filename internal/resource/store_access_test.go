package resource

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func TestAWorkloadIdentityGetsATokenForItsCloud(t *testing.T) {
	pool := &v1alpha2.GoogleIdentity{ServiceAccountName: "s", Provider: "p"}
	for audience, at := range map[string]v1alpha2.SnapshotLocation{
		"api://AzureADTokenExchange":   {Azure: &v1alpha2.AzureLocation{WorkloadIdentity: &v1alpha2.AzureIdentity{ServiceAccountName: "s"}}},
		"https://iam.googleapis.com/p": {GCS: &v1alpha2.GCSLocation{WorkloadIdentity: pool}},
	} {
		pod := &corev1.PodSpec{Containers: []corev1.Container{{}}}
		addStoreAccess(pod, at, true)
		makeSecretsOptional(pod)
		if text, _ := json.Marshal(pod); pod.ServiceAccountName != "s" || !strings.Contains(string(text), `"audience":"`+audience+`"`) {
			t.Errorf("no token for %s in %s", audience, text)
		}
	}
}

func TestEveryStoreGetsItsSecretsMounted(t *testing.T) {
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		var shortLived, longRunning corev1.PodSpec
		shortLived.Containers = []corev1.Container{{}}
		longRunning.Containers = []corev1.Container{{}}
		addStoreAccess(&shortLived, s.At, true)
		addRotatableStoreAccess(&longRunning, s.At)
		for kind, pod := range map[string]corev1.PodSpec{"short-lived": shortLived, "long-running": longRunning} {
			text, _ := json.Marshal(pod)
			for _, name := range slices.Concat(s.Secrets, task.StoreOf(s.At).Keys) {
				if !strings.Contains(string(text), `"`+name+`"`) {
					t.Errorf("a %s Pod does not get the Secret or key %s: see task.Stores", kind, name)
				}
			}
		}
	})
}
