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
	"slices"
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
	Chain    []*x509.Certificate // the leaf first, then intermediates
	Bundle   Bundle              // empty if there is no ca.crt
	Warnings []string            // name the parts of the files that are not used
	key      crypto.Signer
}

// Parse parses the data of a TLS Secret. It does not check whether the certificate is valid: see Check.
func Parse(data map[string][]byte) (Material, error) {
	var m Material
	var errs []error
	report := func(entry, warning string, err error) {
		switch {
		case err != nil && len(data[entry]) == 0:
			errs = append(errs, fmt.Errorf("%s %w", entry, ErrMissing))
		case err != nil:
			errs = append(errs, fmt.Errorf("%s %w", entry, err))
		case warning != "":
			m.Warnings = append(m.Warnings, entry+" "+warning)
		}
	}
	chain, keys := readFile(data[ChainEntry]), readFile(data[PrivateKeyEntry])
	if len(data[PrivateKeyEntry]) == 0 { // tls.crt may have both
		keys.blocks = slices.DeleteFunc(slices.Clone(chain.blocks), func(b block) bool { return !b.isKey() })
	}
	var chainErr, keyErr error
	m.key, keyErr = keys.key(chain)
	m.Chain, chainErr = chain.chain(m.key, keys)
	report(ChainEntry, chain.warning(), chainErr)
	report(PrivateKeyEntry, keys.warning(), keyErr)
	if chainErr != nil && keyErr != nil && areSwapped(chain, keys) {
		errs = []error{fmt.Errorf("%s %w: it is swapped with %s", ChainEntry, ErrUnparsable, PrivateKeyEntry)}
	}
	if len(data[BundleEntry]) > 0 {
		bundle, warning, err := ReadBundle(data[BundleEntry])
		m.Bundle = bundle
		report(BundleEntry, warning, err)
	}
	return m, errors.Join(errs...)
}

func areSwapped(chain, keys *file) bool {
	return slices.ContainsFunc(chain.blocks, block.isKey) && slices.ContainsFunc(keys.blocks, block.isCertificate)
}

// ParsePair parses the data of a TLS Secret, and returns an error if the key and the certificate do not belong together.
func ParsePair(name string, data map[string][]byte) (Material, error) {
	m, err := Parse(data)
	if err != nil {
		return m, fmt.Errorf("%s: %w", name, err)
	}
	found := &Problems{Material: name}
	found.checkKey(m)
	return m, found.result(m)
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
		PrivateKeyEntry: pem.EncodeToMemory(&pem.Block{Type: keyBlock, Bytes: der}),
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
		if kind := unsupportedKey(der); kind != "" {
			return nil, fmt.Errorf("%w: the private key %s, which etcd does not support: get a certificate for a key of RSA, Ed25519, or "+
				"ECDSA with the named curve P-256, P-384 or P-521", ErrUnparsable, kind)
		}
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
