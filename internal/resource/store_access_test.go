package resource

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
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
