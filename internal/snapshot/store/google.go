package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"cloud.google.com/go/storage"
	"golang.org/x/oauth2"
	googleauth "golang.org/x/oauth2/google"
	"golang.org/x/oauth2/google/externalaccount"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/iterator"
	"google.golang.org/api/option"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// google is the cloudClient for a bucket of Google Cloud Storage.
type google struct{ bucket *storage.BucketHandle }

func connectGoogle(ctx context.Context, at v1alpha2.SnapshotLocation, access Access, httpClient *http.Client) (cloudClient, error) {
	endpoint := strings.TrimSuffix(task.EndpointOf(at), "/")
	creds, tokenClient := &googleTokenSource{next: httpClient.Transport}, *httpClient
	tokenClient.Transport = creds
	tokenClient.Timeout = tokenTimeout
	tokens, err := googleTokens(context.WithValue(ctx, oauth2.HTTPClient, &tokenClient), endpoint, at.GCS.WorkloadIdentity, access)
	if err != nil {
		return nil, err
	}
	creds.tokens = tokens
	authenticated := *httpClient
	authenticated.Transport = &oauth2.Transport{Base: httpClient.Transport, Source: creds}
	// WithoutAuthentication keeps the library from looking for credentials of the machine.
	client, err := storage.NewClient(ctx, option.WithEndpoint(endpoint+"/storage/v1/"), option.WithHTTPClient(&authenticated),
		option.WithoutAuthentication(), storage.WithJSONReads())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadLocation, err)
	}
	client.SetRetry(storage.WithPolicy(storage.RetryAlways), storage.WithMaxAttempts(cloudAttempts),
		storage.WithErrorFunc(func(err error) bool { return storage.ShouldRetry(err) || errors.Is(err, io.EOF) }))
	return google{client.Bucket(at.GCS.Bucket)}, nil
}

// googleTokens authenticates at Google's fixed token URL, never at a URL from the key file. A non-Google endpoint gets a self-signed JWT
// that is valid only there.
func googleTokens(ctx context.Context, endpoint string, id *v1alpha2.GoogleIdentity, access Access) (oauth2.TokenSource, error) {
	isGoogle := isHTTPSInDomain(endpoint, "googleapis.com")
	if id != nil && !isGoogle {
		return nil, errForeignEndpoint
	}
	if id != nil {
		return externalaccount.NewTokenSource(ctx, externalaccount.Config{ //nolint:gosec // the name of a kind of token
			Audience: "//iam.googleapis.com/" + id.Provider, Scopes: []string{"https://www.googleapis.com/auth/cloud-platform"},
			SubjectTokenType: "urn:ietf:params:oauth:token-type:jwt", SubjectTokenSupplier: podToken{access},
		})
	}
	key := []byte(access.value(task.GoogleKey))
	account, err := googleauth.JWTConfigFromJSON(key, storage.ScopeReadWrite)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is not the JSON key of a service account: %w", ErrDenied, task.GoogleKey, err)
	}
	if !isGoogle {
		return googleauth.JWTAccessTokenSourceFromJSON(key, endpoint+"/")
	}
	account.TokenURL = googleauth.JWTTokenURL
	return account.TokenSource(ctx), nil
}

// podToken implements externalaccount.SubjectTokenSupplier.
type podToken struct{ Access }

func (p podToken) SubjectToken(context.Context, externalaccount.SupplierOptions) (string, error) {
	return p.identityToken()
}

// tokenTimeout limits a token request, because the SDK sends it without the caller's context.
const tokenTimeout = 15 * time.Second

// googleTokenSource distinguishes rejected credentials from an unreachable token service. The SDK's errors do not, so googleTokenSource is
// also the transport of the token requests.
type googleTokenSource struct {
	tokens        oauth2.TokenSource
	next          http.RoundTripper
	isUnavailable atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (l *googleTokenSource) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := l.next.RoundTrip(r)
	l.isUnavailable.Store(transientFailure(response, err) != "")
	return response, err
}

// Token implements oauth2.TokenSource.
func (l *googleTokenSource) Token() (*oauth2.Token, error) {
	switch token, err := l.tokens.Token(); {
	case err == nil || errors.Is(err, ErrDenied):
		return token, err
	case l.isUnavailable.Load():
		return nil, fmt.Errorf("authenticate with Google: %w", err)
	default:
		return nil, fmt.Errorf("%w: authenticate with Google: %w", ErrDenied, err)
	}
}

const codeGoogle412 = "PreconditionFailed"

// errGoogle412 is a denial unless the object shows a conflict, because Google also refuses a workload identity with status 412.
var errGoogle412 = fmt.Errorf("%w: %w (a workload identity needs a bucket with uniform bucket-level access)", ErrDenied, errPrecondition)

func (google) statusOf(err error) (int, string) {
	response := new(googleapi.Error)
	switch {
	case errors.Is(err, storage.ErrBucketNotExist):
		return http.StatusNotFound, "BucketNotFound"
	case errors.Is(err, storage.ErrObjectNotExist):
		return http.StatusNotFound, ""
	case !errors.As(err, &response):
		return 0, ""
	case response.Code == http.StatusPreconditionFailed:
		return response.Code, codeGoogle412
	case len(response.Errors) > 0:
		return response.Code, response.Errors[0].Reason
	}
	return response.Code, ""
}

func (g google) stat(ctx context.Context, key string) (*ObjectInfo, error) {
	info, err := g.bucket.Object(key).Attrs(ctx)
	if err != nil {
		return nil, err
	}
	version := strconv.FormatInt(info.Generation, 10)
	return &ObjectInfo{OwnerMetadata: parseOwner(info.Metadata), Bytes: info.Size, Modified: info.Created, version: version}, nil
}

// generation parses a version, which stat and scan have formatted from the object's generation number.
func generation(version string) int64 {
	number, _ := strconv.ParseInt(version, 10, 64)
	return number
}

func (g google) write(ctx context.Context, o newObject) error {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	condition := storage.Conditions{DoesNotExist: o.over == nil, GenerationMatch: generation(valueOf(o.over).version)}
	to := g.bucket.Object(o.key).If(condition).NewWriter(ctx)
	to.ChunkSize = o.partBytes
	to.ChunkRetryDeadline = retryTimeout
	to.ContentType = "application/octet-stream"
	to.Metadata = metadata(o.owner)
	if _, err := io.Copy(to, o.data); err != nil {
		return err // Close would store the part that was sent
	}
	return to.Close()
}

func (g google) read(ctx context.Context, key, hiddenVersion string) (io.ReadCloser, error) {
	object := g.bucket.Object(key)
	if hiddenVersion != "" {
		object = object.Generation(generation(hiddenVersion))
	}
	return object.NewReader(ctx)
}

func (g google) remove(ctx context.Context, key string, only *ObjectInfo) error {
	object := g.bucket.Object(key)
	if only != nil {
		object = object.If(storage.Conditions{GenerationMatch: generation(only.version)})
	}
	return object.Delete(ctx)
}

func (g google) scan(ctx context.Context, l Listing, found func(Object) bool) error {
	query := &storage.Query{Prefix: l.Prefix, StartOffset: l.After, Versions: l.Hidden, Projection: storage.ProjectionNoACL}
	if l.Shallow {
		query.Delimiter = "/"
	}
	objects := g.bucket.Objects(ctx, query)
	objects.PageInfo().MaxSize = l.PageSize
	for {
		info, err := objects.Next()
		if errors.Is(err, iterator.Done) {
			return nil
		}
		if err != nil {
			return err
		}
		o := Object{Name: info.Prefix + info.Name, Bytes: info.Size, Modified: info.Created}
		if info.Deleted.Unix() > 0 {
			o.HiddenVersion = strconv.FormatInt(info.Generation, 10)
		}
		if !found(o) {
			return nil
		}
	}
}
