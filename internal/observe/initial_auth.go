package observe

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// InitialAuth returns how root authenticates in a new cluster from its first start. It is empty if the cluster starts without
// authentication, or is not new. All initial members copy the setting of the first EtcdMember, even if the spec changes: members that
// bootstrap with different data would never agree.
func (s *State) InitialAuth() v1alpha2.RootLogin {
	switch {
	case !intent.IsFirstBootstrap(s.Cluster):
		return ""
	case len(s.Members) > 0 && !s.IsUnstartedStandby():
		return s.Members[0].Object.Spec.InitialAuth
	}
	return intent.RootLoginOf(s.Cluster)
}

// isRootUnprepared reports whether the first member needs authentication, and the operator has not recorded root's credentials yet.
func (s *State) isRootUnprepared() bool {
	login := s.InitialAuth()
	record := s.Cluster.Status.Auth
	return login != "" && len(s.Members) == 0 &&
		(record == nil || !record.KeptOn || (login == v1alpha2.RootWithPassword && s.rootVersion == ""))
}
