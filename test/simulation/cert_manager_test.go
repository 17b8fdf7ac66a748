package simulation

import (
	"crypto/rand"
	"net"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/pki"
)

// issueCertificates stands in for cert-manager. All issuers sign with the user's CA.
func (p *user) issueCertificates() {
	for _, c := range stored[*cmv1.Certificate](p.world) {
		issuer := c.Spec.IssuerRef
		if s := p.secret(c.Spec.SecretName); s != nil && s.Annotations[cmv1.IssuerNameAnnotationKey] == issuer.Name {
			continue
		}
		request := pki.LeafRequest{
			CommonName: c.Spec.CommonName, DNSNames: c.Spec.DNSNames, Usages: pki.PeerUsages(),
			Now: p.clock.Now(), Random: rand.Reader, Life: 90 * day,
		}
		for _, ip := range c.Spec.IPAddresses {
			request.IPs = append(request.IPs, net.ParseIP(ip))
		}
		leaf, err := p.ca.Issue(request)
		p.must(err)
		data, err := leaf.Data(pki.NewBundle(p.ca.Certificate()))
		p.must(err)
		p.writeSecret(c.Spec.SecretName, data)

		secret := p.secret(c.Spec.SecretName)
		secret.Labels = c.Spec.SecretTemplate.Labels
		secret.Annotations = map[string]string{cmv1.CertificateNameKey: c.Name, cmv1.IssuerNameAnnotationKey: issuer.Name}
		p.must(p.store.Update(p.t.Context(), secret))

		c = c.DeepCopy()
		c.Status.Conditions = []cmv1.CertificateCondition{{Type: cmv1.CertificateConditionReady, Status: cmmeta.ConditionTrue}}
		p.must(p.store.Update(p.t.Context(), c))
	}
}
