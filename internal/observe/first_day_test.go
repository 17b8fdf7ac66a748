package observe

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The bucket may have been lost with the cluster. Without spec.bootstrap, such a cluster would wait for a decision.
func TestOrEmptyDoesNotApplyIfThereAreSignsOfEarlierData(t *testing.T) {
	for name, c := range map[string]struct {
		copied, retained   []string
		protected, orEmpty bool
	}{
		"the first day":         {orEmpty: true},
		"volumes from a backup": {copied: []string{"data-a"}},
		"protected volumes":     {retained: []string{"data-a"}, protected: true},
		"unprotected volumes":   {retained: []string{"data-a"}, orEmpty: true},
	} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{}}
		s.Cluster.Spec.DeletionProtection, s.CopiedVolumes, s.RetainedVolumes = c.protected, c.copied, c.retained
		s.restoreSource.Wanted = true
		intent := resource.MemberIntent{InitialMember: true, Ordinal: 1, Restore: &v1alpha2.MemberRestore{OrEmpty: true}}
		if got := specRollout(s).NewMember(intent, BuildCluster(s, noon)).Spec.Restore.OrEmpty; got != c.orEmpty {
			t.Errorf("%s: orEmpty is %t", name, got)
		}
	}
}
