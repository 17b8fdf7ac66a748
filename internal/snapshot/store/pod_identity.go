package store

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	// identityTimeout limits a request to the cloud's identity service, because there may be none.
	identityTimeout = 5 * time.Second
	// identityPause is the backoff after a failed request. On a new node, Pods may start before the cloud's identity agent.
	identityPause = 30 * time.Second
)

// podIdentity gets the Pod's credentials from the cloud. While the Pod has none, requests to the store are anonymous, and the cloud is
// asked again after a pause.
type podIdentity struct {
	credentials.IAM
	pause     time.Duration
	isPausing atomic.Bool

	mu        sync.Mutex
	last      credentials.Value
	lastError error // why the last request for credentials failed
}

// newPodIdentity returns a podIdentity that trusts the system CAs, because the store's CA does not cover the cloud's identity endpoints.
func newPodIdentity(region string) *podIdentity {
	client := &http.Client{Timeout: identityTimeout, Transport: &http.Transport{Proxy: unlessOnNode(http.ProxyFromEnvironment)}}
	return &podIdentity{Client: client, Region: region, pause: identityPause}
}

// unlessOnNode keeps requests for the node's own services from a proxy, which would see the Pod's token and answer for its own host.
// They have link-local addresses, or private ones with IPv6.
func unlessOnNode(proxy func(*http.Request) (*url.URL, error)) func(*http.Request) (*url.URL, error) {
	return func(r *http.Request) (*url.URL, error) {
		if ip := net.ParseIP(r.URL.Hostname()); ip.IsLinkLocalUnicast() || ip.IsPrivate() {
			return nil, nil
		}
		return proxy(r)
	}
}

// credentials returns the credentials of a location: from the Pod's variables, from the Secret, or from the cloud.
func (w *podIdentity) credentials(l v1alpha2.S3Location, access Access) (*credentials.Credentials, error) {
	if found, err := credentials.NewEnvAWS().GetWithContext(nil); access.InPod && err == nil && !found.SignerType.IsAnonymous() {
		access.Secret = func(key string) string {
			return map[string]string{
				task.S3AccessKey: found.AccessKeyID, task.S3SecretKey: found.SecretAccessKey, task.S3SessionToken: found.SessionToken,
			}[key]
		}
	}
	if access.InPod && l.CredentialsSecretRef == nil && access.value(task.S3AccessKey) == "" {
		return credentials.New(w), nil
	}
	_, err := secretProvider{access}.Retrieve()
	return credentials.New(secretProvider{access}), err
}

// secretProvider is a credentials.Provider that reads the Secret for each request, so that a Pod can outlive its first credentials.
type secretProvider struct{ Access }

func (secretProvider) IsExpired() bool { return true }

func (s secretProvider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return s.Retrieve()
}

func (s secretProvider) Retrieve() (credentials.Value, error) {
	creds := credentials.Static{SignerType: credentials.SignatureV4}
	for key, value := range map[string]*string{
		task.S3AccessKey: &creds.AccessKeyID, task.S3SecretKey: &creds.SecretAccessKey, task.S3SessionToken: &creds.SessionToken,
	} {
		*value = s.value(key)
		if strings.ContainsFunc(*value, unicode.IsControl) {
			return credentials.Value{}, fmt.Errorf("%w: the value of %s has a line break or another control character in the middle", ErrDenied, key)
		}
	}
	return creds.RetrieveWithCredContext(nil)
}

// RetrieveWithCredContext implements credentials.Provider. It is called long before the last credentials expire. So if
// the cloud does not respond, the last credentials are used until it does.
func (w *podIdentity) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	found, err := w.IAM.RetrieveWithCredContext(cc)
	w.lastError = err
	switch {
	case err == nil:
		w.last = found
	case w.last.AccessKeyID == "":
		w.last.SignerType = credentials.SignatureAnonymous
		w.isPausing.Store(true)
		time.AfterFunc(w.pause, func() { w.isPausing.Store(false) })
	}
	return w.last, nil
}

// IsExpired implements credentials.Provider.
func (w *podIdentity) IsExpired() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last.SignerType.IsAnonymous() {
		return !w.isPausing.Load()
	}
	return w.IAM.IsExpired()
}

// identityError returns why the last request for credentials failed, or nil.
func (w *podIdentity) identityError() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastError
}
