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

const certificateBlock = "CERTIFICATE"

// Bundle is a set of CA certificates. The zero Bundle is empty, so it trusts no certificate.
type Bundle struct{ certificates []*x509.Certificate }

// NewBundle returns a bundle of certificates, without duplicates and ordered by fingerprint.
func NewBundle(certificates ...*x509.Certificate) Bundle {
	all := slices.Clone(certificates)
	slices.SortFunc(all, func(a, b *x509.Certificate) int { return bytes.Compare(digest(a), digest(b)) })
	return Bundle{slices.CompactFunc(all, (*x509.Certificate).Equal)}
}

// blockStart begins every block of a PEM file.
const blockStart = "-----BEGIN "

// separateBlocks inserts the line break that is missing between two PEM blocks if files were concatenated and the first had no final line
// break. pem.Decode would skip both blocks.
func separateBlocks(text []byte) []byte {
	return bytes.ReplaceAll(text, []byte("-----"+blockStart), []byte("-----\n"+blockStart))
}

// countBlocks counts the lines that begin a block.
func countBlocks(text []byte) int {
	return bytes.Count(slices.Concat([]byte("\n"), text), []byte("\n"+blockStart))
}

// ParseBundle parses a PEM file as strictly as etcd, which does not start if the file contains anything but certificates. A corrupt block
// is an error wherever it is: pem.Decode skips it, and the CA would be lost.
func ParseBundle(text []byte) (Bundle, error) {
	var all []*x509.Certificate
	for rest := separateBlocks(text); ; {
		begun := countBlocks(rest)
		if begun > maxCertificates {
			return Bundle{}, errManyCertificates
		}
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil && !bytes.Contains(rest, []byte(blockStart)) {
			break
		}
		if block == nil || begun-countBlocks(rest) > 1 {
			return Bundle{}, fmt.Errorf("%w: block %d is incomplete or corrupt", ErrUnparsable, len(all)+1)
		}
		if block.Type != certificateBlock {
			return Bundle{}, fmt.Errorf("%w: block %d is a %q, not a certificate", ErrUnparsable, len(all)+1, block.Type)
		}
		certificate, err := parseCertificate(block.Bytes)
		if err != nil {
			return Bundle{}, fmt.Errorf("%w: block %d: %w", ErrUnparsable, len(all)+1, err)
		}
		all = append(all, certificate)
	}
	if len(all) == 0 {
		return Bundle{}, fmt.Errorf("%w: it holds no certificate", ErrUnparsable)
	}
	return NewBundle(all...), nil
}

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
