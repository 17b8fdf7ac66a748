package etcdfake_test

import (
	"crypto/x509"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestAMemberPresentsACertificateWhileItRuns(t *testing.T) {
	w, certificate := newWorld(), &x509.Certificate{Raw: []byte("a")}
	w.PresentCertificate(clientURL("a"), certificate)
	_, err := w.CertificateReader().Certificate(t.Context(), etcd.Target{Endpoint: clientURL("a")})
	wantErr(t, err, etcd.ErrUnreachable) // the member has not started yet
	p := w.formCluster(t, "a")[0]
	shown, err := w.CertificateReader().Certificate(t.Context(), etcd.Target{Endpoint: clientURL("a")})
	if err != nil || shown != certificate {
		t.Errorf("got %v, %v", shown, err)
	}
	_, err = w.CertificateReader().Certificate(t.Context(), etcd.Target{Endpoint: peerURL("a")})
	wantErr(t, err, etcd.ErrHandshake) // only the client URL has a certificate
	p.Stop()
	_, err = w.CertificateReader().Certificate(t.Context(), etcd.Target{Endpoint: clientURL("a")})
	wantErr(t, err, etcd.ErrUnreachable)
}
