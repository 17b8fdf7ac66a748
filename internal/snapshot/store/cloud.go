package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// cloudClient wraps the Azure or Google SDK. Both retry failed requests, and resume broken transfers.
type cloudClient interface {
	stat(ctx context.Context, key string) (*ObjectInfo, error)
	write(ctx context.Context, o newObject) error
	read(ctx context.Context, key, hiddenVersion string) (io.ReadCloser, error)
	// remove deletes an object. If only is set, the object must still have that content.
	remove(ctx context.Context, key string, only *ObjectInfo) error
	scan(ctx context.Context, l Listing, found func(Object) bool) error
	// statusOf returns the HTTP status and the code in an error, or 0 if the store has not responded.
	statusOf(err error) (status int, code string)
}

// newObject is an upload. Its field over is the only object that it may replace. If over is nil, the key must not exist.
type newObject struct {
	key       string
	owner     OwnerMetadata
	over      *ObjectInfo
	data      io.Reader
	partBytes int
}

// cloudAttempts is the number of attempts for a request. The pauses between them add up to about a minute.
const cloudAttempts = 7

// cloud is an objectStore in Azure or Google Cloud.
type cloud struct {
	location v1alpha2.SnapshotLocation
	access   Access
	connect  func(ctx context.Context, at v1alpha2.SnapshotLocation, access Access, httpClient *http.Client) (cloudClient, error)

	mu          sync.Mutex
	client      cloudClient
	credentials []string // the Secret values that client was created with
}

// currentClient returns the cached client, or a new one if the credentials were rotated.
func (c *cloud) currentClient(ctx context.Context) (cloudClient, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var credentials []string
	for _, key := range task.StoreOf(c.location).Keys {
		credentials = append(credentials, c.access.value(key))
	}
	if c.client != nil && slices.Equal(credentials, c.credentials) {
		return c.client, nil
	}
	transport, err := transport(c.access)
	if err != nil {
		return nil, err
	}
	// A redirect would take the credentials to another host.
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	httpClient := &http.Client{Transport: transport, CheckRedirect: noRedirects}
	client, err := c.connect(context.WithoutCancel(ctx), c.location, c.access, httpClient)
	if err == nil {
		c.client = client
		c.credentials = credentials
	}
	return client, err
}

func (c *cloud) uri(key string) string { return task.URI(task.WithKey(c.location, key)) }

// do sends a request, and describes its error.
func (c *cloud) do(ctx context.Context, action, key string, request func(cloudClient) error) error {
	client, err := c.currentClient(ctx)
	if err == nil {
		err = explain(client, request(client))
	}
	if err == nil {
		return nil
	}
	return cmp.Or(ctx.Err(), fmt.Errorf("%s %s at %s: %w", action, c.uri(key), task.EndpointOf(c.location), err))
}

// explain converts an SDK error. It drops the URL, which may contain a SAS token. It also drops the response body, because the endpoint
// may be an unrelated server with confidential content.
func explain(client cloudClient, err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	if err == nil || errors.Is(err, ErrDenied) {
		return err
	}
	status, code := client.statusOf(err)
	if status == 0 {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	response := fmt.Errorf("the store responded with %d %.64s", status, cmp.Or(code, http.StatusText(status)))
	if kind := cmp.Or(cloudCodes[code], cloudStatuses[status]); kind != nil {
		return fmt.Errorf("%w: %w", kind, response)
	}
	return response
}

var (
	cloudCodes = map[string]error{
		"ContainerNotFound": ErrNoBucket, "BucketNotFound": ErrNoBucket,
		"BlobAlreadyExists": errPrecondition, "ConditionNotMet": errPrecondition, codeGoogle412: errGoogle412,
		"BlobArchived": ErrCold, "BlobBeingRehydrated": ErrCold,
		"BlobImmutableDueToPolicy": ErrLocked, "BlobImmutableDueToLegalHold": ErrLocked,
		"retentionPolicyNotMet": ErrLocked, "objectUnderActiveHold": ErrLocked,
	}
	cloudStatuses = map[int]error{http.StatusUnauthorized: ErrDenied, http.StatusForbidden: ErrDenied, http.StatusNotFound: ErrNotFound}
)

func (c *cloud) object(key, hiddenVersion string) ObjectHandle {
	return cloudObject{c, key, hiddenVersion}
}

func (c *cloud) put(ctx context.Context, key string, data []byte) error {
	o := newObject{key: key, data: bytes.NewReader(data), partBytes: min(len(data)+1, partBytes)}
	return c.do(ctx, "write", key, func(client cloudClient) error { return client.write(ctx, o) })
}

func (c *cloud) remove(ctx context.Context, key string) error {
	return c.do(ctx, "delete", key, func(client cloudClient) error { return client.remove(ctx, key, nil) })
}

func (c *cloud) scan(ctx context.Context, l Listing, found func(Object) bool) error {
	return c.do(ctx, "list", l.Prefix, func(client cloudClient) error { return client.scan(ctx, l, found) })
}

// cloudObject implements ObjectHandle.
type cloudObject struct {
	*cloud
	key, hiddenVersion string
}

func (o cloudObject) URI() string { return o.uri(o.key) }

func (o cloudObject) Stat(ctx context.Context) (stored *ObjectInfo, err error) {
	err = o.do(ctx, "read the metadata of", o.key, func(client cloudClient) (err error) {
		stored, err = client.stat(ctx, o.key)
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return nil, o.confirmBucket(ctx)
	}
	return stored, err
}

// confirmBucket distinguishes a missing object from a missing bucket, and from a server that returns 404 for everything.
func (o cloudObject) confirmBucket(ctx context.Context) error {
	return o.scan(ctx, Listing{Prefix: o.key, PageSize: 1}, func(Object) bool { return false })
}

func (o cloudObject) Write(ctx context.Context, owner OwnerMetadata, over *ObjectInfo, data Data) error {
	source := &dataReader{Reader: contextReader{ctx, data}}
	object := newObject{key: o.key, owner: owner, over: over, data: source, partBytes: partSize(data)}
	err := o.do(ctx, "write", o.key, func(client cloudClient) error { return client.write(ctx, object) })
	if !errors.Is(err, errPrecondition) {
		return cmp.Or(source.err, err)
	}
	now, statErr := o.Stat(ctx)
	if statErr == nil && errors.Is(err, ErrDenied) && sameContent(now, over) {
		return err
	}
	return cmp.Or(statErr, conflict(o, now, owner))
}

func (o cloudObject) Read(ctx context.Context) (io.ReadCloser, error) {
	body := &cloudDownload{uri: o.URI()}
	err := o.do(ctx, "read", o.key, func(client cloudClient) (err error) {
		body.client = client
		body.ReadCloser, err = client.read(ctx, o.key, o.hiddenVersion)
		return err
	})
	switch {
	case errors.Is(err, ErrNotFound):
		return nil, cmp.Or(o.confirmBucket(ctx), err)
	case err != nil:
		return nil, err
	}
	return body, nil
}

func (o cloudObject) Delete(ctx context.Context, stored *ObjectInfo) error {
	now, err := o.Stat(ctx)
	if err != nil || now == nil {
		return err
	}
	if now.UID == "" || now.UID != stored.UID {
		return fmt.Errorf("%s: %w", o.URI(), ErrForeign)
	}
	err = o.do(ctx, "delete", o.key, func(client cloudClient) error { return client.remove(ctx, o.key, now) })
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// Clean has nothing to do: both clouds discard an incomplete upload after a week.
func (cloudObject) Clean(context.Context, string) error { return nil }

// cloudDownload explains the errors in the middle of a download.
type cloudDownload struct {
	io.ReadCloser
	client cloudClient
	uri    string
}

func (d *cloudDownload) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	if err == nil || err == io.EOF { // a wrapped EOF is a broken connection
		return n, err
	}
	return n, fmt.Errorf("read %s: %w: %w", d.uri, io.ErrUnexpectedEOF, explain(d.client, err))
}

// identityToken returns the token of the Pod's ServiceAccount.
func (a Access) identityToken() (string, error) {
	if token := a.value(task.IdentityToken); token != "" {
		return token, nil
	}
	return "", fmt.Errorf("%w: a workload identity works only in a Pod of its ServiceAccount", ErrDenied)
}

// errForeignEndpoint stops the author of a manifest from sending an identity's access token to their own server.
var errForeignEndpoint = fmt.Errorf("%w: a workload identity needs an https:// endpoint of its own cloud", ErrBadLocation)

// isHTTPSInDomain reports whether an endpoint uses TLS, and has a host in the domain.
func isHTTPSInDomain(endpoint, domain string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && u.Scheme == "https" && strings.HasSuffix(u.Hostname(), "."+domain)
}
