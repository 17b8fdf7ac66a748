package status

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// A cluster that already runs goes on serving without TLS.
func TestStatusNamesAMissingTLSSecret(t *testing.T) {
	const missing = "Secret web does not exist"
	for clusterID, scheme := range map[string]string{"": "https://", "c1": "http://"} {
		c := &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{ClusterID: clusterID, InitialMembers: []string{"a"}}}
		c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{ServerSecretRef: &corev1.LocalObjectReference{Name: "web"}}}
		c.Status.Conditions = []metav1.Condition{
			{Type: v1alpha2.ConditionTLSReady, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonSecretMissing, Message: missing},
		}
		if text := Recorded(c, time.Time{}).Text(ui.Page{}); !strings.Contains(text, scheme) || !strings.Contains(text, missing) {
			t.Errorf("want %s and the Secret in:\n%s", scheme, text)
		}
	}
}
