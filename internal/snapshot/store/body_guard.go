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
	body := &lentBody{ReadCloser: r.Body}
	guarded := *r
	guarded.Body = body
	answer, err := g.RoundTripper.RoundTrip(&guarded)
	if err != nil {
		body.takeBack()
		return nil, err
	}
	answer.Body = answerBody{answer.Body, body}
	return answer, nil
}

// lentBody is a request body that can be read until it is revoked.
type lentBody struct {
	io.ReadCloser
	mu        sync.Mutex
	takenBack bool
}

// Read implements io.Reader.
func (b *lentBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.takenBack {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.ReadCloser.Read(p)
}

func (b *lentBody) takeBack() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.takenBack = true
}

// answerBody revokes the request body on Close. Revoking it earlier would break the connection while the response is being read.
type answerBody struct {
	io.ReadCloser
	request *lentBody
}

// Close implements io.Closer.
func (b answerBody) Close() error {
	defer b.request.takeBack()
	return b.ReadCloser.Close()
}
