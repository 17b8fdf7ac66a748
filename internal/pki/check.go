package pki

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Kinds of problems with the content of a TLS Secret.
var (
	ErrMissing     = errors.New("is missing")
	ErrUnparsable  = errors.New("does not parse")
	ErrNoBundle    = errors.New("no CA bundle")
	ErrKeyMismatch = errors.New("key and certificate do not belong together")
	ErrUntrusted   = errors.New("not issued by a CA in the bundle")
	ErrName        = errors.New("name not covered")
	ErrUsage       = errors.New("usage not allowed")
	ErrExpired     = errors.New("expired")
	ErrNotYetValid = errors.New("not yet valid")
)

// PeerUsages returns the usages that the certificate of a peer needs. Members use it as server and as client towards each other.
func PeerUsages() []x509.ExtKeyUsage {
	return []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
}

// ServerUsages returns the usages of the certificate that a member presents to clients. If clients need certificates (mutual), it needs
// clientAuth too, because etcd's JSON gateway uses it to connect to its own member: server/embed/etcd.go, grpcGatewayDial in 3.5.35, 3.6.16
// and 3.7.3 (etcd-io/etcd#9785, #16590). Without clientAuth gRPC works, but /v3/ returns errors. Before 3.7, which connects only on demand,
// these errors also fill the container log.
func ServerUsages(mutual bool) []x509.ExtKeyUsage {
	if mutual {
		return PeerUsages()
	}
	return []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
}

// ClientUsages returns the usages that the certificate of a client needs.
func ClientUsages() []x509.ExtKeyUsage { return []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }

// Need lists what Check verifies for a certificate.
type Need struct {
	Names  []string // DNS names and IP addresses that the certificate must cover
	Usages []x509.ExtKeyUsage
	Bundle Bundle // the CAs that the certificate must verify against; if empty, those in ca.crt
	Now    time.Time
}

// Problem is one problem of a Secret. Kind is, or wraps, one of the errors above.
type Problem struct {
	Kind    error
	Message string
}

func (p Problem) Error() string { return p.Message }

// Unwrap returns the kind, for errors.Is.
func (p Problem) Unwrap() error { return p.Kind }

// Problems are all problems of one Secret.
type Problems struct {
	Material string // the name of the Secret
	List     []Problem
}

func (p *Problems) Error() string {
	all := make([]string, len(p.List))
	for i, one := range p.List {
		all[i] = one.Message
	}
	return p.Material + ": " + strings.Join(all, "; ")
}

// Unwrap returns all problems, for errors.Is.
func (p *Problems) Unwrap() []error {
	all := make([]error, len(p.List))
	for i, one := range p.List {
		all[i] = one
	}
	return all
}

func (p *Problems) add(kind error, format string, args ...any) {
	p.List = append(p.List, Problem{kind, fmt.Sprintf(format, args...)})
}

// Check parses the data of a TLS Secret. If the certificate does not meet the requirements, the error is *Problems with everything that is
// wrong.
func Check(name string, data map[string][]byte, need Need) (Material, error) {
	found := &Problems{Material: name}
	m, err := Parse(data)
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range joined.Unwrap() {
			found.List = append(found.List, Problem{one, one.Error()})
		}
	}
	trust := need.Bundle
	if trust.Len() == 0 {
		trust = m.Bundle
		if len(data[BundleEntry]) == 0 {
			found.add(ErrNoBundle, "%s is missing", BundleEntry)
		}
	}
	if len(m.Chain) > 0 {
		found.checkKey(m)
		found.checkTime(m.Leaf(), need.Now)
		if trust.Len() > 0 {
			found.checkTrust(m.Chain, trust, need)
		}
		found.checkNames(m.Leaf(), need.Names)
	}
	return m, found.result(m)
}

// result returns nil if there is no problem. Otherwise it adds the skipped parts of the files, which may be the cause.
func (p *Problems) result(m Material) error {
	if len(p.List) == 0 {
		return nil
	}
	for _, warning := range m.Warnings {
		p.add(ErrUnparsable, "%s", warning)
	}
	return p
}

func (p *Problems) checkKey(m Material) {
	if m.key != nil && !isKeyOf(m.key, m.Leaf()) {
		p.add(ErrKeyMismatch, "%s is not the key of the certificate in %s", PrivateKeyEntry, ChainEntry)
	}
}

// checkTime reports a certificate that has expired or is not valid yet. It prints absolute times, so that the message stays the same.
func (p *Problems) checkTime(leaf *x509.Certificate, now time.Time) {
	switch {
	case now.After(leaf.NotAfter):
		p.add(ErrExpired, "the certificate expired at %s", leaf.NotAfter.UTC().Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		p.add(ErrNotYetValid, "the certificate is valid only from %s", leaf.NotBefore.UTC().Format(time.RFC3339))
	}
}

// checkTrust verifies the chain at a time at which the certificate is valid, so that an expiry is not reported twice: checkTime reports it.
func (p *Problems) checkTrust(chain []*x509.Certificate, trust Bundle, need Need) {
	leaf, at := chain[0], need.Now
	if at.After(leaf.NotAfter) {
		at = leaf.NotAfter
	}
	if at.Before(leaf.NotBefore) {
		at = leaf.NotBefore
	}
	err := verify(chain, trust, x509.ExtKeyUsageAny, at)
	if err != nil {
		p.addChainError(err, leaf, trust, at)
	}
	for _, usage := range need.Usages {
		switch {
		case !allows(leaf, usage):
			p.add(ErrUsage, "the certificate lacks the extended key usage %s", usageName(usage))
		case err == nil && verify(chain, trust, usage, at) != nil:
			p.add(ErrUsage, "a CA above the certificate does not allow the extended key usage %s", usageName(usage))
		}
	}
}

func (p *Problems) addChainError(err error, leaf *x509.Certificate, trust Bundle, at time.Time) {
	var invalid x509.CertificateInvalidError
	if errors.As(err, &invalid) && invalid.Reason == x509.Expired && !invalid.Cert.Equal(leaf) {
		if at.Before(invalid.Cert.NotBefore) {
			p.add(ErrNotYetValid, "the CA %q is valid only from %s", invalid.Cert.Subject, invalid.Cert.NotBefore.UTC().Format(time.RFC3339))
			return
		}
		p.add(ErrExpired, "the CA %q expired at %s", invalid.Cert.Subject, invalid.Cert.NotAfter.UTC().Format(time.RFC3339))
		return
	}
	p.add(ErrUntrusted, "the certificate, issued by %q, does not verify against the %s in the bundle: %s", leaf.Issuer,
		countOf(trust.Len(), "certificate"), strings.TrimPrefix(err.Error(), "x509: "))
}

func (p *Problems) checkNames(leaf *x509.Certificate, names []string) {
	var lacking []string
	for _, name := range names {
		if leaf.VerifyHostname(name) != nil {
			lacking = append(lacking, name)
		}
	}
	if len(lacking) == 0 {
		return
	}
	has := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		has = append(has, ip.String())
	}
	p.add(ErrName, "the certificate does not cover %s; it has %s", firstNames(lacking), firstNames(has))
}

// TrustedBy returns the fingerprints of the CAs in trust that verify the chain at this time, for all usages.
func TrustedBy(chain []*x509.Certificate, trust Bundle, usages []x509.ExtKeyUsage, at time.Time) []string {
	var all []string
	for _, ca := range trust.certificates {
		if verifiesForAll(chain, NewBundle(ca), usages, at) {
			all = append(all, Fingerprint(ca))
		}
	}
	return all
}

func earlierOf(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// allows reports whether a certificate allows a usage. As in package x509, a certificate without usages allows all of them.
func allows(leaf *x509.Certificate, usage x509.ExtKeyUsage) bool {
	unrestricted := len(leaf.ExtKeyUsage) == 0 && len(leaf.UnknownExtKeyUsage) == 0
	return unrestricted || slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny) || slices.Contains(leaf.ExtKeyUsage, usage)
}

func usageName(usage x509.ExtKeyUsage) string {
	switch usage {
	case x509.ExtKeyUsageServerAuth:
		return "serverAuth"
	case x509.ExtKeyUsageClientAuth:
		return "clientAuth"
	default:
		return fmt.Sprint(usage)
	}
}

func countOf(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// firstNames lists at most five names, to keep messages short.
func firstNames(names []string) string {
	const most = 5
	switch n := len(names); {
	case n == 0:
		return "no names"
	case n > most:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), n-most)
	}
	return strings.Join(names, ", ")
}
