package pki

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"slices"
)

// Bundle is a set of CA certificates. The zero Bundle is empty, so it trusts no certificate.
type Bundle struct{ certificates []*x509.Certificate }

// NewBundle returns a bundle of certificates, without duplicates and ordered by fingerprint.
func NewBundle(certificates ...*x509.Certificate) Bundle {
	all := slices.Clone(certificates)
	slices.SortFunc(all, func(a, b *x509.Certificate) int { return bytes.Compare(digest(a), digest(b)) })
	return Bundle{slices.CompactFunc(all, (*x509.Certificate).Equal)}
}

// ParseBundle is ReadBundle without the warning, for files that the operator has written.
func ParseBundle(text []byte) (Bundle, error) {
	bundle, _, err := ReadBundle(text)
	return bundle, err
}

// ReadBundle parses the CAs for members. A block that is no certificate is an error, because members would restart without that CA.
// The warning names other parts that are skipped.
func ReadBundle(text []byte) (cas Bundle, warning string, err error) {
	f := readFile(text)
	if len(f.blocks) > maxCertificates {
		return Bundle{}, "", errManyCertificates
	}
	return f.bundle(f.isStray)
}

// ParseRoots parses the CAs with which a client verifies a server. One readable CA is enough, because system bundles have certificates
// that Go rejects. The warning names the rest.
func ParseRoots(text []byte) (cas Bundle, warning string, err error) {
	return readFile(text).bundle(func(block) bool { return true })
}

// CheckCount refuses a file with too many blocks. ParseRoots does not, so that no backup fails for the size of a store's bundle.
func CheckCount(text []byte) error {
	if len(readFile(text).blocks) > maxCertificates {
		return errManyCertificates
	}
	return nil
}

func (f *file) bundle(maySkip func(block) bool) (Bundle, string, error) {
	var all []*x509.Certificate
	for _, b := range f.blocks {
		switch c, err := b.certificate(); {
		case err == nil:
			all = append(all, c)
		case maySkip(b):
			f.skip(err)
		default:
			return Bundle{}, "", fmt.Errorf("%w: %w", ErrUnparsable, err)
		}
	}
	if len(all) == 0 {
		return Bundle{}, "", f.lacks("certificate")
	}
	return NewBundle(all...), f.warning(), nil
}

// isStray reports whether a block begins in the middle of a line, in a file that ends in plain PEM. etcd skips such a block.
func (f *file) isStray(b block) bool { return !b.startsLine && f.blocks[len(f.blocks)-1].plain }

// With returns the union of two bundles.
func (b Bundle) With(other Bundle) Bundle {
	return NewBundle(slices.Concat(b.certificates, other.certificates)...)
}

// Only returns the certificates with these fingerprints.
func (b Bundle) Only(fingerprints []string) Bundle {
	return NewBundle(slices.DeleteFunc(slices.Clone(b.certificates), func(c *x509.Certificate) bool {
		return !slices.Contains(fingerprints, Fingerprint(c))
	})...)
}

// Without returns the certificates that have none of these fingerprints.
func (b Bundle) Without(fingerprints []string) Bundle {
	return b.Only(slices.DeleteFunc(b.Fingerprints(), func(f string) bool { return slices.Contains(fingerprints, f) }))
}

// Len returns the number of certificates.
func (b Bundle) Len() int { return len(b.certificates) }

// Certificates returns the certificates, ordered by fingerprint.
func (b Bundle) Certificates() []*x509.Certificate { return slices.Clone(b.certificates) }

// Fingerprints returns the fingerprints of the certificates, sorted.
func (b Bundle) Fingerprints() []string {
	all := make([]string, len(b.certificates))
	for i, c := range b.certificates {
		all[i] = Fingerprint(c)
	}
	return all
}

// Hash identifies the set of certificates. It does not depend on their order in a file, and can be part of an object's name.
func (b Bundle) Hash() string { return hex.EncodeToString(b.digest()[:10]) }

func (b Bundle) digest() []byte {
	h := sha256.New()
	for _, c := range b.certificates {
		h.Write(digest(c))
	}
	return h.Sum(nil)
}

// PEM returns the bundle as a PEM file. The same certificates always give the same bytes.
func (b Bundle) PEM() []byte { return encode(b.certificates) }

// Pool converts the bundle for package x509.
func (b Bundle) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range b.certificates {
		pool.AddCert(c)
	}
	return pool
}

// Fingerprint identifies a certificate. It is the beginning of its SHA-256 digest.
func Fingerprint(c *x509.Certificate) string { return hex.EncodeToString(digest(c)[:10]) }

func digest(c *x509.Certificate) []byte {
	sum := sha256.Sum256(c.Raw)
	return sum[:]
}

func encode(certificates []*x509.Certificate) []byte {
	var text bytes.Buffer
	for _, c := range certificates {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: c.Raw}))
	}
	return text.Bytes()
}
