package certificate

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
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
	if ref == nil || p.kind != resource.ClientPlane {
		return nil
	}
	p.additionalCAs = p.knownCAs.Only(resource.ClientsOnlyCAs(p.cluster, p.kind))
	from, secret := secretReference{ref.Name, "client.additionalCASecretRef"}, p.specSecrets[ref.Name]
	if secret == nil {
		return []problem{{v1alpha2.ReasonSecretMissing, from.String() + " does not exist"}}
	}
	bundle, err := parseAdditionalCAs(secret, resource.CAKey(ref.Key))
	if err != nil {
		return []problem{{v1alpha2.ReasonCertificateInvalid, fmt.Sprintf("%s: %v", from, err)}}
	}
	p.additionalCAs = bundle
	p.knownCAs = p.knownCAs.With(bundle)
	return nil
}

func parseAdditionalCAs(secret *corev1.Secret, key string) (pki.Bundle, error) {
	bundle, err := pki.ParseBundle(secret.Data[key])
	switch {
	case len(secret.Data[key]) == 0:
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
