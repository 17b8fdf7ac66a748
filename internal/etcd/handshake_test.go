package etcd_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

func TestAHandshakeShowsTheCertificateThatIsInUse(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	_, port, _ := strings.Cut(strings.TrimPrefix(server.URL, "https://"), ":")
	for name, c := range map[string]struct {
		endpoint string
		roots    *x509.CertPool
		want     error
		shown    bool          // the call returns the server's certificate, even if it rejects it
		limit    time.Duration // timeout of the call
	}{
		"the certificate is trusted":          {server.URL, roots, nil, true, patience},
		"the certificate is of another CA":    {server.URL, x509.NewCertPool(), etcd.ErrHandshake, true, patience},
		"the certificate is for another host": {"https://localhost:" + port, roots, etcd.ErrHandshake, true, patience},
		"nothing listens":                     {"https://" + etcdtest.FreeAddress(t), roots, etcd.ErrUnreachable, false, patience},
		"the server speaks no TLS":            {"https://" + serverWith(nil).serve(t, "127.0.0.1:0"), roots, etcd.ErrHandshake, false, patience},
		"the server sends nothing":            {"https://" + silent.Addr().String(), roots, etcd.ErrHandshake, false, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: c.roots}
			shown, err := etcd.Adapter{}.Certificate(within(t, c.limit), etcd.Target{Endpoint: c.endpoint, TLS: config})
			if !errors.Is(err, c.want) || (err == nil) != (c.shown && c.want == nil) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			if (shown != nil) != c.shown || c.shown && !shown.Equal(server.Certificate()) {
				t.Errorf("got certificate %v, want the server's: %t", shown, c.shown)
			}
			if config.ServerName != "" {
				t.Error("the caller's configuration was changed")
			}
		})
	}
}
