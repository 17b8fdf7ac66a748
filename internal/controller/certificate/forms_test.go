package certificate

import (
	"crypto/tls"
	"encoding/base64"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// encodeTwice gives a Secret a form that etcd cannot read.
func (w *world) encodeTwice(name string) {
	data := w.secret(name).Data
	for key, value := range data {
		data[key] = base64.StdEncoding.AppendEncode(nil, value)
	}
	w.replaceData(name, data)
}

func (w *world) expectPlainWithoutRestarts(name, chain, key string) {
	w.t.Helper()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	data := w.secret(name).Data
	if _, err := tls.X509KeyPair(data[chain], data[key]); err != nil || w.restarts > 0 {
		w.t.Errorf("%s of Secret %s: %v; %d restarts", chain, name, err, w.restarts)
	}
}

func TestMembersGetPlainCopiesOfOtherForms(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	ca.putSecrets()
	for _, name := range []string{"theirs", "theirs-operator", "theirs-peer"} {
		w.encodeTwice(name)
	}
	w.expectPlainWithoutRestarts(w.memberNames()[0]+"-server-tls", pki.ChainEntry, pki.PrivateKeyEntry)
}

func TestOwnSecretsInOtherFormsAreRewritten(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	for _, name := range []string{w.memberNames()[0] + "-server-tls", "demo-operator-tls", "demo-ca"} {
		w.encodeTwice(name)
		w.expectPlainWithoutRestarts(name, pki.ChainEntry, pki.PrivateKeyEntry)
	}
	w.expectPlainWithoutRestarts("demo-ca", signerChain, signerKey)
}

func TestOtherFormsAreRefusedWhileEtcdMountsTheSecret(t *testing.T) {
	t.Parallel()
	w, _ := newInheritedCluster(t, secretTLS(), nil)
	w.takeOver()
	data := w.secret("theirs-peer").Data
	data[pki.ChainEntry] = slices.Concat(data[pki.BundleEntry], data[pki.ChainEntry])
	w.replaceData("theirs-peer", data)
	w.encodeTwice("theirs")
	w.settle()
	w.expectCondition(v1alpha2.ReasonCertificateInvalid, "convert tls.crt and tls.key and ca.crt", "convert tls.crt: members still mount")
	w.restartAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestEveryCAOfABundleIsTrusted(t *testing.T) {
	t.Parallel()
	for name, in := range map[string]struct {
		key   string
		plane identity.Plane
	}{
		"theirs":      {pki.BundleEntry, identity.ClientPlane},
		"theirs-peer": {pki.BundleEntry, identity.PeerPlane},
		"further":     {"roots", identity.ClientPlane},
	} {
		w, _ := newSecretCluster(t)
		w.trustForClients(newUserCA(t, w, 3))
		w.runAll()
		data := w.secret(name).Data
		added := pki.NewBundle(newUserCA(t, w, 2).Certificate())
		both := slices.Concat(added.PEM(), data[in.key])
		for _, c := range []struct {
			prefix   string
			restarts int
		}{{"\ufeff", 3}, {"", 0}, {"  ", 0}} {
			w.restarts = 0
			data[in.key] = slices.Concat([]byte(c.prefix), both)
			w.replaceData(name, data)
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			cas := (&clusterState{cluster: w.cluster()}).recordedStatus(in.plane).CAs
			isTrusted := slices.ContainsFunc(cas, func(ca v1alpha2.TrustedCA) bool { return ca.Fingerprint == added.Fingerprints()[0] })
			if !isTrusted || w.restarts != c.restarts {
				t.Errorf("%s, after %q: trusted %t, %d restarts", name, c.prefix, isTrusted, w.restarts)
			}
		}
	}
}
