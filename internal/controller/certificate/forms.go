package certificate

import (
	"fmt"
	"maps"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Package pki reads more forms of certificates than etcd does, and members get converted copies. This file has the exceptions.

// mountedAdvice is for a Secret that inherited Pods mount.
const mountedAdvice = "members still mount this Secret, and etcd reads only " + pki.PlainForm

func (p *plane) isReadByEtcd(secret string) bool { return p.isInherited() && p.isSecretMounted(secret) }

func (p *plane) warnAbout(secret string, warnings ...string) {
	for _, warning := range warnings {
		p.warnings = append(p.warnings, secret+": "+warning)
	}
}

// checkMounted checks a Secret that etcd reads itself. Only the part that needs no conversion counts.
func (p *plane) checkMounted(n secretReference, data map[string][]byte, need pki.Need) (pki.Material, *problem) {
	whole, err := pki.ParsePair(n.name, data)
	converted := whole.Converted(data)
	if err != nil || len(converted) == 0 {
		return p.checkData(n, data, need)
	}
	advice := fmt.Sprintf("%s: convert %s: %s", n, strings.Join(converted, " and "), mountedAdvice)
	plain := pki.PlainData(data)
	m, failure := p.checkData(n, plain, need)
	if failure != nil || len(m.Converted(plain)) > 0 {
		return m, &problem{v1alpha2.ReasonCertificateInvalid, advice}
	}
	p.warnings = append(p.warnings, advice)
	return m, nil
}

// mountedBundle is like checkMounted, for a file with only CAs.
func (p *plane) mountedBundle(n secretReference, key string, text []byte, whole pki.Bundle) (pki.Bundle, error) {
	text = pki.PlainBundle(text)
	plain, err := pki.ParseBundle(text)
	converted := pki.Material{Bundle: plain}.Converted(map[string][]byte{pki.BundleEntry: text})
	if err != nil || len(converted) > 0 {
		return plain, fmt.Errorf("must be converted: %s", mountedAdvice)
	}
	if plain.Len() < whole.Len() {
		p.warnAbout(n.String(), "convert "+key+": "+mountedAdvice)
	}
	return plain, nil
}

// plainData returns a copy of the Secret's data with the current CA in plain PEM. Programs such as Kamaji read it.
func (a *caSecret) plainData() map[string][]byte {
	data := maps.Clone(a.secret.Data)
	maps.Copy(data, a.current.Convert(data))
	return data
}
