package pki

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"
)

func TestEtcdReadsOnlyTheFirstKey(t *testing.T) {
	leaf := certificateForm{name: "leaf"}.make(t, nil)
	m := Material{Chain: []*x509.Certificate{leaf.Certificate}, key: leaf.key}
	for _, first := range []*pem.Block{
		{Type: encryptedKeyBlock}, {Type: sshKeyBlock}, {Type: "RSA PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}},
	} {
		data, err := m.Data(Bundle{})
		if err != nil {
			t.Fatal(err)
		}
		first.Bytes = []byte("unreadable")
		data[PrivateKeyEntry] = append(pem.EncodeToMemory(first), data[PrivateKeyEntry]...)
		if got := m.Converted(data); !slices.Equal(got, []string{PrivateKeyEntry}) {
			t.Errorf("after %s, it converts %v", first.Type, got)
		}
	}
}
