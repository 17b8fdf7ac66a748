package pki

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
)

// KeyPair replaces tls.X509KeyPair. It also returns warnings about the parts that it skips. Messages call the files tls.crt and tls.key.
func KeyPair(name string, chain, key []byte) (tls.Certificate, []string, error) {
	m, err := ParsePair(name, map[string][]byte{ChainEntry: chain, PrivateKeyEntry: key})
	if err != nil {
		return tls.Certificate{}, nil, err
	}
	return m.TLS(), m.Warnings, nil
}

// CheckKey returns an error unless the file has a usable private key.
func CheckKey(text []byte) error {
	_, err := parseKey(text)
	return err
}

func parseKey(text []byte) (crypto.Signer, error) {
	if len(text) == 0 {
		return nil, ErrMissing
	}
	return readFile(text).key(&file{})
}

// has reports whether f has a block with the content of b. One file often serves as both tls.crt and tls.key.
func (f *file) has(b block) bool {
	return slices.ContainsFunc(f.blocks, func(own block) bool { return bytes.Equal(own.der, b.der) })
}

// key returns the private key that etcd would use, or else the first. Its errors never contain parts of the file.
func (f *file) key(chain *file) (crypto.Signer, error) {
	if len(f.blocks) > maxCertificates {
		return nil, errManyCertificates
	}
	first := slices.IndexFunc(f.blocks, func(b block) bool { return b.isKey() && b.plain })
	if first < 0 {
		first = slices.IndexFunc(f.blocks, block.isKey)
	}
	for i, b := range f.blocks {
		isInChain := first >= 0 && b.isCertificate() && chain.has(b)
		if i != first && !isInChain && b.kind != parametersBlock {
			f.skip(b.unexpected())
		}
	}
	if first < 0 {
		return nil, f.lacks("private key")
	}
	return decodeKey(f.blocks[first].der)
}

// chain returns the certificates, and first the one of key, which may be nil. Like etcd, it skips other blocks.
func (f *file) chain(key crypto.Signer, keys *file) ([]*x509.Certificate, error) {
	if len(f.blocks) > maxCertificates {
		return nil, errManyCertificates
	}
	var all, plain []*x509.Certificate
	hasCertificate := slices.ContainsFunc(f.blocks, block.isCertificate)
	for _, b := range f.blocks {
		isPlain := b.plain && b.kind == certificateBlock
		switch c, err := b.certificate(); {
		case err == nil:
			all = append(all, c)
			if isPlain {
				plain = append(plain, c)
			}
		case isPlain:
			return nil, fmt.Errorf("%w: %w", ErrUnparsable, err)
		case b.kind == parametersBlock, hasCertificate && b.isKey() && keys.has(b):
		default:
			f.skip(err)
		}
	}
	if len(all) == 0 {
		return nil, f.lacks("certificate")
	}
	return startWith(findLeaf(slices.Concat(plain, all), key), all), nil // if several match, the one that etcd would use
}

// findLeaf returns the first certificate of key. Without one it guesses, so that errors do not describe a CA.
func findLeaf(all []*x509.Certificate, key crypto.Signer) *x509.Certificate {
	i := slices.IndexFunc(all, func(c *x509.Certificate) bool { return isKeyOf(key, c) })
	if i < 0 {
		i = slices.IndexFunc(all, func(c *x509.Certificate) bool { return !c.IsCA || len(c.DNSNames) > 0 })
	}
	return all[max(i, 0)]
}

func isKeyOf(key crypto.Signer, c *x509.Certificate) bool {
	if key == nil {
		return false
	}
	public, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(c.PublicKey)
}

// startWith puts leaf first, and each issuer after its certificate. A chain that starts with leaf keeps its order.
func startWith(leaf *x509.Certificate, all []*x509.Certificate) (chain []*x509.Certificate) {
	if all[0] == leaf {
		return all
	}
	for i := slices.Index(all, leaf); i >= 0; {
		last := all[i]
		chain = append(chain, last)
		all = slices.Delete(all, i, i+1)
		i = slices.IndexFunc(all, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, last.RawIssuer) })
	}
	return append(chain, all...)
}
