package certificate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// This file implements tls.*.certManager. The operator creates one Certificate that all members share for each plane (client or peer
// connections), and one for itself. It checks and copies the Secrets that cert-manager writes, like the Secrets of a user.
//
// cert-manager may be installed or removed while the operator runs. So Certificates are read live instead of watched. Their Secrets are
// watched.

// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates,verbs=list;create;update;delete

// desiredCertificate is a Certificate that the spec requires. It is named after the Secret that cert-manager writes; certificateName
// derives the name of the Certificate from it.
type desiredCertificate struct {
	secretReference
	issuer   v1alpha2.IssuerReference
	settings v1alpha2.CertManagerCertificates
	operator bool // true for the operator's client certificate, false for the certificate that all members share
}

// desiredCertificates returns the Certificates that the spec requires for a plane.
func desiredCertificates(c *v1alpha2.EtcdCluster, kind identity.Plane) (all []desiredCertificate) {
	tls := c.Spec.TLS
	switch {
	case tls == nil:
	case kind == identity.PeerPlane && tls.Peer != nil && tls.Peer.CertManager != nil:
		name := secretReference{identity.LeafName(c.Name, kind), "peer.certManager.issuerRef"}
		all = append(all, desiredCertificate{name, tls.Peer.CertManager.IssuerRef, tls.Peer.CertManager.CertManagerCertificates, false})
	case kind == identity.ClientPlane && tls.Client != nil && tls.Client.CertManager != nil:
		settings := tls.Client.CertManager.CertManagerCertificates
		name := secretReference{identity.LeafName(c.Name, kind), "client.certManager.serverIssuerRef"}
		all = append(all, desiredCertificate{name, tls.Client.CertManager.ServerIssuerRef, settings, false})
		if issuer := tls.Client.CertManager.OperatorClientIssuerRef; issuer != nil {
			name := secretReference{identity.IssuedClientName(c.Name), "client.certManager.operatorClientIssuerRef"}
			all = append(all, desiredCertificate{name, *issuer, settings, true})
		}
	}
	return all
}

// certManagerState has the Certificates that exist for the cluster.
type certManagerState struct {
	notInstalled bool // the API server does not know the kind Certificate
	certificates map[string]*cmv1.Certificate
}

// readCertificates lists the Certificates of the cluster, but only if the spec or a Secret suggests that there are some. Each request for a
// kind that does not exist makes the client discover all kinds again.
func (s *clusterState) readCertificates(ctx context.Context, apiReader client.Reader) error {
	expected := false
	for _, kind := range bothPlanes {
		expected = expected || len(desiredCertificates(s.cluster, kind)) > 0 ||
			slices.ContainsFunc(certificateNames(s.cluster, kind), func(name string) bool { return s.secrets[name] != nil })
	}
	if !expected {
		return nil
	}
	var list cmv1.CertificateList
	err := s.listCertificates(ctx, apiReader, &list)
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) { // NotFound: the kind was removed after the client had discovered it
		s.certManager.notInstalled = true
		return nil
	}
	s.certManager.certificates = map[string]*cmv1.Certificate{}
	for i := range list.Items {
		s.certManager.certificates[list.Items[i].Name] = &list.Items[i]
	}
	return err
}

// certificateNames returns the names of all Secrets that cert-manager may write for a plane. certificateName maps each to its Certificate.
func certificateNames(c *v1alpha2.EtcdCluster, kind identity.Plane) []string {
	if kind == identity.PeerPlane {
		return []string{identity.LeafName(c.Name, kind)}
	}
	return []string{identity.LeafName(c.Name, kind), identity.IssuedClientName(c.Name)}
}

// certManagerSource builds the source from what cert-manager has issued. If the issuers of members and of the operator have different CAs,
// both are trusted.
func certManagerSource(p *plane) (s certificateSource) {
	incomplete := false
	for _, o := range desiredCertificates(p.cluster, p.kind) {
		problems, request := p.certificateProgress(o)
		if s.lastStep == nil {
			s.lastStep = request
		}
		usages, need := p.verifiedUsages(), p.memberRequirements(o.secretReference)
		if o.operator {
			usages = pki.ClientUsages()
			need = p.operatorRequirements(o, s.desiredCAs)
		}
		m, err := p.issuedMaterial(o, need)
		if s.lastStep == nil {
			s.lastStep = p.reissueBeforeCAExpires(o, m)
		}
		if err != nil && (err.reason != v1alpha2.ReasonSecretMissing || len(problems) == 0) {
			problems = append(problems, *err)
		}
		s.problems = append(s.problems, problems...)
		if err != nil {
			incomplete = true
			continue
		}
		s.desiredCAs = s.desiredCAs.With(m.Bundle)
		p.caFiles = append(p.caFiles, caFile{"from the issuer of " + o.String(), m.Bundle})
		p.knownCAs = p.knownCAs.With(m.Bundle)
		into := &s.memberOffers
		if o.operator {
			into = &s.clientOffers
		}
		*into = []offer{p.offerCopy(m, o.String(), usages)}
	}
	s.desiredCAs = p.combineWithPublished(incomplete, s.desiredCAs)
	s.maintain = (*plane).addSecretOwners
	return s
}

// operatorRequirements returns the requirements for the operator's client certificate. If its Secret has no ca.crt, the certificate must
// verify against the CAs of the members.
func (p *plane) operatorRequirements(o desiredCertificate, members pki.Bundle) pki.Need {
	need := pki.Need{Usages: pki.ClientUsages(), Now: p.now}
	if secret := p.specSecrets[o.name]; secret != nil && len(secret.Data[pki.BundleEntry]) == 0 {
		need.Bundle = members
	}
	return need
}

// combineWithPublished returns the CAs to trust. delivered are the CAs in the valid Secrets of cert-manager. incomplete means that a
// certificate is missing or invalid: its CA is then unknown, so the CAs in status.tls stay too.
func (p *plane) combineWithPublished(incomplete bool, delivered pki.Bundle) pki.Bundle {
	switch published := p.publishedCAs(); {
	case !incomplete:
		return p.keepFormerClientCAs(delivered)
	case published.Len() == 0:
		return pki.Bundle{} // members must not start before the operator can connect to them
	default:
		return delivered.With(published)
	}
}

// reissueInterval is the shortest time between two steps of reissueBeforeCAExpires for the same certificate.
const reissueInterval = 5 * time.Minute

// reissueBeforeCAExpires returns a step that lets cert-manager reissue a certificate whose CA expires before it. cert-manager considers
// only the certificate's own expiry, but it issues a new one when the Secret is deleted.
//
// The issuer may still have the same CA then. So the step is repeated: after two thirds of the remaining time, and every few minutes once
// the CA has expired. The creation time of the Secret tells when the last certificate was issued. NotBefore may be earlier than that.
func (p *plane) reissueBeforeCAExpires(o desiredCertificate, m pki.Material) *step {
	if len(m.Chain) == 0 || p.isSecretMounted(o.name) {
		return nil
	}
	secret := p.specSecrets[o.name]
	c := m.Leaf()
	end := pki.UsableUntil(m.Chain, p.knownCAs.With(m.Bundle))
	early := p.now.Before(end) && p.now.Before(pki.RenewBefore(end, c, o.String()))
	if !end.Before(c.NotAfter) || early || p.now.Sub(secret.CreationTimestamp.Time) < reissueInterval {
		return nil
	}
	step := deleteStep(secret, "Secret")
	step.description += " to get a new certificate, because the CA expires before the current certificate does"
	return step
}

// certificateProgress returns why a Certificate is not ready yet, and the next request to cert-manager.
func (p *plane) certificateProgress(o desiredCertificate) (problems []problem, request *step) {
	if p.certManager.notInstalled {
		message := fmt.Sprintf("spec.tls.%s needs cert-manager, but the Certificate CRD (%s) is not installed: install cert-manager",
			o.field, cmv1.SchemeGroupVersion)
		return []problem{{v1alpha2.ReasonCertManagerMissing, message}}, nil
	}
	name := certificateName(p.cluster, o.name)
	existing := p.certManager.certificates[name]
	if existing == nil {
		if secret := p.specSecrets[o.name]; secret != nil && !p.isIssued(secret) {
			return nil, nil // issuedMaterial reports the name conflict
		}
		c := &cmv1.Certificate{ObjectMeta: resource.CertificateSecret(p.cluster, name, "").ObjectMeta}
		c.Spec.PrivateKey = defaultPrivateKey()
		p.setCertificateSpec(c, o)
		return []problem{{v1alpha2.ReasonCertificatePending, fmt.Sprintf("Certificate %s does not exist yet: creating it", name)}},
			certManagerRequest("create", c, func(ctx context.Context, r *Reconciler) error { return r.create(ctx, c) })
	}
	want := existing.DeepCopy()
	p.setCertificateSpec(want, o)
	if !equality.Semantic.DeepEqual(want, existing) {
		request = certManagerRequest("update", want, func(ctx context.Context, r *Reconciler) error { return r.update(ctx, want) })
	}
	if message, ready := certificateMessage(existing); !ready {
		problems = []problem{{v1alpha2.ReasonCertificatePending, fmt.Sprintf("Certificate %s: %s", name, message)}}
	}
	return problems, request
}

// setCertificateSpec sets the fields that members depend on, and those that the spec of the cluster has. Users may change the others.
//
// An inherited Certificate keeps its names and usages: members work with them, and its issuer may refuse others.
func (p *plane) setCertificateSpec(c *cmv1.Certificate, o desiredCertificate) {
	s := &c.Spec
	s.SecretName = o.name
	s.IssuerRef = cmmeta.IssuerReference{
		Group: cmp.Or(o.issuer.Group, cmv1.SchemeGroupVersion.Group), Kind: cmp.Or(o.issuer.Kind, cmv1.IssuerKind), Name: o.issuer.Name,
	}
	resetSettings(c)
	identity.RecordAdded(c, v1alpha2.AnnotationAddedSettings, applySettings(o.settings, s))
	if !isInheritedObject(c) {
		p.setNamesAndUsages(s, o)
	}
	if s.SecretTemplate == nil {
		s.SecretTemplate = &cmv1.CertificateSecretTemplate{}
	}
	if s.SecretTemplate.Labels == nil {
		s.SecretTemplate.Labels = map[string]string{}
	}
	for _, key := range identity.AddedKeys(c, v1alpha2.AnnotationAddedLabels) {
		delete(s.SecretTemplate.Labels, key)
	}
	identity.AddMetadata(p.cluster, c)
	maps.Copy(s.SecretTemplate.Labels, resource.CertificateSecret(p.cluster, o.name, "").Labels)
}

func (p *plane) setNamesAndUsages(s *cmv1.CertificateSpec, o desiredCertificate) {
	s.CommonName = rootUser
	s.DNSNames = nil
	s.IPAddresses = nil
	s.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageClientAuth}
	if !o.operator {
		// It has no common name: etcd's gateway connects as a client with this certificate, and etcd would take the name for a user.
		dns, ips := p.sharedNames()
		s.CommonName = ""
		s.DNSNames = dns
		for _, ip := range ips {
			s.IPAddresses = append(s.IPAddresses, ip.String())
		}
		s.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageServerAuth, cmv1.UsageClientAuth}
	}
}

// certificateMessage returns whether a Certificate is ready, and otherwise the messages of cert-manager.
func certificateMessage(c *cmv1.Certificate) (message string, ready bool) {
	var all []string
	for _, condition := range c.Status.Conditions {
		switch {
		case condition.Type == cmv1.CertificateConditionReady && condition.Status == cmmeta.ConditionTrue:
			return "", true
		case condition.Message != "" && !slices.Contains(all, condition.Message):
			all = append(all, condition.Message)
		}
	}
	if len(all) == 0 {
		return "cert-manager has not reported a status yet", false
	}
	return strings.Join(all, "; "), false
}

// issuedMaterial reads the certificate that cert-manager has issued, and checks whether it may be copied.
func (p *plane) issuedMaterial(o desiredCertificate, need pki.Need) (pki.Material, *problem) {
	if secret := p.specSecrets[o.name]; secret != nil && !p.isIssued(secret) {
		conflict := &nameConflict{object: "Secret " + o.name}
		return pki.Material{}, new(conflict.problem())
	}
	m, err := p.checkSecret(o.secretReference, need)
	if err == nil && o.operator {
		err = p.checkRootName(o.secretReference, m)
	}
	return m, err
}

// isIssued reports whether cert-manager wrote a Secret, and did so for the cluster's own Certificate of that Secret.
func (s *clusterState) isIssued(secret client.Object) bool {
	return secret.GetAnnotations()[cmv1.CertificateNameKey] == certificateName(s.cluster, secret.GetName())
}

// addSecretOwners makes the cluster and the Certificate owners of an issued Secret, so that Kubernetes deletes the Secret, with its key,
// once both are gone. cert-manager would leave it behind. If the Secret were deleted before the Certificate, cert-manager would write it
// again. If only the Certificate is deleted, the Secret stays.
func (p *plane) addSecretOwners() *step {
	for _, o := range desiredCertificates(p.cluster, p.kind) {
		secret, c := p.specSecrets[o.name], p.certManager.certificates[certificateName(p.cluster, o.name)]
		if secret == nil || !p.isIssued(secret) || c == nil {
			continue
		}
		owned := secret.DeepCopy()
		identity.AddOwner(owned, v1alpha2.GroupVersion.WithKind("EtcdCluster"), p.cluster)
		identity.AddOwner(owned, cmv1.SchemeGroupVersion.WithKind(cmv1.CertificateKind), c)
		if equality.Semantic.DeepEqual(owned, secret) {
			continue
		}
		return &step{
			description: "add the cluster as an owner of Secret " + secret.Name,
			run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, owned) },
		}
	}
	return nil
}

// deleteUndesiredCertificates deletes the Certificates that the spec no longer requires, and their Secrets, once all members use other
// certificates. The Certificate is deleted first, because cert-manager would write a deleted Secret again.
func (p *plane) deleteUndesiredCertificates() *step {
	if p.enabled && (!p.isSettled() || len(p.source.problems) > 0) {
		return nil
	}
	for _, name := range certificateNames(p.cluster, p.kind) {
		if p.isCertificateWanted(name) || p.isSecretMounted(name) {
			continue
		}
		if c := p.certManager.certificates[certificateName(p.cluster, name)]; c != nil {
			return deleteStep(c, "Certificate")
		}
		if secret := p.secrets[name]; secret != nil && p.isIssued(secret) && !slices.Contains(referencedSecrets(p.cluster), name) {
			return deleteStep(secret, "Secret")
		}
	}
	return nil
}

// isCertificateWanted reports whether the spec requires the Certificate for this Secret. The operator's client Certificate also stays while
// members still require client certificates.
func (p *plane) isCertificateWanted(name string) bool {
	isStillUsed := name == identity.IssuedClientName(p.cluster.Name) && p.operatorSecret() == "" && p.membersRequireCertificates()
	return isStillUsed ||
		slices.ContainsFunc(desiredCertificates(p.cluster, p.kind), func(o desiredCertificate) bool { return o.name == name })
}

// rejection is the error of the API server, or of cert-manager's webhook, about a Certificate.
type rejection struct{ error }

func (r *rejection) Unwrap() error { return r.error }

// certManagerRequest returns a step that creates or updates a Certificate. Its errors are rejections.
func certManagerRequest(verb string, c *cmv1.Certificate, write func(context.Context, *Reconciler) error) *step {
	return &step{description: verb + " Certificate " + c.Name, run: func(ctx context.Context, r *Reconciler) error {
		if err := write(ctx, r); err != nil {
			return &rejection{err}
		}
		return nil
	}}
}
