package pki

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"testing"
)

func TestAHugePrivateKeyIsRefusedUnread(t *testing.T) {
	for size, isTooLarge := range map[int]bool{4700: false, 5000: true} { // RSA with 8,192 bits has about 4,680 bytes
		_, err := parseKey(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: make([]byte, size)}))
		if errors.Is(err, errLargeKey) != isTooLarge {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

func TestFilesOfCertificatesHaveLimits(t *testing.T) {
	for _, tc := range []struct {
		bits, count int
		valid       bool
	}{{16384, 1, true}, {16385, 1, false}, {2048, 1000, true}, {2048, 1001, false}} {
		key, template := &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), uint(tc.bits-1)), E: 65537}, &x509.Certificate{}
		template.SerialNumber = big.NewInt(1)
		der, err := x509.CreateCertificate(nil, template, template, key, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
		if err != nil {
			t.Fatal(err)
		}
		text := bytes.Repeat(pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: der}), tc.count)
		_, asBundle := ParseBundle(text)
		_, asChain := readFile(text).chain(nil, &file{})
		if (asBundle == nil) != tc.valid || (asChain == nil) != tc.valid {
			t.Errorf("%+v: %v, and %v", tc, asBundle, asChain)
		}
	}
}
