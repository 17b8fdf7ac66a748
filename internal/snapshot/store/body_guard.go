package store

import (
	"io"
	"net/http"
	"sync"
)

// bodyGuard takes the body away from a request that has ended.
//
// If a store answers early, net/http may go on reading the body. The libraries rewind that same body to repeat the request, so the old
// request would take bytes from the new one.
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

// lentBody can be read until it is taken back.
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

// answerBody takes the request's body back when it is closed. Any earlier, that would break the connection under the answer.
type answerBody struct {
	io.ReadCloser
	request *lentBody
}

// Close implements io.Closer.
func (b answerBody) Close() error {
	defer b.request.takeBack()
	return b.ReadCloser.Close()
}
