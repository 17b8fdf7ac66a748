package intent

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// SuccessorOf returns the record of the successor of the active recovery, or else of the preparation. It is nil if there is none.
func SuccessorOf(c *v1alpha2.EtcdCluster) *v1alpha2.RecoverySuccessor {
	if r := ActiveRecovery(c); r != nil {
		return r.Successor
	}
	return PreparationOf(&c.Status).Successor
}

// HasSpeculativeSuccessor reports whether the successor copies the data without waiting for the members to stop.
func HasSpeculativeSuccessor(c *v1alpha2.EtcdCluster) bool {
	record := SuccessorOf(c)
	return record != nil && record.Speculative
}

// SuccessorUsesLastGood reports whether the successor gets the settings of status.template instead of the spec.
func SuccessorUsesLastGood(c *v1alpha2.EtcdCluster) bool {
	if r := ActiveRecovery(c); r != nil {
		return r.ProvenSettings
	}
	return PreparationOf(&c.Status).ProvenSettings
}

// SuccessorName returns the name of the successor, or an empty string if no recovery has one now.
func SuccessorName(c *v1alpha2.EtcdCluster) string {
	if record := SuccessorOf(c); record != nil {
		return identity.MemberName(c.Name, c.UID, record.Ordinal)
	}
	return ""
}
