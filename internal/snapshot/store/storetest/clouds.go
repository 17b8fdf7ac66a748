package storetest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
)

// AzureAccount and AzureKey are the storage account in the emulator of Azure.
const (
	AzureAccount = "testbed"
	AzureKey     = "dGVzdGJlZA=="
)

// CreateContainer creates a container in the emulator of Azure.
func CreateContainer(t testing.TB, endpoint, name string) *container.Client {
	t.Helper()
	login, err := container.NewSharedKeyCredential(AzureAccount, AzureKey)
	must(t, err)
	client, err := container.NewClientWithSharedKeyCredential(endpoint+"/"+name, login, &container.ClientOptions{
		Transport: direct,
	})
	must(t, err)
	_, err = client.Create(t.Context(), nil)
	must(t, err)
	return client
}

// direct uses no proxy.
var direct = &http.Client{Transport: &http.Transport{}}

// CreateGoogleBucket creates a bucket with versions in the emulator of Google Cloud Storage.
func CreateGoogleBucket(t testing.TB, endpoint, name string) {
	t.Helper()
	answer, err := direct.Post(endpoint+"/storage/v1/b", "application/json",
		strings.NewReader(`{"name":"`+name+`","versioning":{"enabled":true}}`))
	must(t, err)
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("create bucket %s: %s", name, answer.Status)
	}
}

// GoogleKey returns the key file of a service account that does not exist.
func GoogleKey(t testing.TB) (file string, public *rsa.PublicKey) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	text, err := json.Marshal(map[string]string{ //nolint:gosec // made up
		"type": "service_account", "client_email": "etcd@example.invalid", "token_uri": "https://example.invalid/token",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
	})
	must(t, err)
	return string(text), &key.PublicKey
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
