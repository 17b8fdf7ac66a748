package store

import (
	"io"
	"net/http"
	"sync"
)

// bodyGuard stops a finished request from reading its body.
//
// If a store responds early, net/http may keep reading the body. The SDKs rewind the same body for a retry, so the old request would
// consume bytes of the new one.
type bodyGuard struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g bodyGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return g.RoundTripper.RoundTrip(r)
	}
	body := &revocableBody{ReadCloser: r.Body}
	guarded := *r
	guarded.Body = body
	response, err := g.RoundTripper.RoundTrip(&guarded)
	if err != nil {
		body.revoke()
		return nil, err
	}
	response.Body = responseBody{response.Body, body}
	return response, nil
}

// revocableBody is a request body that can be read until it is revoked.
type revocableBody struct {
	io.ReadCloser
	mu      sync.Mutex
	revoked bool
}

// Read implements io.Reader.
func (b *revocableBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.revoked {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.ReadCloser.Read(p)
}

func (b *revocableBody) revoke() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.revoked = true
}

// responseBody revokes the request body on Close. Revoking it earlier would break the connection while the response is being read.
type responseBody struct {
	io.ReadCloser
	request *revocableBody
}

// Close implements io.Closer.
func (b responseBody) Close() error {
	defer b.request.revoke()
	return b.ReadCloser.Close()
}
