package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Keys in the data of a TLS Secret.
const (
	ChainEntry      = "tls.crt"
	PrivateKeyEntry = "tls.key"
	BundleEntry     = "ca.crt"
)

// Material is the content of a TLS Secret. Printing or encoding it never reveals the private key.
type Material struct {
	Chain  []*x509.Certificate // the leaf first, then intermediates
	Bundle Bundle              // empty if there is no ca.crt
	key    crypto.Signer
}

// Parse parses the data of a TLS Secret. It does not check whether the certificate is valid: see Check.
func Parse(data map[string][]byte) (Material, error) {
	var m Material
	var errs []error
	var err error
	if m.Chain, err = parseChain(data[ChainEntry]); err != nil {
		errs = append(errs, fmt.Errorf("%s %w", ChainEntry, err))
	}
	if m.key, err = parseKey(data[PrivateKeyEntry]); err != nil {
		errs = append(errs, fmt.Errorf("%s %w", PrivateKeyEntry, err))
	}
	if len(data[BundleEntry]) > 0 {
		if m.Bundle, err = ParseBundle(data[BundleEntry]); err != nil {
			errs = append(errs, fmt.Errorf("%s %w", BundleEntry, err))
		}
	}
	return m, errors.Join(errs...)
}

// ParsePair parses the data of a TLS Secret, and returns an error if the key and the certificate do not belong together.
func ParsePair(name string, data map[string][]byte) (Material, error) {
	m, err := Parse(data)
	if err != nil {
		return m, fmt.Errorf("%s: %w", name, err)
	}
	found := &Problems{Material: name}
	found.checkKey(m)
	if len(found.List) > 0 {
		return m, found
	}
	return m, nil
}

// Leaf returns the certificate itself, without intermediates.
func (m Material) Leaf() *x509.Certificate { return m.Chain[0] }

// Data returns the data for a TLS Secret, with trust as its ca.crt.
func (m Material) Data(trust Bundle) (map[string][]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(m.key)
	if err != nil {
		return nil, fmt.Errorf("encode private key: %w", err)
	}
	return map[string][]byte{
		ChainEntry:      encode(m.Chain),
		PrivateKeyEntry: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
		BundleEntry:     trust.PEM(),
	}, nil
}

// ChainPEM returns certificates as PEM in the same order, as in tls.crt.
func ChainPEM(chain []*x509.Certificate) []byte { return encode(chain) }

// TLS converts m for package tls.
func (m Material) TLS() tls.Certificate {
	c := tls.Certificate{PrivateKey: m.key, Leaf: m.Leaf()}
	for _, part := range m.Chain {
		c.Certificate = append(c.Certificate, part.Raw)
	}
	return c
}

// String describes the certificate, without its key.
func (m Material) String() string {
	if len(m.Chain) == 0 {
		return "no certificate"
	}
	leaf := m.Leaf()
	return fmt.Sprintf("certificate %s of %q until %s", Serial(leaf), leaf.Subject, leaf.NotAfter.Format(time.RFC3339))
}

// GoString is like String, so that %#v does not print the key either.
func (m Material) GoString() string { return m.String() }

// Serial returns the serial number of c in hexadecimal, as in the status.
func Serial(c *x509.Certificate) string { return fmt.Sprintf("%x", c.SerialNumber) }

// parseChain parses the certificates in a PEM file. It skips other blocks, as package tls does for etcd.
func parseChain(text []byte) ([]*x509.Certificate, error) {
	if len(text) == 0 {
		return nil, ErrMissing
	}
	if countBlocks(separateBlocks(text)) > maxCertificates {
		return nil, errManyCertificates
	}
	var chain []*x509.Certificate
	for block, rest := pem.Decode(separateBlocks(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != certificateBlock {
			continue
		}
		c, err := parseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: certificate %d: %w", ErrUnparsable, len(chain)+1, err)
		}
		chain = append(chain, c)
	}
	if len(chain) == 0 {
		return nil, fmt.Errorf("%w: it holds no certificate", ErrUnparsable)
	}
	return chain, nil
}

// parseKey parses the first private key in a PEM file. Its errors never contain parts of the file.
func parseKey(text []byte) (crypto.Signer, error) {
	if len(text) == 0 {
		return nil, ErrMissing
	}
	for block, rest := pem.Decode(separateBlocks(text)); block != nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY", strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, fmt.Errorf("%w: the private key is encrypted", ErrUnparsable)
		case block.Type == "PRIVATE KEY", strings.HasSuffix(block.Type, " PRIVATE KEY"):
			return decodeKey(block.Bytes)
		}
	}
	return nil, fmt.Errorf("%w: it holds no private key", ErrUnparsable)
}

func decodeKey(der []byte) (crypto.Signer, error) {
	if len(der) > maxKeyBytes {
		return nil, errLargeKey
	}
	var key any
	var err error
	if key, err = x509.ParsePKCS8PrivateKey(der); err != nil {
		if key, err = x509.ParsePKCS1PrivateKey(der); err != nil {
			key, err = x509.ParseECPrivateKey(der)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the private key is neither PKCS #1 nor PKCS #8 nor SEC 1", ErrUnparsable)
	}
	switch key := key.(type) {
	case *rsa.PrivateKey:
		return key, nil
	case *ecdsa.PrivateKey:
		return key, nil
	case ed25519.PrivateKey:
		return key, nil
	}
	return nil, fmt.Errorf("%w: the private key is neither RSA nor ECDSA nor Ed25519", ErrUnparsable)
}
