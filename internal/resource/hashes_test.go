package resource_test

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Pods and statuses store these hashes. If one changed, an operator upgrade would repeat failed rollouts and startup checks.
func TestHashesOfReleasedSettingsStay(t *testing.T) {
	c := placedCluster()
	c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "noon"}
	c.Spec.Storage.StorageClassName = new("fast")
	c.Spec.Auth = &v1alpha2.AuthSpec{SignedTokens: &v1alpha2.SignedTokens{KeyVersion: 2}}
	c.Spec.NodeSelector = map[string]string{"disk": "fast"}
	c.Spec.SchedulerName = "own"
	c.Spec.Customization = v1alpha2.Customization{
		ImageRepository: "registry.example/etcd", ImageTagSuffix: "-x", ExtraArgs: map[string]string{"a": "b"},
		Env: []v1alpha2.EnvVar{{Name: "A", Value: "b"}},
	}
	template := intent.Template(c)
	got := intent.TemplateHash(template) + " " + intent.CheckedExtras(template) + " " + intent.StartupCheckHash(c)
	if want := "5f6e5fe9564f 512b05258ad0 8ebe2310f389e681"; got != want {
		t.Errorf("the hashes are %s, want %s", got, want)
	}
}
