package pki

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"strings"
	"testing"
)

func TestAKeyThatGoCannotUseIsNamedByItsAlgorithm(t *testing.T) {
	encode := func(value any) []byte {
		der, err := asn1.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	pkcs8 := func(algorithm asn1.ObjectIdentifier, parameters any) []byte {
		return encode(struct {
			Version   int
			Algorithm pkix.AlgorithmIdentifier
			Key       []byte
		}{0, pkix.AlgorithmIdentifier{Algorithm: algorithm, Parameters: asn1.RawValue{FullBytes: encode(parameters)}}, []byte{1}})
	}
	curves, brainpool := asn1.ObjectIdentifier{1, 2, 840, 10045, 2, 1}, asn1.ObjectIdentifier{1, 3, 36, 3, 3, 2, 8, 1, 1, 7}
	sec1 := encode(struct {
		Version int
		Key     []byte
		Curve   asn1.ObjectIdentifier `asn1:"explicit,tag:0"`
	}{1, []byte{1}, brainpool})
	for want, der := range map[string][]byte{
		"uses RSA-PSS":              pkcs8(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 10}, asn1.NullRawValue),
		"uses a Brainpool":          pkcs8(curves, brainpool),
		"Brainpool curve":           sec1,
		"explicit curve parameters": pkcs8(curves, []int{1}),
		"neither PKCS #1":           []byte("text"),
	} {
		if _, err := decodeKey(der); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
