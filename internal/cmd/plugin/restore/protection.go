package restore

import (
	"context"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// requireCertificates enables mutual TLS in a generated spec. The operator's client certificate authenticates it as root, so it needs
// no password for the restored data.
func (r *restoreOptions) requireCertificates(why string) {
	r.cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
	r.cluster.Spec.ExposeWithoutAuthentication = false
	r.note("%s, so the cluster gets TLS, and its clients need certificates", why)
}

const unknownAccess = "the settings of the source are unknown, and --like names no others"

// limitToSource closes a spec that was copied from model, if it could admit more clients than the source of the data did.
func (r *restoreOptions) limitToSource(ctx context.Context, model *v1alpha2.EtcdCluster) {
	isNamesake := r.likeCluster == "" && r.snapshot.Status.ClusterUID != "" && r.snapshot.Status.ClusterUID != model.UID
	switch {
	case isNamesake && intent.AllowsAnonymousClients(model):
		r.requireCertificates("the snapshot is from an earlier cluster with that name, whose settings are unknown")
	case r.cluster.Spec.ExposeWithoutAuthentication && !intent.IsPublished(r.cluster) && r.mayHaveForeignPolicy(ctx, model):
		r.cluster.Spec.ExposeWithoutAuthentication = false
		r.note("other NetworkPolicies may limit the clients of %s, and are not copied", model.Name)
	}
}

func (r *restoreOptions) mayHaveForeignPolicy(ctx context.Context, c *v1alpha2.EtcdCluster) bool {
	var all networkingv1.NetworkPolicyList
	err := r.kube.List(ctx, &all, client.InNamespace(c.Namespace))
	return err != nil || slices.ContainsFunc(all.Items, func(p networkingv1.NetworkPolicy) bool {
		return !identity.ControlledBy(&p, c.UID) && resource.LimitsClients(&p, c, nil)
	})
}

// noteMissingProtection adds notes about the default NetworkPolicy, and about the security settings that c lacks. model names the cluster
// whose spec c has. If the data comes from that same cluster, the restore exposes nothing new, and the second note is omitted.
func (r *restoreOptions) noteMissingProtection(c *v1alpha2.EtcdCluster, model string) {
	if intent.StartsIsolated(c) && !r.isDrill {
		r.note("%s", intent.IsolationNotice(c))
	}
	if r.isSpecFromArchive || r.isDrill || r.isSource(model) { // warningsText covers a spec from an archive
		return
	}
	hasTLS, needsCertificates := intent.WantsTLS(c, identity.ClientPlane)
	var lacks risks
	lacks.add(!hasTLS || c.Spec.TLS.Client.AcceptPlaintext, "TLS for clients")
	lacks.add(!needsCertificates, "client certificates")
	lacks.add(intent.HasPlaintextPeers(c), "TLS for peers")
	lacks.add(intent.RootLoginOf(c) == "", "authentication")
	lacks.add(c.Spec.NetworkPolicy == nil && !intent.StartsIsolated(c) && !intent.NeedsIsolation(c), "a NetworkPolicy")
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
