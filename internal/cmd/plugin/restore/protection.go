package restore

import (
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// requireCertificates enables mutual TLS in a generated spec. The operator's client certificate authenticates it as root, so it needs
// no password for the restored data.
func (r *restoreOptions) requireCertificates(why string) {
	r.cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
	r.note("%s, so the cluster gets TLS, and its clients need certificates", why)
}

// noteMissingProtection adds a note that lists the security settings that c lacks. model names the cluster whose spec c has.
// If the data comes from that same cluster, the restore exposes nothing new, and there is no note.
func (r *restoreOptions) noteMissingProtection(c *v1alpha2.EtcdCluster, model string) {
	if r.isSpecFromArchive || r.isDrill || r.isSource(model) { // warningsText covers a spec from an archive
		return
	}
	hasTLS, needsCertificates := resource.WantsTLS(c, resource.ClientPlane)
	hasPeerTLS, _ := resource.WantsTLS(c, resource.PeerPlane)
	var lacks risks
	lacks.add(!hasTLS || c.Spec.TLS.Client.AcceptPlaintext, "TLS for clients")
	lacks.add(!needsCertificates, "client certificates")
	lacks.add(!hasPeerTLS, "TLS for peers")
	lacks.add(resource.RootLoginOf(c) == "", "authentication")
	lacks.add(c.Spec.NetworkPolicy == nil, "a NetworkPolicy")
	if len(lacks) > 0 {
		r.note("%s was not compared with the source cluster. Its spec does not require: %s",
			c.Name, strings.Join(lacks, ", "))
	}
}

// isSource reports whether the data is known to come from the cluster with this name.
func (r *restoreOptions) isSource(name string) bool {
	if r.archived != nil {
		return r.archived.origin.Name == name && r.archived.origin.Namespace == r.cluster.Namespace
	}
	return r.snapshot != nil && r.snapshot.Spec.ClusterRef.Name == name && r.snapshot.Namespace == r.cluster.Namespace
}
