package pki

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

func newAuthority(t *testing.T, generation int, life time.Duration) CA {
	t.Helper()
	a, err := NewCA(CARequest{Cluster: "c", Generation: generation, Life: life, Now: noon, Random: rand.Reader})
	must(t, err)
	return a
}

func issue(t *testing.T, a CA, r LeafRequest) Material {
	t.Helper()
	if r.Now.IsZero() {
		r.Now = noon
	}
	r.Random = rand.Reader
	m, err := a.Issue(r)
	must(t, err)
	return m
}

func TestAuthorityHasTheRequestedNameAndLifetime(t *testing.T) {
	long := strings.Repeat("c", 56) // the longest name that a cluster can have
	for name, c := range map[string]struct {
		r    CARequest
		cn   string // the common name, which has at most 64 characters
		life time.Duration
	}{
		"the default lifetime is ten years": {CARequest{Cluster: "c", Generation: 1}, "c CA 1", DefaultCALife},
		"requested lifetime":                {CARequest{Cluster: "c", Generation: 7, Life: 6 * time.Minute}, "c CA 7", 6 * time.Minute},
		"64 characters still fit":           {CARequest{Cluster: long + "cc", Generation: 12}, long + "cc CA 12", DefaultCALife},
		"the longest cluster name fits":     {CARequest{Cluster: long, Generation: 999}, long + " CA 999", DefaultCALife},
		"a longer name is shortened":        {CARequest{Cluster: long + "cc", Generation: 9999}, long + " CA 9999", DefaultCALife},
	} {
		t.Run(name, func(t *testing.T) {
			c.r.Now, c.r.Random = noon, rand.Reader
			a, err := NewCA(c.r)
			must(t, err)
			got := a.Certificate()
			if got.Subject.CommonName != c.cn || got.NotAfter.Sub(noon) != c.life || !got.IsCA || got.MaxPathLen != 0 ||
				got.NotBefore.After(noon) {
				t.Errorf("%s until %s", got.Subject, got.NotAfter)
			}
		})
	}
}

func TestAuthorityCanBeReadFromItsSecret(t *testing.T) {
	a, old := newAuthority(t, 2, 0), newAuthority(t, 1, 0)
	data, err := a.Data(NewBundle(a.Certificate(), old.Certificate()))
	must(t, err)
	again, err := ParseCA(data)
	must(t, err)
	leaf := issue(t, again, LeafRequest{CommonName: "root", Usages: ClientUsages()})
	got := TrustedBy(leaf.Chain, NewBundle(a.Certificate(), old.Certificate()), ClientUsages(), noon)
	if !slices.Equal(got, []string{Fingerprint(a.Certificate())}) {
		t.Error("certificates of the parsed authority do not verify against the original one")
	}
	if text := fmt.Sprintf("%v %+v %#v", a, a, a); strings.Count(text, "c CA 2") != 3 || strings.Contains(text, "D:") { // D is the private key
		t.Errorf("the authority prints as %s", text)
	}
}

func TestInvalidAuthorityIsRejected(t *testing.T) {
	a, b := newAuthority(t, 1, 0), newAuthority(t, 2, 0)
	leaf := issue(t, a, LeafRequest{CommonName: "root", Usages: ClientUsages()})
	leafData, err := leaf.Data(leaf.Bundle)
	must(t, err)
	mixed, err := a.Data(Bundle{})
	must(t, err)
	other, err := b.Data(Bundle{})
	must(t, err)
	mixed[PrivateKeyEntry] = other[PrivateKeyEntry]
	for name, c := range map[string]struct {
		data map[string][]byte
		want error
	}{
		"certificate of a member":  {leafData, ErrNotCA},
		"key of another authority": {mixed, ErrKeyMismatch},
		"empty Secret":             {nil, ErrMissing},
		"certificate without PEM":  {map[string][]byte{ChainEntry: []byte("x"), PrivateKeyEntry: other[PrivateKeyEntry]}, ErrUnparsable},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := ParseCA(c.data); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestRequestsThatAreInvalidOrOutsideTheLifetimeOfTheCAAreRejected(t *testing.T) {
	a, brief := newAuthority(t, 1, 0), newAuthority(t, 1, time.Hour)
	fine := LeafRequest{CommonName: "root", Usages: ClientUsages(), Now: noon, Random: rand.Reader}
	for name, c := range map[string]struct {
		by     CA
		change func(*LeafRequest)
		want   error
	}{
		"no usage":                    {a, func(r *LeafRequest) { r.Usages = nil }, ErrRequest},
		"no name":                     {a, func(r *LeafRequest) { r.CommonName = "" }, ErrRequest},
		"name that is too long":       {a, func(r *LeafRequest) { r.CommonName = strings.Repeat("r", 65) }, ErrRequest},
		"negative lifetime":           {a, func(r *LeafRequest) { r.Life = -time.Hour }, ErrRequest},
		"no randomness":               {a, func(r *LeafRequest) { r.Random = bytes.NewReader(nil) }, io.EOF},
		"after the CA has expired":    {brief, func(r *LeafRequest) { r.Now = noon.Add(time.Hour) }, ErrCANotValid},
		"before the CA becomes valid": {brief, func(r *LeafRequest) { r.Now = noon.Add(-time.Hour) }, ErrCANotValid},
	} {
		t.Run(name, func(t *testing.T) {
			r := fine
			c.change(&r)
			if m, err := c.by.Issue(r); !errors.Is(err, c.want) {
				t.Errorf("got %v, %v, want %v", m, err, c.want)
			}
		})
	}
	if _, err := NewCA(CARequest{Now: noon, Random: rand.Reader}); !errors.Is(err, ErrRequest) {
		t.Errorf("a CA without the name of a cluster: %v", err)
	}
}

func TestCertificateNeverOutlivesItsCA(t *testing.T) {
	a := newAuthority(t, 1, 6*time.Minute)
	// The CA is valid for 6 minutes from noon. A certificate is issued at noon+after, asks for life, and has to expire at noon+want.
	for _, c := range []struct{ after, life, want time.Duration }{
		{0, 2 * time.Minute, 2 * time.Minute},
		{3 * time.Minute, 2 * time.Minute, 5 * time.Minute},
		{5 * time.Minute, 2 * time.Minute, 6 * time.Minute},
		{0, 0, 6 * time.Minute}, // a year by default
	} {
		leaf := issue(t, a, LeafRequest{CommonName: "m", Usages: ClientUsages(), Life: c.life, Now: noon.Add(c.after)}).Leaf()
		if leaf.NotAfter.Sub(noon) != c.want || leaf.NotBefore.Before(a.Certificate().NotBefore) {
			t.Errorf("issued at %s for %s: from %s to %s", c.after, c.life, leaf.NotBefore.Sub(noon), leaf.NotAfter.Sub(noon))
		}
	}
	leaf := issue(t, newAuthority(t, 1, 0), LeafRequest{CommonName: "m", Usages: ClientUsages()}).Leaf()
	if got := leaf.NotAfter.Sub(noon); got != DefaultLeafLife {
		t.Errorf("the default lifetime is %s", got)
	}
}

// TestCertificatesAreValidWhereClocksAreBehind issues certificates with a clock that is ahead of the clocks of members and clients.
func TestCertificatesAreValidWhereClocksAreBehind(t *testing.T) {
	a := newAuthority(t, 1, 0)
	// A certificate is backdated by a twentieth of its lifetime, but at most by a day. A lifetime of 0 means the default, a year.
	for life, ahead := range map[time.Duration]time.Duration{0: 23 * time.Hour, 10 * time.Hour: 29 * time.Minute} {
		leaf := issue(t, a, LeafRequest{CommonName: "m", Usages: ClientUsages(), Life: life})
		if len(TrustedBy(leaf.Chain, leaf.Bundle, ClientUsages(), noon.Add(-ahead))) == 0 {
			t.Errorf("with a clock that is %s behind, %s is valid only from %s", ahead, leaf, leaf.Leaf().NotBefore)
		}
	}
}

// Each member renews up to a twentieth of the lifetime earlier, depending on its name, so that members do not renew at the same time.
func TestRenewalIsDueAtTwoThirdsOfTheLifetime(t *testing.T) {
	for _, life := range []time.Duration{2 * time.Minute, DefaultLeafLife, DefaultCALife} {
		c := &x509.Certificate{NotBefore: noon, NotAfter: noon.Add(life)}
		least, most, distinct := life, time.Duration(0), map[time.Time]bool{}
		for i := range 100 {
			member := fmt.Sprintf("c-%05d", i)
			at := RenewAt(c, member)
			if at != RenewAt(c, member) {
				t.Fatalf("the time for %s is not constant", member)
			}
			least, most, distinct[at] = min(least, at.Sub(noon)), max(most, at.Sub(noon)), true
		}
		if least < life/3*2-life/20 || most > life/3*2 || most-least < life/25 || len(distinct) < 100 {
			t.Errorf("for the lifetime %s there are %d times from %s to %s", life, len(distinct), least, most)
		}
	}
}

func TestSerialNumbersDoNotRepeat(t *testing.T) {
	a, seen := newAuthority(t, 1, 0), map[string]bool{}
	for range 100 {
		serial := Serial(issue(t, a, LeafRequest{CommonName: "m", Usages: ClientUsages()}).Leaf())
		if seen[serial] || len(serial) != 32 {
			t.Fatalf("serial number %s is repeated or has another length", serial)
		}
		seen[serial] = true
	}
}

// TestHandshake connects two sides as etcd does: both show a certificate and verify the other one.
func TestHandshake(t *testing.T) {
	old, next := newAuthority(t, 1, 0), newAuthority(t, 2, 0)
	oldOnly, nextOnly := NewBundle(old.Certificate()), NewBundle(next.Certificate())
	host := "c-aaaaa.c.ns.svc"
	peer := func(a CA) Material {
		return issue(t, a, LeafRequest{
			CommonName: "c-aaaaa", DNSNames: []string{"*.c.ns.svc"}, IPs: []net.IP{{127, 0, 0, 1}}, Usages: PeerUsages(),
		})
	}
	server := issue(t, old, LeafRequest{CommonName: "c-aaaaa", DNSNames: []string{host}, Usages: ServerUsages(false)})
	client := issue(t, old, LeafRequest{CommonName: "root", Usages: ClientUsages()})
	oldPeer, nextPeer := peer(old), peer(next)
	type side struct {
		m     Material // the certificate that this side shows
		trust Bundle   // the CAs that it accepts
	}
	for name, c := range map[string]struct {
		server, client side
		host           string
		refusal        string // a part of the error; empty if the handshake succeeds
	}{
		"two peers":                               {side{oldPeer, oldOnly}, side{oldPeer, oldOnly}, host, ""},
		"client and server":                       {side{server, oldOnly}, side{client, oldOnly}, host, ""},
		"connection to an IP address":             {side{oldPeer, oldOnly}, side{client, oldOnly}, "127.0.0.1", ""},
		"old and new certificate, both CAs":       {side{oldPeer, oldOnly.With(nextOnly)}, side{nextPeer, nextOnly.With(oldOnly)}, host, ""},
		"new certificate, only old CA trusted":    {side{oldPeer, oldOnly}, side{nextPeer, oldOnly}, host, "unknown authority"},
		"old certificate, only new CA trusted":    {side{oldPeer, oldOnly}, side{oldPeer, nextOnly}, host, "unknown authority"},
		"server with the certificate of a client": {side{client, oldOnly}, side{oldPeer, oldOnly}, host, "not valid for any names"},
		"client with the certificate of a server": {side{server, oldOnly}, side{server, oldOnly}, host, "incompatible key usage"},
		"another host name":                       {side{oldPeer, oldOnly}, side{oldPeer, oldOnly}, "d.ns.svc", "not d.ns.svc"},
	} {
		t.Run(name, func(t *testing.T) {
			offered := c.client.m.TLS() // etcd shows its certificate whatever the server accepts
			err := shakeHands(t,
				&tls.Config{
					Certificates: []tls.Certificate{c.server.m.TLS()}, ClientCAs: c.server.trust.Pool(),
					ClientAuth: tls.RequireAndVerifyClientCert, Time: func() time.Time { return noon }, MinVersion: tls.VersionTLS12,
				},
				&tls.Config{
					GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &offered, nil },
					RootCAs:              c.client.trust.Pool(), ServerName: c.host,
					Time: func() time.Time { return noon }, MinVersion: tls.VersionTLS12,
				}, Serial(c.server.m.Leaf()))
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("got %v, want %q", err, c.refusal)
			}
		})
	}
}

// shakeHands returns the errors of both sides, and an error if the client saw another serial number. It uses the loopback interface: over a
// pipe without a buffer, two sides that reject each other would wait for each other.
func shakeHands(t *testing.T, server, client *tls.Config, serial string) error {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	done := make(chan error, 1)
	go func() {
		there, err := listener.Accept()
		if err == nil {
			conn := tls.Server(there, server)
			err = conn.Handshake()
			conn.Close()
		}
		done <- err
	}()
	here, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	defer here.Close()
	conn := tls.Client(here, client)
	err = conn.Handshake()
	if seen := conn.ConnectionState().PeerCertificates; err == nil && Serial(seen[0]) != serial {
		err = fmt.Errorf("saw serial %s, want %s", Serial(seen[0]), serial)
	}
	if err != nil {
		here.Close()
	}
	return errors.Join(err, <-done)
}
