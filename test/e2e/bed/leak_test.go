package bed

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestSecretsAreFoundInAnyEncoding(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	const password = "correct horse battery"
	var c SecretValues
	c.Keep(&corev1.Secret{
		Namespace: "shop", Name: "db",
		Data: map[string][]byte{
			"tls.key": text, "password": []byte(password), "tls.crt": []byte("a public certificate"), "username": []byte("administrator"),
			"theme": []byte("blue"),
		},
	})
	line := strings.Split(string(text), "\n")[1]
	for name, tc := range map[string]struct {
		text string
		want []string
	}{
		"a password in a sentence":       {`level=info msg="logging in with correct horse battery"`, []string{"password of Secret shop/db"}},
		"a line of a key":                {"parse " + line + ": no", []string{"tls.key of Secret shop/db"}},
		"a key on one line":              {strings.ReplaceAll(string(text), "\n", ""), []string{"tls.key of Secret shop/db"}},
		"a key as Secrets store it":      {"tls.key: " + base64.StdEncoding.EncodeToString(text), []string{"tls.key of Secret shop/db"}},
		"a password as Secrets store it": {base64.StdEncoding.EncodeToString([]byte(password)), []string{"password of Secret shop/db"}},
		"public values":                  {"a public certificate of administrator", nil},
		"a value that is too short":      {"blue", nil},
		"no value at all":                {"certificate 1f of CN=root until tomorrow", nil},
	} {
		t.Run(name, func(t *testing.T) {
			if got := c.FindIn(tc.text); !slices.Equal(got, tc.want) {
				t.Errorf("found %v", got)
			}
		})
	}
}
