//go:build e2e

package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// tlsCase is a combination of etcd version and TLS settings. planes says which connections use TLS: client, peer or both. source says where
// the certificates come from.
type tlsCase struct {
	version, planes, source string
	mutual                  bool // clients need certificates
}

func (m tlsCase) String() string {
	parts := []string{m.version, m.planes, m.source}
	if m.mutual {
		parts = append(parts, "mutual")
	}
	return strings.Join(parts, " ")
}

// tlsCases returns all combinations for the default version of etcd. For each other minor version it returns half of them, in
// which each pair of properties occurs.
func tlsCases() (all []tlsCase) {
	planes, sources := []string{"client", "peer", "both"}, []string{"secret", "cert-manager", "auto"}
	for i, plane := range planes {
		for j, source := range sources {
			all = append(all, tlsCase{etcdVersion, plane, source, false}, tlsCase{etcdVersion, plane, source, true},
				tlsCase{"3.5.35", plane, source, (i+j)%2 == 0}, tlsCase{"3.7.5", plane, source, (i+j)%2 == 1})
		}
	}
	return all
}

// TestEveryCombinationOfTLSSources scales, damages and pauses a cluster for each of tlsCases. It is not parallel, because it starts and
// removes cert-manager.
func TestEveryCombinationOfTLSSources(t *testing.T) {
	ctx := context.Background() // the test's context has already ended during cleanup
	t.Cleanup(func() {
		if err := testbed.WipeAddOn(ctx, "cert-manager"); err != nil {
			t.Error(err)
		}
	})
	if err := testbed.StartComponent(t.Context(), "cert-manager"); err != nil {
		t.Fatal(err)
	}
	t.Run("of", func(t *testing.T) { // returns only when all parallel subtests have ended
		for _, m := range tlsCases() {
			t.Run(m.String(), func(t *testing.T) {
				parallel(t, 4)
				m.run(t)
			})
		}
	})
}

func (m tlsCase) run(t *testing.T) {
	c := newCluster(t, m.configure)
	switch m.source {
	case "secret":
		c.newUserCA().writeSecrets()
	case "cert-manager":
		c.createIssuer(0)
	}
	c.awaitReady(3)
	w := &busyCluster{c, c.startLoad()}
	if m.planes != "peer" {
		w.expectRefused(nil, "without TLS")
	}
	if m.planes != "peer" && m.mutual {
		w.expectOnlyTrusted()
	}
	w.scaleHealAndPause()
}

// configure applies the combination to the spec of a cluster.
func (m tlsCase) configure(o *v1alpha2.EtcdCluster) {
	o.Spec.Version = m.version
	map[string]option{"secret": userCertificates, "cert-manager": issuedByCertManager, "auto": autoTLS}[m.source](o)
	tls := o.Spec.TLS
	if !m.mutual {
		tls.Client.OperatorClientSecretRef = nil
		if tls.Client.CertManager != nil {
			tls.Client.CertManager.OperatorClientIssuerRef = nil
		}
		if tls.Client.Auto != nil {
			tls.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
		}
	}
	switch m.planes {
	case "client":
		tls.Peer = nil
		tls.PlaintextPeers = true
	case "peer":
		tls.Client = nil
	}
}
