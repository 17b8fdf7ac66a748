package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// ErrHandshake: the server does not speak TLS, its certificate is not trusted, or it does not trust the client's certificate.
var ErrHandshake = errors.New("handshake failed")

// CertificateReader reads which certificates are in use.
type CertificateReader interface {
	// Certificate returns the certificate that a client port or peer port presents to new connections. It returns an untrusted certificate
	// together with ErrHandshake. No client certificate is needed to see it.
	Certificate(ctx context.Context, t Target) (*x509.Certificate, error)
}

var _ CertificateReader = Adapter{}

// Certificate implements CertificateReader.
func (a Adapter) Certificate(ctx context.Context, t Target) (*x509.Certificate, error) {
	defer hang.Watch(ctx)()
	u, err := url.Parse(t.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("parse endpoint: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout+keepaliveTimeout)
	defer cancel()
	plain, err := a.connect(ctx, t, u.Host)
	if err != nil {
		return nil, fmt.Errorf("connect: %w: %w", ErrUnreachable, err)
	}
	defer plain.Close()
	secured := tls.Client(plain, forHost(t.TLS, u.Hostname()))
	if err := secured.HandshakeContext(ctx); err != nil {
		var untrusted *tls.CertificateVerificationError
		if errors.As(err, &untrusted) && len(untrusted.UnverifiedCertificates) > 0 {
			return untrusted.UnverifiedCertificates[0], fmt.Errorf("%w: %w", ErrHandshake, err)
		}
		return nil, fmt.Errorf("%w: %w", ErrHandshake, err)
	}
	return secured.ConnectionState().PeerCertificates[0], nil
}

// forHost returns a copy of config with the server name host, unless config names another one.
func forHost(config *tls.Config, host string) *tls.Config {
	if config == nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	config = config.Clone()
	if config.ServerName == "" {
		config.ServerName = host
	}
	return config
}
