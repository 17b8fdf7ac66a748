package pki

import (
	"cmp"
	"crypto/x509/pkix"
	"encoding/asn1"
	"strings"
)

// The object identifiers of algorithms and curves.
const (
	oidEllipticCurve = "1.2.840.10045.2.1"
	oidsOfBrainpool  = "1.3.36.3.3.2.8.1.1."
)

var (
	algorithmNames = map[string]string{
		"1.2.840.113549.1.1.10": "RSA-PSS", "1.2.840.10040.4.1": "DSA", "1.3.101.113": "Ed448", "1.3.132.0.10": "secp256k1",
	}
	// A key with one of these is damaged if Go cannot read it: RSA, Ed25519, P-224, P-256, P-384 and P-521.
	supportedOIDs = map[string]bool{
		"1.2.840.113549.1.1.1": true, "1.3.101.112": true, "1.3.132.0.33": true, "1.2.840.10045.3.1.7": true, "1.3.132.0.34": true,
		"1.3.132.0.35": true,
	}
)

// unsupportedKey says what Go lacks for a key in PKCS #8 or SEC 1, as in "uses RSA-PSS". It is empty if the key is in neither format.
func unsupportedKey(der []byte) string {
	var pkcs8 struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
	}
	var sec1 struct {
		Version int
		Key     []byte
		Curve   asn1.RawValue `asn1:"tag:0"`
	}
	var curve []byte
	if _, err := asn1.Unmarshal(der, &pkcs8); err == nil {
		if oid := pkcs8.Algorithm.Algorithm.String(); oid != oidEllipticCurve {
			return describeOID(oid)
		}
		curve = pkcs8.Algorithm.Parameters.FullBytes
	} else if _, err := asn1.Unmarshal(der, &sec1); err == nil {
		curve = sec1.Curve.Bytes
	}
	if len(curve) == 0 {
		return ""
	}
	var named asn1.ObjectIdentifier
	if _, err := asn1.Unmarshal(curve, &named); err != nil {
		return "has explicit curve parameters"
	}
	return describeOID(named.String())
}

func describeOID(oid string) string {
	switch {
	case supportedOIDs[oid]:
		return ""
	case strings.HasPrefix(oid, oidsOfBrainpool):
		return "uses a Brainpool curve"
	}
	return "uses " + cmp.Or(algorithmNames[oid], "the algorithm "+oid[:min(len(oid), 64)])
}
