package pki

import (
	"crypto/x509"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// kinds are all kinds of problems.
var kinds = []error{
	ErrMissing, ErrUnparsable, ErrNoBundle, ErrKeyMismatch, ErrUntrusted, ErrName, ErrUsage, ErrExpired, ErrNotYetValid,
}

// Unless a case changes need, Check asks for a peer certificate (serverAuth and clientAuth) that covers names and is valid at noon.
// A case without kinds is valid.
func TestCheckReportsEveryProblem(t *testing.T) {
	server, client := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	names := []string{"c", "c.ns.svc", "m1.c.ns.svc", "localhost"}
	covering := []string{"c", "c.ns.svc", "*.c.ns.svc", "localhost"}
	good := certificateForm{name: "leaf", dns: covering, usages: peerUsages}
	ca, foreign := certificateForm{name: "ca", ca: true}.make(t, nil), certificateForm{name: "foreign", ca: true}.make(t, nil)
	expired := certificateForm{name: "old ca", ca: true, before: noon.Add(-9 * day), after: noon.Add(-time.Hour)}.make(t, nil)
	future := certificateForm{name: "next ca", ca: true, before: noon.Add(time.Hour)}.make(t, nil)
	middle := certificateForm{name: "middle", ca: true}.make(t, &ca)
	serverOnly := certificateForm{name: "server only", ca: true, usages: server}.make(t, &ca)
	pem := func(cs ...issued) []byte {
		var b Bundle
		for _, c := range cs {
			b = b.With(NewBundle(c.Certificate))
		}
		return b.PEM()
	}
	// leaf returns a Secret with the certificate f, which by signs. ca is its ca.crt, and more follows the certificate in tls.crt.
	leaf := func(f certificateForm, by *issued, ca []byte, more ...issued) map[string][]byte {
		l := f.make(t, by)
		return secret(t, ca, l.key, slices.Concat([]issued{l}, more)...)
	}
	// but returns a copy of data with text in the entry key, or without that entry if text is empty.
	but := func(data map[string][]byte, key, text string) map[string][]byte {
		data = maps.Clone(data)
		if data[key] = []byte(text); text == "" {
			delete(data, key)
		}
		return data
	}
	with := func(f certificateForm, change func(*certificateForm)) certificateForm { change(&f); return f }
	fine := leaf(good, &ca, pem(ca))
	for name, c := range map[string]struct {
		data    map[string][]byte
		need    func(*Need)
		kinds   []error
		message string
	}{
		"valid":                                {data: fine},
		"issued by an intermediate in tls.crt": {data: leaf(good, &middle, pem(ca), middle)},
		"RSA key":                              {data: leaf(with(good, func(f *certificateForm) { f.key = rsaKey(t) }), &ca, pem(ca))},
		"Ed25519 key":                          {data: leaf(with(good, func(f *certificateForm) { f.key = edKey(t) }), &ca, pem(ca))},
		"without usages, which allows all":     {data: leaf(with(good, func(f *certificateForm) { f.usages = nil }), &ca, pem(ca))},
		"one more CA in the bundle":            {data: leaf(good, &ca, pem(foreign, ca))},
		"self-signed certificate": {
			data: func() map[string][]byte { s := good.make(t, nil); return secret(t, pem(s), s.key, s) }(),
		},
		"server without clientAuth, client certificates not required": {
			data: leaf(with(good, func(f *certificateForm) { f.usages = server }), &ca, pem(ca)),
			need: func(n *Need) { n.Usages = ServerUsages(false) },
		},
		"client without names": {
			data: leaf(certificateForm{name: "root", usages: client}, &ca, pem(ca)),
			need: func(n *Need) { n.Usages, n.Names = ClientUsages(), nil },
		},
		"no ca.crt, but the caller gives the CAs": {
			data: but(fine, BundleEntry, ""),
			need: func(n *Need) { n.Bundle = NewBundle(foreign.Certificate, ca.Certificate) },
		},

		"no tls.crt": {data: but(fine, ChainEntry, ""), kinds: []error{ErrMissing}, message: "tls.crt is missing"},
		"no tls.key": {data: but(fine, PrivateKeyEntry, ""), kinds: []error{ErrMissing}, message: "tls.key is missing"},
		"no ca.crt":  {data: but(fine, BundleEntry, ""), kinds: []error{ErrNoBundle}, message: "ca.crt is missing"},
		"empty":      {kinds: []error{ErrMissing, ErrNoBundle}, message: "tls.crt is missing; tls.key is missing; ca.crt is missing"},
		"tls.crt without PEM": {
			data:    but(fine, ChainEntry, "x"),
			kinds:   []error{ErrUnparsable},
			message: "tls.crt does not parse: it holds no certificate",
		},
		"corrupt tls.crt": {
			data:    but(fine, ChainEntry, string(pemOf("CERTIFICATE", []byte("x")))),
			kinds:   []error{ErrUnparsable},
			message: "tls.crt does not parse: certificate 1",
		},
		"corrupt tls.key": {data: but(fine, PrivateKeyEntry, "x"), kinds: []error{ErrUnparsable}, message: "tls.key does not parse"},
		"corrupt ca.crt":  {data: but(fine, BundleEntry, "x"), kinds: []error{ErrUnparsable}, message: "ca.crt does not parse"},
		"key of another certificate": {
			data:    but(fine, PrivateKeyEntry, string(pkcs8(t, ecKey(t)))),
			kinds:   []error{ErrKeyMismatch},
			message: "tls.key is not the key of the certificate in tls.crt",
		},
		"key of another algorithm": {
			data:    but(fine, PrivateKeyEntry, string(pkcs8(t, edKey(t)))),
			kinds:   []error{ErrKeyMismatch},
			message: "is not the key",
		},
		"issued by another CA": {
			data:    leaf(good, &ca, pem(foreign)),
			kinds:   []error{ErrUntrusted},
			message: `issued by "CN=ca", does not verify against the 1 certificate in the bundle`,
		},
		"missing intermediate": {data: leaf(good, &middle, pem(ca)), kinds: []error{ErrUntrusted}, message: `issued by "CN=middle"`},
		"the caller's CAs count instead of ca.crt": {
			data:    fine,
			need:    func(n *Need) { n.Bundle = NewBundle(foreign.Certificate) },
			kinds:   []error{ErrUntrusted},
			message: "does not verify",
		},
		"issued by a certificate that cannot sign": {
			data:    func() map[string][]byte { l := good.make(t, &ca); return leaf(good, &l, pem(ca), l) }(),
			kinds:   []error{ErrUntrusted},
			message: "does not verify",
		},

		"a wildcard does not cover two labels": {
			data:    fine,
			need:    func(n *Need) { n.Names = []string{"x.m1.c.ns.svc"} },
			kinds:   []error{ErrName},
			message: "does not cover x.m1.c.ns.svc; it has c, c.ns.svc, *.c.ns.svc, localhost",
		},
		"a wildcard does not cover its own domain": {
			data:    leaf(with(good, func(f *certificateForm) { f.dns = []string{"*.c.ns.svc"} }), &ca, pem(ca)),
			kinds:   []error{ErrName},
			message: "does not cover c, c.ns.svc, localhost; it has *.c.ns.svc",
		},
		"no names": {
			data:    leaf(with(good, func(f *certificateForm) { f.dns = nil }), &ca, pem(ca)),
			kinds:   []error{ErrName},
			message: "it has no names",
		},
		"IP address that the certificate lacks": {
			data:    fine,
			need:    func(n *Need) { n.Names = []string{"127.0.0.1"} },
			kinds:   []error{ErrName},
			message: "does not cover 127.0.0.1",
		},
		"name only in the common name": {
			data:    leaf(with(good, func(f *certificateForm) { f.name, f.dns = "c", []string{"d"} }), &ca, pem(ca)),
			kinds:   []error{ErrName},
			message: "does not cover c,",
		},

		"peer without clientAuth": {
			data:    leaf(with(good, func(f *certificateForm) { f.usages = server }), &ca, pem(ca)),
			kinds:   []error{ErrUsage},
			message: "lacks the extended key usage clientAuth",
		},
		"peer without serverAuth": {
			data:    leaf(with(good, func(f *certificateForm) { f.usages = client }), &ca, pem(ca)),
			kinds:   []error{ErrUsage},
			message: "lacks the extended key usage serverAuth",
		},
		"server without clientAuth, client certificates required": {
			data:    leaf(with(good, func(f *certificateForm) { f.usages = server }), &ca, pem(ca)),
			need:    func(n *Need) { n.Usages = ServerUsages(true) },
			kinds:   []error{ErrUsage},
			message: "clientAuth",
		},
		"usage that the CA does not allow": {
			data:    leaf(good, &serverOnly, pem(ca), serverOnly),
			kinds:   []error{ErrUsage},
			message: "a CA above the certificate does not allow the extended key usage clientAuth",
		},
		"expired": {
			data:    fine,
			need:    func(n *Need) { n.Now = noon.Add(day + 90*time.Second) },
			kinds:   []error{ErrExpired},
			message: "expired at 2026-01-03T12:00:00Z",
		},
		"not yet valid": {
			data:    fine,
			need:    func(n *Need) { n.Now = noon.Add(-3 * day) },
			kinds:   []error{ErrNotYetValid},
			message: "valid only from 2026-01-01T12:00:00Z",
		},
		"expired CA": {
			data:    leaf(good, &expired, pem(expired)),
			kinds:   []error{ErrExpired},
			message: `the CA "CN=old ca" expired at 2026-01-02T11:00:00Z`,
		},
		"CA that is not yet valid": {
			data:    leaf(good, &future, pem(future)),
			kinds:   []error{ErrNotYetValid},
			message: `the CA "CN=next ca" is valid only from`,
		},
		"many problems": {
			data: but(leaf(certificateForm{name: "x", usages: client, after: noon.Add(-time.Hour)}, &foreign, pem(ca)),
				PrivateKeyEntry, string(pkcs8(t, ecKey(t)))),
			kinds:   []error{ErrKeyMismatch, ErrUntrusted, ErrName, ErrUsage, ErrExpired},
			message: "Secret c-peer-tls: ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			need := Need{Names: names, Usages: PeerUsages(), Now: noon}
			if c.need != nil {
				c.need(&need)
			}
			_, err := Check("Secret c-peer-tls", c.data, need)
			var found []error
			for _, kind := range kinds {
				if errors.Is(err, kind) {
					found = append(found, kind)
				}
			}
			if !slices.Equal(found, c.kinds) || (err != nil) != (len(c.kinds) > 0) || err != nil && !strings.Contains(err.Error(), c.message) {
				t.Errorf("got %v (%v)\nwant %v: %q", err, found, c.kinds, c.message)
			}
		})
	}
}

func TestTrustedByListsTheCAsThatVerifyACertificate(t *testing.T) {
	ca, foreign := certificateForm{name: "ca", ca: true}.make(t, nil), certificateForm{name: "ca", ca: true}.make(t, nil)
	// renewed has the key of ca, as after a renewal by cert-manager. ca expires a day after noon, leaf after 5 days, and renewed after 9.
	renewed := certificateForm{name: "ca", ca: true, key: ca.key, after: noon.Add(9 * day)}.make(t, nil)
	leaf := certificateForm{name: "leaf", usages: peerUsages, after: noon.Add(5 * day)}.make(t, &ca)
	trust := NewBundle(ca.Certificate, foreign.Certificate, renewed.Certificate)
	chain := []*x509.Certificate{leaf.Certificate}
	for name, c := range map[string]struct {
		at     time.Time
		usages []x509.ExtKeyUsage
		want   []string
	}{
		"both CAs with the key that signed": {noon, PeerUsages(), []string{Fingerprint(ca.Certificate), Fingerprint(renewed.Certificate)}},
		"without a usage":                   {noon, nil, []string{Fingerprint(ca.Certificate), Fingerprint(renewed.Certificate)}},
		"one of the CAs has expired":        {noon.Add(3 * day), PeerUsages(), []string{Fingerprint(renewed.Certificate)}},
		"the certificate has expired":       {noon.Add(6 * day), PeerUsages(), nil},
		"a usage that the leaf lacks":       {noon, []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := TrustedBy(chain, trust, c.usages, c.at)
			slices.Sort(c.want)
			if !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
