package pki

import (
	"crypto/x509"
	"testing"
	"time"
)

// TestRememberedSuccessAppliesOnlyToTheSameInput checks the cache of verify: it verifies a chain, and then changes one input at a time.
func TestRememberedSuccessAppliesOnlyToTheSameInput(t *testing.T) {
	const server = x509.ExtKeyUsageServerAuth
	ca := certificateForm{name: "ca", ca: true, after: noon.Add(time.Hour)}.make(t, nil)
	middle := certificateForm{name: "middle", ca: true, before: noon.Add(-time.Minute)}.make(t, &ca)
	leaf := certificateForm{name: "leaf", usages: []x509.ExtKeyUsage{server}}.make(t, &middle)
	otherCA := certificateForm{name: "ca", ca: true}.make(t, nil)
	selfSigned := certificateForm{name: "leaf"}.make(t, nil)
	chain, trust := []*x509.Certificate{leaf.Certificate, middle.Certificate}, NewBundle(ca.Certificate)

	must(t, verify(chain, trust, server, noon))
	must(t, verify(chain, trust, server, ca.NotAfter))
	for change, err := range map[string]error{
		"the CA has expired":                verify(chain, trust, server, ca.NotAfter.Add(time.Second)),
		"the intermediate is not yet valid": verify(chain, trust, server, middle.NotBefore.Add(-time.Second)),
		"the intermediate is missing":       verify(chain[:1], trust, server, noon),
		"another leaf":                      verify([]*x509.Certificate{selfSigned.Certificate, middle.Certificate}, trust, server, noon),
		"another CA with the same name":     verify(chain, NewBundle(otherCA.Certificate), server, noon),
		"another usage":                     verify(chain, trust, x509.ExtKeyUsageClientAuth, noon),
	} {
		if err == nil {
			t.Errorf("%s: the chain still verifies", change)
		}
	}
}
