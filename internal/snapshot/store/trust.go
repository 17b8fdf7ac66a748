package store

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"

	"github.com/cozystack/etcd-operator/internal/pki"
)

// trusting makes t trust the CAs in a file instead of the system's. An empty file changes nothing.
func trusting(t *http.Transport, file []byte) (http.RoundTripper, error) {
	if len(file) == 0 {
		return t, nil
	}
	cas, warning, err := pki.ParseRoots(file)
	if err != nil {
		return nil, fmt.Errorf("%w: the store's CA bundle %w", ErrBadLocation, err)
	}
	t.TLSClientConfig.RootCAs = cas.Pool()
	if warning == "" {
		return t, nil
	}
	return partialTrust{t, warning}, nil
}

// partialTrust names the unreadable parts of the CA bundle if the store's CA is unknown.
type partialTrust struct {
	http.RoundTripper
	warning string
}

func (t partialTrust) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(r)
	if errors.As(err, &x509.UnknownAuthorityError{}) {
		err = fmt.Errorf("%w; the store's CA bundle %s", err, t.warning)
	}
	return response, err
}
