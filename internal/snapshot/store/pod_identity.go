package store

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// identityTimeout limits a request to the cloud's identity service, because there may be none.
const identityTimeout = 5 * time.Second

// podIdentity gets the Pod's credentials from the cloud. If the Pod has none, requests to the store are anonymous, and the cloud is not
// asked again.
type podIdentity struct {
	credentials.IAM

	mu        sync.Mutex
	last      credentials.Value
	lastError error // why the last request for credentials failed
}

// newPodIdentity returns a podIdentity that trusts the CAs of the system, because the CA of the store is not that of the cloud.
func newPodIdentity(region string) *podIdentity {
	return &podIdentity{IAM: credentials.IAM{Client: &http.Client{Timeout: identityTimeout}, Region: region}}
}

// credentials returns the credentials from the environment if there are any, and otherwise those from the cloud.
func (w *podIdentity) credentials() (*credentials.Credentials, error) {
	if found, err := credentials.NewEnvAWS().GetWithContext(nil); err == nil && !found.SignerType.IsAnonymous() {
		return trimmedCredentials(found)
	}
	return credentials.New(w), nil
}

// trimmedCredentials returns the credentials from the environment, without surrounding white space. They come from a
// Secret, whose values often end in a line break by mistake.
func trimmedCredentials(found credentials.Value) (*credentials.Credentials, error) {
	id, secret, token := strings.TrimSpace(found.AccessKeyID), strings.TrimSpace(found.SecretAccessKey), strings.TrimSpace(found.SessionToken)
	for key, value := range map[string]string{"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret, "AWS_SESSION_TOKEN": token} {
		if strings.ContainsFunc(value, unicode.IsControl) {
			return nil, fmt.Errorf("%w: the value of %s has a line break or another control character in the middle", ErrDenied, key)
		}
	}
	return credentials.NewStaticV4(id, secret, token), nil
}

// RetrieveWithCredContext implements credentials.Provider. It is called long before the last credentials expire. So if
// the cloud does not answer, the last credentials are used until it does.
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
	}
	return w.last, nil
}

// IsExpired implements credentials.Provider.
func (w *podIdentity) IsExpired() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.last.SignerType.IsAnonymous() && w.IAM.IsExpired()
}

// identityError returns why the last request for credentials failed, or nil.
func (w *podIdentity) identityError() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastError
}
