package etcdfake

import (
	"context"
	"crypto/x509"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// PresentCertificate sets the certificate that a member presents at its client or peer URL from now on; nil means that it speaks no TLS
// there.
func (w *World) PresentCertificate(endpoint string, certificate *x509.Certificate) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.presented[endpoint] = certificate
}

// CertificateReader returns a reader for the certificates that PresentCertificate has set. Only running members present theirs.
func (w *World) CertificateReader() etcd.CertificateReader { return certificateReader{w} }

type certificateReader struct{ world *World }

// Certificate implements etcd.CertificateReader.
func (r certificateReader) Certificate(ctx context.Context, t etcd.Target) (*x509.Certificate, error) {
	endpoint := t.Endpoint
	r.world.mu.Lock()
	defer r.world.mu.Unlock()
	p := r.world.find(func(p *Process) bool { return p.args.ClientURL == endpoint || p.args.PeerURL == endpoint })
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", etcd.ErrUnreachable, ctx.Err())
	case p == nil:
		return nil, fmt.Errorf("%w: connection refused", etcd.ErrUnreachable)
	case r.world.presented[endpoint] == nil, r.world.hidden[p.args.ClientURL]:
		return nil, fmt.Errorf("%w: no certificate", etcd.ErrHandshake)
	}
	return r.world.presented[endpoint], nil
}
