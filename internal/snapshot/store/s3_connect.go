package store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	_ "golang.org/x/crypto/x509roots/fallback" // the operator's image has no CAs of its own

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const (
	connectTimeout = 10 * time.Second
	// stallTimeout is how long a write may be blocked, and how long an unused connection stays open.
	stallTimeout = 60 * time.Second
	// responseTimeout is how long the store may take to respond. After the last part it needs time to assemble the object.
	responseTimeout = 2 * time.Minute
	// attempts is the number of attempts for each request, with pauses of up to a second.
	attempts = 5
	// idleConnections is enough for the segments that a restore fetches at the same time.
	idleConnections = 16
)

// ErrBadLocation: the location is invalid.
var ErrBadLocation = errors.New("invalid location of the snapshot")

// region matches valid names of regions. The name becomes part of a host name, to which the identity of a ServiceAccount is sent.
var region = regexp.MustCompile(`^[A-Za-z0-9._-]{0,63}$`)

// connect returns a handle for an object in an S3-compatible store. It sends no request.
func connect(l v1alpha2.S3Location, access Access) (*S3Object, error) {
	u, err := url.Parse(l.Endpoint)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" || l.Bucket == "" {
		return nil, fmt.Errorf("%w: S3 needs an http:// or https:// endpoint and a bucket, but got endpoint %q and bucket %q",
			ErrBadLocation, l.Endpoint, l.Bucket)
	}
	if !region.MatchString(l.Region) {
		return nil, fmt.Errorf("%w: invalid region %q", ErrBadLocation, l.Region)
	}
	transport, err := transport(access)
	if err != nil {
		return nil, err
	}
	b, err := newS3Object(l, u, transport, access)
	if own, _ := net.InterfaceAddrs(); err == nil && hasOnlyIPv6(own) { // only AWS's dual-stack hosts have IPv6 addresses
		b.core.SetS3EnableDualstack(true)
	}
	return b, err
}

func hasOnlyIPv6(own []net.Addr) (only bool) {
	for _, address := range own {
		switch network, ok := address.(*net.IPNet); {
		case !ok || !network.IP.IsGlobalUnicast():
		case network.IP.To4() != nil:
			return false
		default:
			only = true
		}
	}
	return only
}

// newS3Object returns the handle for a valid location with the endpoint u.
func newS3Object(l v1alpha2.S3Location, u *url.URL, transport http.RoundTripper, access Access) (*S3Object, error) {
	pod := newPodIdentity(l.Region)
	creds, err := pod.credentials(l, access)
	if err != nil {
		return nil, err
	}
	core, err := minio.NewCore(u.Host, &minio.Options{
		Creds: creds, Secure: u.Scheme == "https", Region: l.Region, BucketLookup: lookup(l, u), MaxRetries: attempts,
		Transport: keepRegion(transport, u, l.Region, creds),
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadLocation, err)
	}
	core.SetS3EnableDualstack(strings.Contains(u.Host, "dualstack.")) // the SDK defaults to a host that firewalls may not allow
	return &S3Object{
		core: core, identity: pod, bucket: l.Bucket, key: l.Key, pauses: overloadPauses, unsupported: &unsupported{},
		encryption: l.ServerSideEncryption,
	}, nil
}

// lookup returns whether requests name the bucket in the path or in the host name. The path is used with forcePathStyle, if the endpoint
// is an IP address, and with TLS for a bucket with a dot in its name, which the store's wildcard certificate would not match.
func lookup(l v1alpha2.S3Location, u *url.URL) minio.BucketLookupType {
	breaksWildcard := u.Scheme == "https" && strings.Contains(l.Bucket, ".")
	if l.ForcePathStyle || net.ParseIP(u.Hostname()) != nil || breaksWildcard {
		return minio.BucketLookupPath
	}
	return minio.BucketLookupDNS
}

func transport(access Access) (http.RoundTripper, error) {
	dial, proxy := (&net.Dialer{Timeout: connectTimeout}).DialContext, http.ProxyFromEnvironment
	if access.Dial != nil {
		dial = access.Dial
		proxy = nil
	}
	t := &http.Transport{
		Proxy: proxy,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &stallGuard{conn}, nil
		},
		MaxIdleConnsPerHost: idleConnections, IdleConnTimeout: stallTimeout, TLSHandshakeTimeout: connectTimeout,
		ResponseHeaderTimeout: responseTimeout, DisableCompression: true,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
		WriteBufferSize: 64 << 10, ReadBufferSize: 64 << 10,
	}
	verifying, err := trusting(t, access.CAs)
	if err != nil {
		return nil, err
	}
	return recordingTransport{listingGuard{bodyGuard{verifying}}}, nil
}

// stallGuard is a connection that fails if it stalls: after stallTimeout in a write, and after responseTimeout without a response.
type stallGuard struct{ net.Conn }

func (w *stallGuard) Write(p []byte) (int, error) {
	if err := errors.Join(w.SetWriteDeadline(deadlineAfter(stallTimeout)), w.SetReadDeadline(deadlineAfter(responseTimeout))); err != nil {
		return 0, err
	}
	return w.Conn.Write(p)
}

func (w *stallGuard) Read(p []byte) (int, error) {
	if err := w.SetReadDeadline(deadlineAfter(responseTimeout)); err != nil {
		return 0, err
	}
	return w.Conn.Read(p)
}

func deadlineAfter(d time.Duration) time.Time {
	return time.Now().Add(d) //nolint:forbidigo // deadlines of connections need the real clock
}
