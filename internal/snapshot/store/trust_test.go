package store

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/pki"
)

func TestCAsInOtherFormsAreReadOrNamed(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	ca, err := pki.NewCA(pki.CARequest{Cluster: "other", Now: time.Now(), Random: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	own, other := string(pki.NewBundle(server.Certificate()).PEM()), string(pki.NewBundle(ca.Certificate()).PEM())
	for name, c := range map[string]struct{ file, want string }{
		"DER":                   {string(server.Certificate().Raw), "<nil>"},
		"byte order mark":       {other + "\ufeff" + own, "<nil>"},
		"another CA is damaged": {own + other[:100], "<nil>"},
		"very many CAs":         {strings.Repeat(other, 1001) + own, "<nil>"},
		"its CA is damaged":     {other + own[:100], "block 2 is incomplete"},
		"PKCS #7":               {strings.ReplaceAll(own, "CERTIFICATE", "PKCS7"), "openssl pkcs7"},
	} {
		connection, err := transport(Access{CAs: []byte(c.file)})
		if err == nil {
			var response *http.Response
			if response, err = (&http.Client{Transport: connection}).Head(server.URL); err == nil {
				response.Body.Close()
			}
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}
