package store

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
)

var errNoListing = errors.New("the response is not a listing of a bucket: check the endpoint, and any proxy in front of it")

// listingStart matches the beginning of a listing of S3, Azure and Google.
var listingStart = regexp.MustCompile(`List\w+Result|EnumerationResults|^\s*\{`)

// listingGuard rejects a list response that is not from an object store. The SDKs parse any web page as an empty listing, and a cluster
// could then start empty.
type listingGuard struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g listingGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := g.RoundTripper.RoundTrip(r)
	query := r.URL.Query()
	isListing := r.Method == http.MethodGet && (query.Has("prefix") || query.Get("comp") == "list")
	if err != nil || !isListing || response.StatusCode != http.StatusOK {
		return response, err
	}
	body := bufio.NewReader(response.Body)
	if start, err := body.Peek(1024); !listingStart.Match(start) {
		_ = response.Body.Close()
		if err == nil || errors.Is(err, io.EOF) {
			err = errNoListing
		}
		return nil, err
	}
	response.Body = &listingPage{Closer: response.Body, rest: io.LimitedReader{R: body, N: maxPageBytes}}
	return response, nil
}

// maxPageBytes is enough for the 5,000 names in a page of Azure, each of the greatest length.
const maxPageBytes = 32 << 20

var errLongPage = fmt.Errorf("a page of the listing has more than %d MiB", maxPageBytes>>20)

// listingPage limits the size of a list response, because the SDKs decode it in memory.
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
