package store

import (
	"bufio"
	"errors"
	"fmt"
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
	answer.Body = &listingPage{Closer: answer.Body, rest: io.LimitedReader{R: body, N: maxPageBytes}}
	return answer, nil
}

// maxPageBytes is enough for the 5,000 names in a page of Azure, each of the greatest length.
const maxPageBytes = 32 << 20

var errLongPage = fmt.Errorf("a page of the listing has more than %d MiB", maxPageBytes>>20)

// listingPage is the body of an answer, which the libraries decode as a whole.
type listingPage struct {
	io.Closer
	rest io.LimitedReader
}

func (l *listingPage) Read(p []byte) (int, error) {
	if l.rest.N <= 0 {
		return 0, errLongPage
	}
	return l.rest.Read(p)
}
