package certificate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// This file handles the legacy adoption of clusters that operator version 0.5 created. Such clusters and their Pods are "inherited".
//
// Their Pods mount the Secrets that the spec names, or that cert-manager writes. So each of these members presents a new certificate as
// soon as that Secret has one. After its next restart, a member mounts a copy in a Secret of its own, as in all other clusters.
//
// In the adoption's phase Preparing, the members count as not created yet, and get copies of
// the certificates that they run with, even flawed ones. Otherwise a certificate that has worked so far would block the adoption.

// isInherited reports whether version 0.5 of the operator created the cluster.
func (s *clusterState) isInherited() bool { return s.cluster.Status.TakeOver != nil }

func (s *clusterState) isPreparingAdoption() bool { return isPreparingAdoption(s.cluster) }

// isPreparingAdoption reports whether the adoption is in the phase Preparing: the objects of the members do not have the labels of this
// operator yet.
func isPreparingAdoption(c *v1alpha2.EtcdCluster) bool {
	return c.Status.TakeOver != nil && c.Status.TakeOver.Phase == v1alpha2.TakeOverPreparing
}

// mountsSourceSecret reports whether the Pod of a member mounts the Secret of the user or of cert-manager, instead of the member's own
// copy.
func (m *member) mountsSourceSecret(kind identity.Plane) bool {
	if m.pod == nil || !memberpod.IsInheritedPod(m.pod) {
		return false
	}
	// If version 0.5 was installed again for a while, its Pods mount the member's own Secret.
	return !mountsSecret(m.pod, identity.LeafName(m.name, kind))
}

// staysConnected reports whether a cluster with inherited Pods is still available. Its members may present new certificates that their
// peers would reject in a handshake, but connections that already exist keep working.
func (p *plane) staysConnected() bool {
	follows := func(m *member) bool { return m.mountsSourceSecret(p.kind) }
	return slices.ContainsFunc(p.members, follows) && meta.IsStatusConditionTrue(p.cluster.Status.Conditions, v1alpha2.ConditionAvailable)
}

// mountsSecret reports whether a Pod mounts a Secret as a whole, as only inherited Pods do.
func mountsSecret(pod *corev1.Pod, name string) bool {
	for _, v := range pod.Spec.Volumes {
		if v.Secret != nil && v.Secret.SecretName == name {
			return true
		}
	}
	return false
}

// isSecretMounted reports whether an inherited Pod may still need a Secret that cert-manager writes.
func (s *clusterState) isSecretMounted(name string) bool {
	for i := range s.pods {
		if mountsSecret(&s.pods[i], name) {
			return true
		}
	}
	return s.isPreparingAdoption()
}

// copyForInherited replaces the decision of trust.Next: every member, and the operator, that has no certificate of its own gets a copy
// of the one that is in use.
func (p *plane) copyForInherited() {
	p.decision.Give = nil
	for _, m := range p.members {
		p.giveFirstOffer(m.name)
	}
	if name := p.operatorSecret(); name != "" {
		p.giveFirstOffer(name)
	}
}

func (p *plane) giveFirstOffer(holder string) {
	if !p.certificates[holder].usable && len(p.offers[holder]) > 0 {
		p.decision.Give = append(p.decision.Give, trust.GivenLeaf{To: holder})
	}
}

// isTolerated reports whether members of an inherited cluster can use a certificate although it fails pki.Check. Version 0.5 checked
// nothing, so such certificates are in use. In the phase Preparing, a matching key and a CA are enough. Later, the certificate must name
// the existing members and have the usages that the other side verifies.
func (p *plane) isTolerated(name string, data map[string][]byte, need pki.Need) bool {
	switch {
	case p.isPreparingAdoption():
		m, err := pki.ParsePair(name, data)
		return err == nil && m.Bundle.Len()+need.Bundle.Len() > 0
	case !p.isInherited() || len(need.Names) == 0:
		return false
	}
	need.Names = nil
	need.Usages = p.verifiedUsages()
	for _, m := range p.members {
		if p.certificates[m.name].usable {
			need.Names = append(need.Names, p.hostOf(m.name))
		}
	}
	_, err := pki.Check(name, data, need)
	return err == nil
}

// certificateName returns the name of the Certificate for a Secret that cert-manager writes. It is the name of the Secret. Version 0.5 used
// shorter names, which stay: two Certificates for one Secret would replace each other's certificate again and again.
func certificateName(c *v1alpha2.EtcdCluster, secret string) string {
	if c.Status.TakeOver == nil {
		return secret
	}
	return strings.TrimSuffix(secret, "-tls")
}

// listCertificates lists the Certificates of the cluster. Inherited ones have no labels.
func (s *clusterState) listCertificates(ctx context.Context, apiReader client.Reader, list *cmv1.CertificateList) error {
	if !s.isInherited() {
		return s.list(ctx, apiReader, list)
	}
	if err := apiReader.List(ctx, list, client.InNamespace(s.cluster.Namespace)); err != nil {
		return fmt.Errorf("list Certificates: %w", err)
	}
	list.Items = slices.DeleteFunc(list.Items, func(c cmv1.Certificate) bool { return !identity.ControlledBy(&c, s.cluster.UID) })
	return nil
}

// isInheritedObject reports whether version 0.5 of the operator created an object of the cluster.
func isInheritedObject(o client.Object) bool { return o.GetLabels()[v1alpha2.LabelClusterUID] == "" }
