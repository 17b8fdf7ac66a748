package certificate

import (
	"bytes"
	"crypto/x509"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// previousKey is a key in the Secret of a member's certificate. After the Secret got a new certificate, this key holds the old one for as
// long as the member still presents it.
const previousKey = "previous.crt"

// certificateSecret is the content of the Secret with the certificate of a holder: a member, the operator or an application. The Secret
// also records which certificate a member presents in TLS handshakes, because the kubelet delivers a new one only after a delay.
type certificateSecret struct {
	secret   *corev1.Secret // nil if there is none
	material pki.Material   // certificate, private key and CAs
	usable   bool           // certificate and private key exist and belong together

	// presentedID identifies the certificate that the holder presented last. It comes from an annotation.
	presentedID string
	// previousChain is the certificate that the holder presented last, if it is not the one in material.
	previousChain []*x509.Certificate
	// sameCAsSince is the time since when the Secret has had certificates of the same CAs. It comes from an annotation.
	sameCAsSince time.Time
}

// readCertificateSecret parses a Secret. Its holder mounts it, so it is usable only in plain PEM.
func readCertificateSecret(secret *corev1.Secret) certificateSecret {
	if secret == nil {
		return certificateSecret{}
	}
	s := certificateSecret{secret: secret, presentedID: secret.Annotations[v1alpha2.AnnotationCertificateShown]}
	var err error
	s.material, err = pki.ParsePair(secret.Name, secret.Data)
	s.usable = err == nil && len(s.material.Converted(secret.Data)) == 0
	if text := secret.Data[previousKey]; len(text) > 0 {
		previous, _ := pki.Parse(map[string][]byte{pki.ChainEntry: text}) // the error about the missing key is expected
		s.previousChain = previous.Chain
	}
	if since, err := time.Parse(time.RFC3339, secret.Annotations[v1alpha2.AnnotationCertificateSince]); err == nil {
		s.sameCAsSince = since
	}
	return s
}

// certificateID identifies a certificate. It begins with the serial number, which users recognize. The number alone is not enough:
// certificates that are issued by hand may have the same one.
func certificateID(c *x509.Certificate) string { return pki.Serial(c) + "-" + pki.Fingerprint(c) }

// holds reports whether c is the current certificate in the Secret.
func (s certificateSecret) holds(c *x509.Certificate) bool {
	return s.usable && c.Equal(s.material.Leaf())
}

// presentedChain returns the certificate that the holder presents, with its intermediates, or nil if it is unknown. seen is the certificate
// from a handshake in this reconcile. If seen is nil, the record in the Secret counts.
func (s certificateSecret) presentedChain(seen *x509.Certificate) []*x509.Certificate {
	hasPrevious := len(s.previousChain) > 0
	isCurrentSeen := seen != nil && s.holds(seen)
	isCurrentRecorded := seen == nil && s.usable && s.presentedID == certificateID(s.material.Leaf())
	switch {
	case isCurrentSeen, isCurrentRecorded:
		return s.material.Chain
	case hasPrevious && (seen == nil || seen.Equal(s.previousChain[0])):
		return s.previousChain
	case seen != nil:
		return []*x509.Certificate{seen}
	}
	return nil
}

// hasRecorded reports whether the Secret already records that its holder presents c.
func (s certificateSecret) hasRecorded(c *x509.Certificate) bool {
	if s.presentedID != certificateID(c) {
		return false
	}
	if s.holds(c) {
		return len(s.previousChain) == 0
	}
	return len(s.previousChain) > 0 && s.previousChain[0].Equal(c)
}

// recordPresented returns a copy of the Secret that records that its holder presents this chain.
func (s certificateSecret) recordPresented(chain []*x509.Certificate) *corev1.Secret {
	changed := s.secret.DeepCopy()
	if changed.Annotations == nil {
		changed.Annotations = map[string]string{}
	}
	changed.Annotations[v1alpha2.AnnotationCertificateShown] = certificateID(chain[0])
	if changed.Data == nil {
		changed.Data = map[string][]byte{}
	}
	delete(changed.Data, previousKey)
	if !s.holds(chain[0]) {
		changed.Data[previousKey] = pki.ChainPEM(chain)
	}
	return changed
}

// secretToWrite returns a copy of the Secret of this holder, or a new Secret if there is none.
func (p *plane) secretToWrite(holder string) *corev1.Secret {
	secret := p.certificates[holder].secret.DeepCopy()
	if secret == nil {
		name, member := identity.LeafName(holder, p.kind), holder
		if holder == p.operatorSecret() {
			name = holder
			member = ""
		}
		secret = resource.CertificateSecret(p.cluster, name, member)
	}
	if secret.Annotations == nil {
		secret.Annotations = map[string]string{}
	}
	return secret
}

// equalData reports whether two Secrets have the same data.
func equalData(a, b map[string][]byte) bool { return maps.EqualFunc(a, b, bytes.Equal) }
