package intent

import (
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// IsStandby reports whether a cluster follows an archive instead of serving. It stays one until the operator has recorded its promotion.
func IsStandby(c *v1alpha2.EtcdCluster) bool {
	return (c.Spec.Standby || c.Status.Standby != nil) && c.Status.Promotion == nil && c.Status.ClusterID == ""
}

// AsksForPromotion reports whether a user has requested the promotion, by removing spec.standby or with an annotation.
func AsksForPromotion(c *v1alpha2.EtcdCluster) bool { return !c.Spec.Standby || isPromotedByCommand(c) }

// NeedsPromotionChecks reports whether only spec.standby asks for the promotion of a standby. The operator then makes the checks of
// "kubectl etcd promote".
func NeedsPromotionChecks(c *v1alpha2.EtcdCluster) bool {
	return IsStandby(c) && !c.Spec.Standby && !isPromotedByCommand(c)
}

func isPromotedByCommand(c *v1alpha2.EtcdCluster) bool {
	return c.UID != "" && c.Annotations[v1alpha2.AnnotationPromote] == string(c.UID)
}

// OverwriteRequest returns the value of AnnotationOverwriteAccess for c.
func OverwriteRequest(c *v1alpha2.EtcdCluster, what v1alpha2.Overwrite) string {
	return string(what) + "-" + string(c.UID)
}

// OverwriteOf returns which of the primary's users and roles spec.auth may overwrite at the promotion. It is empty for none.
func OverwriteOf(c *v1alpha2.EtcdCluster) v1alpha2.Overwrite {
	for _, what := range []v1alpha2.Overwrite{v1alpha2.OverwriteRoot, v1alpha2.OverwriteAll} {
		if c.Annotations[v1alpha2.AnnotationOverwriteAccess] == OverwriteRequest(c, what) {
			return what
		}
	}
	return ""
}

// IsUnstarted reports whether m is a standby's member that has no etcd data yet, so any of its settings can still change. After the
// promotion, only a failed restore proves that it has no data. m may be nil.
func IsUnstarted(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	if m == nil || m.Spec.Restore == nil || !m.Spec.Restore.Standby || c.Status.ClusterID != "" || m.Status.Incarnation != nil {
		return false
	}
	restoreFailed := m.Status.Failure != nil && m.Status.Failure.Reason == v1alpha2.FailureRestore
	return IsStandby(c) || restoreFailed
}

// setFirstStart applies the bootstrap settings of c to an unstarted member. They are immutable once etcd has started.
func setFirstStart(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	m.Spec.PeerURL = DesiredPeerURLOf(c, m)
	m.Spec.InitialCluster = identity.InitialCluster(identity.Peer{Name: m.Name, URL: m.Spec.PeerURL})
	m.Spec.InitialAuth = RootLoginOf(c)
	if spec := RestoreOf(c); spec != nil && spec.Source != nil {
		m.Spec.Restore.Source = task.Source(*spec.Source)
		m.Spec.Restore.Until = spec.Until.DeepCopy()
	}
}

// FirstStartChanges names the fields of the spec for which setFirstStart would change m.
func FirstStartChanges(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) (fields []string) {
	desired := m.DeepCopy()
	setFirstStart(c, desired)
	if desired.Spec.PeerURL != m.Spec.PeerURL {
		fields = append(fields, "tls.peer")
	}
	if desired.Spec.InitialAuth != m.Spec.InitialAuth {
		fields = append(fields, "auth")
	}
	if !equality.Semantic.DeepEqual(desired.Spec.Restore, m.Spec.Restore) {
		fields = append(fields, "bootstrap")
	}
	return fields
}

// RenewStandby gives an unstarted member all settings of c, and a new Pod.
func RenewStandby(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	setFirstStart(c, m)
	UpdateForRestart(c, m, m.Spec.PeerURL, false)
	delete(m.Annotations, v1alpha2.AnnotationTemplate) // recreate the Pod even if the template is unchanged
}

// FormerArchive returns the former primary's archive, which the cluster followed as a standby. It is nil once spec.bootstrap is removed.
func FormerArchive(c *v1alpha2.EtcdCluster) *v1alpha2.SnapshotLocation {
	spec := RestoreOf(c)
	if c.Status.Promotion == nil || spec == nil || spec.Source == nil || spec.Until == nil || spec.OrEmpty {
		return nil
	}
	return new(task.Source(*spec.Source))
}
