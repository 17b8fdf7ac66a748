package observe

import "github.com/cozystack/etcd-operator/internal/intent"

// keepPatchOfMembers keeps a cluster with scheduled patches from going back to spec.version after its status was lost. Members that have
// never run do not count, so that a mistyped version of a new cluster can be corrected.
func (s *State) keepPatchOfMembers() {
	c := s.Cluster
	if c.Spec.UpdateStrategy.Patches == nil || c.Status.Template != nil {
		return
	}
	for _, m := range s.Members {
		if m.Object.Spec.Removal == nil && m.Object.Status.Incarnation != nil {
			c.Spec.Version = intent.RaiseToPatch(c, c.Spec.Version, m.Object.Spec.Version)
		}
	}
}
