package store

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"regexp"
)

var errNoListing = errors.New("the answer is not a listing of a store: check the endpoint, and for a proxy in front of it")

// listingStart matches the beginning of a listing of S3, Azure and Google.
var listingStart = regexp.MustCompile(`List\w+Result|EnumerationResults|^\s*\{`)

// listingGuard refuses other answers to a listing. The libraries take the page of any web server for a listing without objects, and a
// cluster could then start empty.
type listingGuard struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g listingGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := g.RoundTripper.RoundTrip(r)
	query := r.URL.Query()
	isListing := r.Method == http.MethodGet && (query.Has("prefix") || query.Get("comp") == "list")
	if err != nil || !isListing || answer.StatusCode != http.StatusOK {
		return answer, err
	}
	body := bufio.NewReader(answer.Body)
	if start, err := body.Peek(1024); !listingStart.Match(start) {
		_ = answer.Body.Close()
		if err == nil || errors.Is(err, io.EOF) {
			err = errNoListing
		}
		return nil, err
	}
	answer.Body = struct {
		io.Reader
		io.Closer
	}{body, answer.Body}
	return answer, nil
}
