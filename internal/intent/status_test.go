package intent

import (
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// After a rollback, version 0.5 of the operator creates members from status.observed alone. So status.observed must contain every
// field that version 0.5 passes to members.
func TestObservedSpecHasWhatMembersNeed(t *testing.T) {
	c := &v1alpha2.EtcdCluster{
		Spec: v1alpha2.EtcdClusterSpec{
			Storage:          v1alpha2.StorageSpec{Size: apiresource.MustParse("2Gi"), StorageClassName: new("fast")},
			Affinity:         &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{}},
			Options:          &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(1 << 30))},
			ImagePullSecrets: []corev1.LocalObjectReference{{Name: "pull"}},
		},
		Status: v1alpha2.EtcdClusterStatus{WantedVersion: "3.6.16"},
	}
	want := `{"replicas":3,"version":"3.6.16","storage":{"size":"2Gi","storageClassName":"fast"},"affinity":{"nodeAffinity":{}},` +
		`"options":{"quotaBackendBytes":1073741824},"imagePullSecrets":[{"name":"pull"}]}`
	got, err := json.Marshal(ObservedSpec(c))
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
	c.Spec.Replicas, c.Spec.Version = new(int32(0)), "3.6.17"
	if paused := ObservedSpec(c); paused.Replicas != 0 || paused.Version != "3.6.17" {
		t.Errorf("a paused cluster has %+v", paused)
	}
}
