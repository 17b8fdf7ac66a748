package store

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// fallbackRegion is where the S3 library sends the requests for a region of AWS that is newer than its own list.
const fallbackRegion = "us-east-1"

func regionDomain(name string) string { return "." + name + ".amazonaws.com" }

// keepRegion keeps requests in the region of an AWS endpoint, unless the location sets a different region.
func keepRegion(next http.RoundTripper, endpoint *url.URL, chosen string, creds *credentials.Credentials) http.RoundTripper {
	named := s3utils.GetRegionFromURL(*endpoint)
	isOverridden := chosen != "" && chosen != named
	if named == fallbackRegion || isOverridden || !strings.HasSuffix(endpoint.Hostname(), regionDomain(named)) {
		return next
	}
	return regionTransport{next, named, creds}
}

// regionTransport redirects requests from fallbackRegion to region.
type regionTransport struct {
	next   http.RoundTripper
	region string
	creds  *credentials.Credentials
}

// RoundTrip implements http.RoundTripper. It signs a changed request again, because the signature covers the host.
func (t regionTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	prefix, isMisrouted := strings.CutSuffix(r.URL.Host, regionDomain(fallbackRegion))
	if !isMisrouted {
		return t.next.RoundTrip(r)
	}
	keys, err := t.creds.GetWithContext(nil)
	if err != nil {
		return nil, fmt.Errorf("sign a request for the region %s: %w", t.region, err)
	}
	r = r.Clone(r.Context())
	r.Host = prefix + regionDomain(t.region)
	r.URL.Host = r.Host
	return t.next.RoundTrip(signer.SignV4(*r, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, t.region))
}
