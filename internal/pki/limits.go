package pki

import (
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
)

// Secrets are untrusted input. The CPU time for a key grows with the cube of its size, and the computation cannot be canceled.
const (
	maxKeyBytes      = 4800 // RSA with 8,192 bits, the most that Go's TLS accepts
	maxPublicKeyBits = 16384
	maxCertificates  = 1000
)

var (
	errLargeKey         = fmt.Errorf("%w: the private key is larger than an RSA key with 8,192 bits", ErrUnparsable)
	errManyCertificates = fmt.Errorf("%w: it holds more than %d blocks", ErrUnparsable, maxCertificates)
)

func parseCertificate(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	if key, isRSA := c.PublicKey.(*rsa.PublicKey); isRSA && key.N.BitLen() > maxPublicKeyBits {
		return nil, errors.New("its key has more than 16,384 bits")
	}
	return c, nil
}
