package observe

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The bucket may have been lost with the cluster. Without spec.bootstrap, such a cluster would wait for a decision.
func TestOrEmptyDoesNotApplyIfThereAreSignsOfEarlierData(t *testing.T) {
	for name, c := range map[string]struct {
		copied   []string
		retained []*corev1.PersistentVolumeClaim
		orEmpty  bool
	}{
		"the first day":         {orEmpty: true},
		"volumes from a backup": {copied: []string{"data-a"}},
		"retained volumes":      {retained: []*corev1.PersistentVolumeClaim{{}}},
	} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{}, CopiedVolumes: c.copied, RetainedVolumes: c.retained}
		s.restoreSource.Wanted = true
		intent := resource.MemberIntent{InitialMember: true, Ordinal: 1, Restore: &v1alpha2.MemberRestore{OrEmpty: true}}
		if got := specRollout(s).NewMember(intent, BuildCluster(s, noon)).Spec.Restore.OrEmpty; got != c.orEmpty {
			t.Errorf("%s: orEmpty is %t", name, got)
		}
	}
}
