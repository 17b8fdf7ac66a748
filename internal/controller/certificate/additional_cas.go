package certificate

import (
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// maxAdditionalCAs rejects a system trust store, with which every public CA could issue a certificate for root.
const maxAdditionalCAs = 16

func additionalCAReference(c *v1alpha2.EtcdCluster) *v1alpha2.CASecretReference {
	if c.Spec.TLS == nil || c.Spec.TLS.Client == nil {
		return nil
	}
	return c.Spec.TLS.Client.AdditionalCASecretRef
}

// readAdditionalCAs reads the additional client CAs. While their Secret is missing or invalid, members keep the current ones.
func (p *plane) readAdditionalCAs() []problem {
	ref := additionalCAReference(p.cluster)
	if ref == nil || p.kind != identity.ClientPlane {
		return nil
	}
	p.additionalCAs = p.knownCAs.Only(intent.ClientsOnlyCAs(p.cluster, p.kind))
	from, secret := secretReference{ref.Name, "client.additionalCASecretRef"}, p.specSecrets[ref.Name]
	if secret == nil {
		return []problem{{v1alpha2.ReasonSecretMissing, from.String() + " does not exist"}}
	}
	bundle, err := p.parseAdditionalCAs(from, secret.Data, intent.CAKey(ref.Key))
	if err != nil {
		return []problem{{v1alpha2.ReasonCertificateInvalid, fmt.Sprintf("%s: %v", from, err)}}
	}
	p.additionalCAs = bundle
	p.caFiles = append(p.caFiles, caFile{fmt.Sprintf("in %s of %s", intent.CAKey(ref.Key), from), bundle})
	p.knownCAs = p.knownCAs.With(bundle)
	return nil
}

func (p *plane) parseAdditionalCAs(from secretReference, data map[string][]byte, key string) (pki.Bundle, error) {
	text := data[key]
	bundle, warning, err := pki.ReadBundle(text)
	if warning != "" {
		p.warnAbout(from.String(), key+" "+warning)
	}
	if err == nil && p.isReadByEtcd(from.name) {
		bundle, err = p.mountedBundle(from, key, text, bundle)
	}
	switch {
	case len(text) == 0:
		return bundle, fmt.Errorf("%s %w", key, pki.ErrMissing)
	case err != nil:
		return bundle, fmt.Errorf("%s %w", key, err)
	case bundle.Len() > maxAdditionalCAs:
		return bundle, fmt.Errorf("%s has %d CAs, but at most %d are allowed", key, bundle.Len(), maxAdditionalCAs)
	}
	for _, c := range bundle.Certificates() {
		if !c.IsCA && c.Version >= 3 { // earlier versions of X.509 cannot mark a CA
			return bundle, fmt.Errorf("%q in %s is %w", c.Subject, key, pki.ErrNotCA)
		}
	}
	return bundle, nil
}
