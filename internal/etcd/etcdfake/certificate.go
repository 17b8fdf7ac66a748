package etcdfake

import (
	"context"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// PresentCertificate sets the certificate that a member presents at its client or peer URL from now on; nil means that it speaks no TLS
// there.
func (w *World) PresentCertificate(endpoint string, certificate *x509.Certificate) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.presented[addressOf(endpoint)] = certificate
}

// CertificateReader returns a reader for the certificates that PresentCertificate has set. Only running members present theirs.
func (w *World) CertificateReader() etcd.CertificateReader { return certificateReader{w} }

type certificateReader struct{ world *World }

// Certificate implements etcd.CertificateReader.
func (r certificateReader) Certificate(ctx context.Context, t etcd.Target) (*x509.Certificate, error) {
	address := addressOf(t.Endpoint)
	r.world.mu.Lock()
	defer r.world.mu.Unlock()
	p := r.world.find(func(p *Process) bool {
		return addressOf(p.args.ClientURL) == address || addressOf(p.args.PeerURL) == address
	})
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", etcd.ErrUnreachable, ctx.Err())
	case p == nil:
		return nil, fmt.Errorf("%w: connection refused", etcd.ErrUnreachable)
	case r.world.presented[address] == nil, r.world.hidden[p.args.ClientURL]:
		return nil, fmt.Errorf("%w: no certificate", etcd.ErrHandshake)
	}
	return r.world.presented[address], nil
}

// addressOf returns the host and port of a URL. A handshake ignores the scheme.
func addressOf(url string) string {
	_, address, _ := strings.Cut(url, "://")
	return address
}
