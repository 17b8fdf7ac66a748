package resource

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// IsDisabled reports whether an annotation tells the operator to leave c alone. c may be nil.
func IsDisabled(c *v1alpha2.EtcdCluster) bool {
	return c != nil && c.Annotations[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled
}
