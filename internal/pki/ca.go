package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"strconv"
	"strings"
	"time"
)

// Lifetimes of certificates if a request has none.
const (
	DefaultCALife   = 10 * 365 * 24 * time.Hour
	DefaultLeafLife = 365 * 24 * time.Hour
)

// Errors of reading a CA and issuing certificates.
var (
	ErrNotCA      = errors.New("not a CA")
	ErrCANotValid = errors.New("the CA has expired or is not valid yet")
	ErrRequest    = errors.New("invalid request")
)

// CA is a certificate authority that the operator has created, with its private key.
type CA struct{ material Material }

// CARequest describes a new CA.
type CARequest struct {
	Cluster    string
	Generation int           // part of the CA's name, so that users can distinguish the CAs of a cluster
	Life       time.Duration // DefaultCALife if zero
	Now        time.Time
	Random     io.Reader
}

// clockTolerance is the most by which NotBefore is backdated. Members then accept a certificate even if the operator's clock is ahead
// of theirs by a time zone, and the certificate stays valid after that clock is corrected.
const clockTolerance = 24 * time.Hour

// NewCA creates a CA that can issue certificates but no other CAs. Every CA has a new key.
func NewCA(r CARequest) (CA, error) {
	if r.Cluster == "" {
		return CA{}, fmt.Errorf("create CA: %w: the name of the cluster is missing", ErrRequest)
	}
	template, key, err := newTemplate(r.Random, r.Now, defaultDuration(r.Life, DefaultCALife))
	if err != nil {
		return CA{}, fmt.Errorf("create CA: %w", err)
	}
	template.Subject = pkix.Name{CommonName: caName(r.Cluster, r.Generation)}
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	template.IsCA = true
	template.MaxPathLenZero = true
	certificate, err := sign(r.Random, template, template, key.Public(), key)
	if err != nil {
		return CA{}, fmt.Errorf("create CA: %w", err)
	}
	return CA{Material{Chain: []*x509.Certificate{certificate}, Bundle: NewBundle(certificate), key: key}}, nil
}

// ParseCA reads a CA from the data of its Secret.
func ParseCA(data map[string][]byte) (CA, error) {
	m, err := ParsePair("CA", data)
	if err != nil {
		return CA{}, fmt.Errorf("read %w", err)
	}
	c := m.Leaf()
	maySign := c.KeyUsage == 0 || c.KeyUsage&x509.KeyUsageCertSign != 0
	if !c.IsCA || !maySign {
		return CA{}, fmt.Errorf("read CA: %w: %q cannot sign certificates", ErrNotCA, c.Subject)
	}
	return CA{m}, nil
}

// Certificate returns the certificate that clients and members trust.
func (a CA) Certificate() *x509.Certificate { return a.material.Leaf() }

// Data returns the data for the Secret of the CA. Its ca.crt contains the CAs in trust, which are several while a CA is replaced.
func (a CA) Data(trust Bundle) (map[string][]byte, error) {
	data, err := a.material.Data(trust)
	if err != nil {
		return nil, err
	}
	data[PrivateKeyEntry] = TraditionalKey(data[PrivateKeyEntry])
	return data, nil
}

// Warnings name the parts of the CA's files that are not used.
func (a CA) Warnings() []string { return a.material.Warnings }

// Convert returns, in plain PEM, the entries of the CA's Secret that have another form.
func (a CA) Convert(data map[string][]byte) map[string][]byte {
	converted := map[string][]byte{}
	for _, entry := range a.material.Converted(data) {
		if plain, err := a.Data(a.material.Bundle); err == nil { // every key that parses can be encoded
			converted[entry] = plain[entry]
		}
	}
	return converted
}

// TraditionalKey returns an ECDSA key as EC PRIVATE KEY (SEC 1), and any other text as it is. Kamaji signs with the key of a CA, and
// reads PKCS #8 only from 26.7.5-edge on.
func TraditionalKey(text []byte) []byte {
	key, err := parseKey(text)
	elliptical, is := key.(*ecdsa.PrivateKey)
	if err != nil || !is {
		return text
	}
	der, err := x509.MarshalECPrivateKey(elliptical)
	if err != nil {
		return text
	}
	return pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})
}

// String describes the certificate, without its key.
func (a CA) String() string { return a.material.String() }

// GoString is like String, so that %#v does not print the key either.
func (a CA) GoString() string { return a.material.String() }

// LeafRequest describes a certificate for a member or a client. etcd takes the CommonName of a client for the name of a user. A member's
// certificate is also valid for a client, so its CommonName must not be the name of a user.
type LeafRequest struct {
	CommonName string
	Unit       string // the organizational unit: it fills the subject of a client without a common name, as X.509 requires
	DNSNames   []string
	IPs        []net.IP
	Usages     []x509.ExtKeyUsage
	Life       time.Duration // DefaultLeafLife if zero; shorter if the CA expires earlier
	Now        time.Time
	Random     io.Reader
}

func (r LeafRequest) subject() pkix.Name {
	name := pkix.Name{CommonName: r.CommonName}
	if r.Unit != "" {
		name.OrganizationalUnit = []string{r.Unit}
	}
	return name
}

// Issue creates a key and a certificate for it. The certificate never expires after the CA.
func (a CA) Issue(r LeafRequest) (Material, error) {
	unnamed := r.CommonName+r.Unit == "" && len(r.DNSNames) == 0 && len(r.IPs) == 0
	if len(r.Usages) == 0 || unnamed {
		return Material{}, fmt.Errorf("issue certificate for %q: %w: a name or a usage is missing", r.CommonName, ErrRequest)
	}
	if len(r.CommonName) > maxCommonNameLength {
		return Material{}, fmt.Errorf("issue certificate for %q: %w: the common name has more than %d characters", r.CommonName, ErrRequest,
			maxCommonNameLength)
	}
	template, key, err := newTemplate(r.Random, r.Now, defaultDuration(r.Life, DefaultLeafLife))
	if err != nil {
		return Material{}, fmt.Errorf("issue certificate for %q: %w", r.CommonName, err)
	}
	ca := a.Certificate()
	if template.NotAfter.After(ca.NotAfter) {
		template.NotAfter = ca.NotAfter
	}
	if template.NotBefore.Before(ca.NotBefore) {
		template.NotBefore = ca.NotBefore
	}
	if !r.Now.Before(template.NotAfter) || r.Now.Before(ca.NotBefore) {
		return Material{}, fmt.Errorf("issue certificate for %q: %w: %q is valid from %s to %s", r.CommonName, ErrCANotValid, ca.Subject,
			ca.NotBefore.Format(time.RFC3339), ca.NotAfter.Format(time.RFC3339))
	}
	template.Subject = r.subject()
	template.DNSNames = r.DNSNames
	template.IPAddresses = r.IPs
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = r.Usages
	certificate, err := sign(r.Random, template, ca, key.Public(), a.material.key)
	if err != nil {
		return Material{}, fmt.Errorf("issue certificate for %q: %w", r.CommonName, err)
	}
	return Material{Chain: []*x509.Certificate{certificate}, Bundle: NewBundle(ca), key: key}, nil
}

// RenewAt returns when c has to be renewed. See RenewBefore.
func RenewAt(c *x509.Certificate, member string) time.Time { return RenewBefore(c.NotAfter, c, member) }

// AnnotationCopiedCA marks a CA Secret that was copied from another etcd, and holds the CA's fingerprint. That etcd's clients would not
// learn of a new CA, so the copied CA is not rotated before LastRenewal.
const AnnotationCopiedCA = "etcd-operator.cozystack.io/copied-ca"

// LastRenewal returns when a CA has to be replaced at the latest. Events and alerts about its expiry come before that.
func LastRenewal(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(3*24*time.Hour, ca.NotAfter.Sub(ca.NotBefore)/3))
}

// RenewBefore returns when c has to be renewed if it is usable until end: after two thirds of its lifetime, or up to 5 % of the lifetime
// earlier. That offset comes from a hash of the member's name, so members renew at different times, and the result is repeatable.
func RenewBefore(end time.Time, c *x509.Certificate, member string) time.Time {
	life := end.Sub(c.NotBefore)
	sum := sha256.Sum256([]byte(member))
	spread := float64(binary.BigEndian.Uint64(sum[:])>>11) / (1 << 53) // in [0, 1)
	return c.NotBefore.Add(life / 3 * 2).Add(-time.Duration(spread * float64(life) / 20))
}

// newTemplate returns a new key and the fields that all certificates need.
func newTemplate(random io.Reader, now time.Time, life time.Duration) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	if life < time.Second {
		return nil, nil, fmt.Errorf("%w: the lifetime %s is too short", ErrRequest, life)
	}
	serial := make([]byte, 16)
	if _, err := io.ReadFull(random, serial); err != nil {
		return nil, nil, fmt.Errorf("generate serial number: %w", err)
	}
	serial[0] = serial[0]&0x7f | 0x40 // the number is positive and always has the same length
	key, err := ecdsa.GenerateKey(elliptic.P256(), random)
	if err != nil {
		return nil, nil, fmt.Errorf("generate key: %w", err)
	}
	return &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial), BasicConstraintsValid: true,
		NotBefore: now.Add(-min(clockTolerance, life/20)), NotAfter: now.Add(life),
	}, key, nil
}

func sign(random io.Reader, template, parent *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(random, template, parent, public, key)
	if err != nil {
		return nil, fmt.Errorf("sign certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("read certificate: %w", err)
	}
	return certificate, nil
}

// maxCommonNameLength is the limit of X.509.
const maxCommonNameLength = 64

func caName(cluster string, generation int) string {
	suffix := " CA " + strconv.Itoa(generation)
	return cluster[:min(len(cluster), maxCommonNameLength-len(suffix))] + suffix
}

// IsCAOf reports whether c has the name of a CA that the operator creates for this cluster. The operator issues the certificates
// of such a CA itself, so it knows all clients that have one.
func IsCAOf(cluster string, c *x509.Certificate) bool {
	name := c.Subject.CommonName
	number, err := strconv.Atoi(name[strings.LastIndex(name, " ")+1:])
	return err == nil && name == caName(cluster, number)
}

func defaultDuration(d, otherwise time.Duration) time.Duration {
	if d == 0 {
		return otherwise
	}
	return d
}
