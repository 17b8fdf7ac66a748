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

func connectGoogle(ctx context.Context, at v1alpha2.SnapshotLocation, access Access, web *http.Client) (cloudClient, error) {
	endpoint := strings.TrimSuffix(task.EndpointOf(at), "/")
	login, toLogin := &googleLogin{next: web.Transport}, *web
	toLogin.Transport = login
	toLogin.Timeout = loginTimeout
	tokens, err := googleTokens(context.WithValue(ctx, oauth2.HTTPClient, &toLogin), endpoint, at.GCS.WorkloadIdentity, access)
	if err != nil {
		return nil, err
	}
	login.tokens = tokens
	loggedIn := *web
	loggedIn.Transport = &oauth2.Transport{Base: web.Transport, Source: login}
	// WithoutAuthentication keeps the library from looking for credentials of the machine.
	client, err := storage.NewClient(ctx, option.WithEndpoint(endpoint+"/storage/v1/"), option.WithHTTPClient(&loggedIn),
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
	isGoogle := isBelow(endpoint, "googleapis.com")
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

// loginTimeout limits a token request, because the SDK sends it without the caller's context.
const loginTimeout = 15 * time.Second

// googleLogin distinguishes rejected credentials from an unreachable token service. The SDK's errors do not, so googleLogin is also the
// transport of the token requests.
type googleLogin struct {
	tokens oauth2.TokenSource
	next   http.RoundTripper
	isAway atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (l *googleLogin) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := l.next.RoundTrip(r)
	l.isAway.Store(passingFailure(answer, err) != "")
	return answer, err
}

// Token implements oauth2.TokenSource.
func (l *googleLogin) Token() (*oauth2.Token, error) {
	switch token, err := l.tokens.Token(); {
	case err == nil || errors.Is(err, ErrDenied):
		return token, err
	case l.isAway.Load():
		return nil, fmt.Errorf("authenticate with Google: %w", err)
	default:
		return nil, fmt.Errorf("%w: authenticate with Google: %w", ErrDenied, err)
	}
}

func (google) answerOf(err error) (int, string) {
	answer := new(googleapi.Error)
	switch {
	case errors.Is(err, storage.ErrBucketNotExist):
		return http.StatusNotFound, "BucketNotFound"
	case errors.Is(err, storage.ErrObjectNotExist):
		return http.StatusNotFound, ""
	case !errors.As(err, &answer):
		return 0, ""
	case answer.Code == http.StatusPreconditionFailed:
		return answer.Code, "ConditionNotMet"
	case len(answer.Errors) > 0:
		return answer.Code, answer.Errors[0].Reason
	}
	return answer.Code, ""
}

func (g google) stat(ctx context.Context, key string) (*ObjectInfo, error) {
	info, err := g.bucket.Object(key).Attrs(ctx)
	if err != nil {
		return nil, err
	}
	return &ObjectInfo{OwnerMetadata: markOf(info.Metadata), Bytes: info.Size, Modified: info.Created, version: strconv.FormatInt(info.Generation, 10)}, nil
}

// generation is the reverse of the conversion in stat and scan.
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
	to.Metadata = metadata(o.mark)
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
