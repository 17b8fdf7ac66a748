package store

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// fakeCloud provides the credentials of a Pod in each of AWS's ways: as STS, as the agent of EKS Pod Identity, and as the metadata
// service of a node.
type fakeCloud struct {
	lasts time.Duration // validity of the credentials
	asked atomic.Int32  // number of requests
	down  atomic.Bool   // it refuses all requests
}

const (
	proof = "proof" // token that a Pod must present
	role  = "arn:aws:iam::1:role/snapshots"
	sts   = `xmlns="https://sts.amazonaws.com/doc/2011-06-15/"`
)

func (c *fakeCloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const roles = "/latest/meta-data/iam/security-credentials/"
	ends := time.Now().Add(c.lasts).UTC().Format(time.RFC3339)
	given := fmt.Sprintf(`{"Code":"Success","AccessKeyId":"pod","SecretAccessKey":"x","Token":"session","Expiration":%q}`, ends)
	c.asked.Add(1)
	switch is := r.Method + " " + r.URL.Path; {
	case c.down.Load():
		respond(w, http.StatusForbidden, `<ErrorResponse %s><Error><Message>no such role</Message></Error></ErrorResponse>`, sts)
	case is == "POST /" && r.FormValue("WebIdentityToken") == proof && r.FormValue("RoleArn") == role:
		respond(w, 200, `<%[1]sResponse %[2]s><%[1]sResult><Credentials><AccessKeyId>pod</AccessKeyId><SecretAccessKey>x</SecretAccessKey>`+
			`<SessionToken>session</SessionToken><Expiration>%[3]s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.FormValue("Action"), sts, ends)
	case is == "GET /v1/credentials" && r.Header.Get("Authorization") == proof:
		respond(w, 200, "%s", given)
	case is == "PUT /latest/api/token" && r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") != "":
		respond(w, 200, proof)
	case is == "GET "+roles && r.Header.Get("X-aws-ec2-metadata-token") == proof:
		respond(w, 200, "node")
	case is == "GET "+roles+"node" && r.Header.Get("X-aws-ec2-metadata-token") == proof:
		respond(w, 200, "%s", given)
	default:
		respond(w, http.StatusNotFound, "")
	}
}

func tokenFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(path, []byte(proof), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// setVariables sets exactly these AWS variables, and clears all others.
func setVariables(t *testing.T, variables map[string]string) {
	t.Helper()
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range variables {
		t.Setenv(name, value)
	}
}

// answerEmpty answers as an empty store does.
func answerEmpty(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodHead {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	respond(w, http.StatusOK, "<ListBucketResult></ListBucketResult>")
}

// newIdentityStore returns a store with a certificate of its own CA. It accepts only the credentials that fakeCloud provides.
func newIdentityStore(t *testing.T) *S3Object {
	t.Helper()
	store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Authorization"), "Credential=pod/") && r.Header.Get("X-Amz-Security-Token") == "session" {
			answerEmpty(w, r)
			return
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(store.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: store.Certificate().Raw})
	b, err := connect(v1alpha2.S3Location{Endpoint: store.URL, Bucket: "bucket", Key: "key", Region: "here"}, Access{InPod: true, CAs: ca})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Each case uses the store three times, but the credentials must be fetched only once.
func TestTheStoreGetsThePodsCredentials(t *testing.T) {
	c := &fakeCloud{lasts: time.Hour}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	token := tokenFile(t)
	for claim, tc := range map[string]struct {
		variables map[string]string
		asks      int32 // expected requests to the cloud
	}{
		"from the Secret, with a session token": {map[string]string{
			"AWS_ACCESS_KEY_ID": "pod", "AWS_SECRET_ACCESS_KEY": "x", "AWS_SESSION_TOKEN": "session",
		}, 0},
		"with the token of the ServiceAccount": {map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": role}, 1},
		"from the node's agent for Pods": {map[string]string{
			"AWS_CONTAINER_CREDENTIALS_FULL_URI": server.URL + "/v1/credentials", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token,
		}, 1},
		"from the node": {nil, 3}, // one request each for a token, the name of the role, and its credentials
	} {
		t.Run(claim, func(t *testing.T) {
			setVariables(t, tc.variables)
			b, before := newIdentityStore(t), c.asked.Load()
			b.identity.Endpoint = server.URL
			for range 3 {
				if _, err := b.Stat(t.Context()); err != nil {
					t.Error(err)
				}
			}
			if asked := c.asked.Load() - before; asked != tc.asks {
				t.Errorf("the cloud was asked %d times, want %d", asked, tc.asks)
			}
		})
	}
}

func TestMissingCredentialsAreExplainedAndRequestedOnce(t *testing.T) {
	for claim, tc := range map[string]struct {
		serve  func(http.Handler) *httptest.Server
		reason string
	}{
		"the cloud does not know the role": {httptest.NewServer, "no such role"},
		// All TLS servers of httptest have the same certificate, so the CA of the store would verify this server too.
		"the store's CA is not trusted for the cloud": {httptest.NewTLSServer, "certificate"},
	} {
		t.Run(claim, func(t *testing.T) {
			c := &fakeCloud{}
			c.down.Store(true)
			server := tc.serve(c)
			t.Cleanup(server.Close)
			setVariables(t, map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": tokenFile(t), "AWS_ROLE_ARN": role})
			b := newIdentityStore(t)
			b.identity.Endpoint = server.URL
			for range 3 {
				if _, err := b.Stat(t.Context()); !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), tc.reason) {
					t.Errorf("the error does not contain the reason: %v", err)
				}
			}
			if asked := c.asked.Load(); asked > 1 {
				t.Errorf("the cloud was asked %d times", asked)
			}
		})
	}
}

// An archiver keeps its client for months.
func TestTheCloudIsAskedAgainAfterAFailedFirstLogin(t *testing.T) {
	c := &fakeCloud{lasts: time.Hour}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	setVariables(t, nil)
	b := newIdentityStore(t)
	b.identity.Endpoint, b.identity.pause = server.URL, time.Second
	c.down.Store(true)
	stat := func() error {
		_, err := b.Stat(t.Context())
		return err
	}
	g := gomega.NewWithT(t)
	g.Expect(stat()).To(gomega.MatchError(ErrDenied))
	c.down.Store(false)
	g.Eventually(stat, time.Minute, 100*time.Millisecond).Should(gomega.Succeed())
}

func TestOldCredentialsAreUsedUntilTheCloudAnswers(t *testing.T) {
	c := &fakeCloud{lasts: -time.Minute} // the credentials are expired on arrival, so each use of the store asks for new ones
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	setVariables(t, nil)
	b := newIdentityStore(t)
	b.identity.Endpoint = server.URL
	for _, down := range []bool{false, true, false} {
		c.down.Store(down)
		before := c.asked.Load()
		if _, err := b.Stat(t.Context()); err != nil || c.asked.Load() == before {
			t.Errorf("the cloud is down: %t, and was asked %d times: %v", down, c.asked.Load()-before, err)
		}
	}
}
