package agent

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// testStore is the server of a store, behind a proxy that injects faults.
type testStore struct {
	url, direct    string
	in             func(bucket string) v1alpha2.SnapshotLocation
	logins         []map[string]string // each kind of valid credentials
	wrongLogins    []map[string]string
	keepsDeleted   bool
	createsBuckets bool // at the first upload
	admits         func(*http.Request) bool
	overwrite      func(ctx context.Context, key string, data []byte) error // nil if the store keeps no versions

	// The numbers of requests that are still to fail.
	throttled, cutUploads, cutDownloads atomic.Int32
}

// eachStore runs a test with the stores in CONTRACT_STORES, by default only S3.
func eachStore(t *testing.T, test func(*testing.T, *testStore)) {
	etcdtest.NeedReal(t)
	for name := range strings.SplitSeq(cmp.Or(os.Getenv("CONTRACT_STORES"), "s3"), ",") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &testStore{direct: etcdtest.FreeAddress(t)}
			start := map[string]func(*testing.T){
				"s3": s.startVersityGW, "minio": s.startMinIO, "seaweedfs": s.startSeaweedFS, "azure": s.startAzure, "gcs": s.startGoogle,
			}[name]
			if start == nil {
				t.Fatal("unknown store: use s3, minio, seaweedfs, azure or gcs")
			}
			front := httptest.NewServer(s)
			t.Cleanup(front.Close)
			s.url = front.URL
			start(t)
			test(t, s)
		})
	}
}

func (s *testStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const large = 1 << 20
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.direct})
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	proxy.ModifyResponse = func(answer *http.Response) error {
		if r.Method == http.MethodGet && answer.ContentLength > large && s.cutDownloads.Add(-1) >= 0 {
			answer.Body = struct {
				io.Reader
				io.Closer
			}{io.MultiReader(io.LimitReader(answer.Body, large), iotest.ErrReader(io.ErrUnexpectedEOF)), answer.Body}
		}
		return nil
	}
	switch {
	case s.admits != nil && !s.admits(r):
		w.WriteHeader(http.StatusUnauthorized)
	case s.throttled.Add(-1) >= 0:
		_, _ = io.Copy(io.Discard, r.Body)
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.ContentLength > large && s.cutUploads.Add(-1) >= 0:
		_, _ = io.CopyN(io.Discard, r.Body, large)
		panic(http.ErrAbortHandler)
	default:
		proxy.ServeHTTP(w, r)
	}
}

func (s *testStore) awaitServer(t *testing.T) {
	eventually(t, "see the store listen", func() error {
		conn, err := net.Dial("tcp", s.direct)
		if err == nil {
			err = conn.Close()
		}
		return err
	})
}

var storeSecret = &corev1.LocalObjectReference{Name: "store"}

func (s *testStore) startVersityGW(t *testing.T) {
	run(t, []string{"ROOT_ACCESS_KEY_ID=" + accessKey, "ROOT_SECRET_ACCESS_KEY=" + secretKey}, etcdtest.Program(t, "versitygw"),
		"--port", s.direct, "--region", region, "posix", "--versioning-dir", t.TempDir(), t.TempDir())
	s.useLockedBucket(t)
}

func (s *testStore) startMinIO(t *testing.T) {
	settings := []string{"MINIO_ROOT_USER=" + accessKey, "MINIO_ROOT_PASSWORD=" + secretKey, "MINIO_UPDATE=off", "MINIO_BROWSER=off"}
	run(t, settings, "minio", "server", "--quiet", "--address", s.direct, "--certs-dir", t.TempDir(), t.TempDir())
	s.useLockedBucket(t)
}

func (s *testStore) startSeaweedFS(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users.json")
	login := fmt.Sprintf(`{"accessKey": %q, "secretKey": %q}`, accessKey, secretKey)
	text := `{"identities": [{"name": "test", "actions": ["Admin", "Read", "List", "Write"], "credentials": [` + login + `]}]}`
	gomega.NewWithT(t).Expect(os.WriteFile(users, []byte(text), 0o600)).To(gomega.Succeed())
	host, port, _ := net.SplitHostPort(s.direct)
	args := []string{
		"-logtostderr", "server", "-dir=" + t.TempDir(), "-ip=" + host, "-ip.bind=" + host, "-master.peers=none", "-master.telemetry=false",
		"-master.volumeSizeLimitMB=128", "-volume.max=50", "-s3", "-s3.port=" + port, "-s3.port.iceberg=0", "-s3.config=" + users,
	}
	const listeners = "master.port master.port.grpc volume.port volume.port.grpc filer.port filer.port.grpc s3.port.grpc"
	for listener := range strings.FieldsSeq(listeners) {
		_, free, _ := net.SplitHostPort(etcdtest.FreeAddress(t))
		args = append(args, "-"+listener+"="+free)
	}
	run(t, nil, "weed", args...)
	s.useLockedBucket(t)
	s.createsBuckets = true
}

// useLockedBucket creates a bucket with Object Lock in an S3 server.
func (s *testStore) useLockedBucket(t *testing.T) {
	g := gomega.NewWithT(t)
	s.awaitServer(t)
	client, err := minio.New(s.direct, &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Region: region})
	g.Expect(err).To(gomega.Succeed())
	eventually(t, "create the bucket", func() error {
		return client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{ObjectLocking: true})
	})
	g.Expect(client.SetObjectLockConfig(t.Context(), bucket, new(minio.Compliance), new(uint(1)), new(minio.Days))).To(gomega.Succeed())
	s.keepsDeleted = true
	s.overwrite = func(ctx context.Context, key string, data []byte) error {
		_, err := client.PutObject(ctx, bucket, key, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{SendContentMd5: true})
		return err
	}
	s.logins = []map[string]string{{task.S3AccessKey: accessKey, task.S3SecretKey: secretKey}}
	s.wrongLogins = []map[string]string{{task.S3AccessKey: accessKey, task.S3SecretKey: "wrong"}}
	s.in = func(name string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
			Endpoint: s.url, Bucket: name, Region: region, CredentialsSecretRef: storeSecret,
		}}
	}
}

func (s *testStore) startAzure(t *testing.T) {
	host, port, _ := net.SplitHostPort(s.direct)
	run(t, []string{"AZURITE_ACCOUNTS=" + storetest.AzureAccount + ":" + storetest.AzureKey}, "node",
		etcdtest.Program(t, "azurite/node_modules/azurite/dist/src/blob/main.js"), "--blobHost", host, "--blobPort", port,
		"--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck")
	s.awaitServer(t)
	endpoint := s.url + "/" + storetest.AzureAccount
	signed, err := storetest.CreateContainer(t, endpoint, bucket).GetSASURL(
		sas.ContainerPermissions{Read: true, Create: true, Write: true, List: true, Delete: true}, time.Now().Add(time.Hour), nil)
	gomega.NewWithT(t).Expect(err).To(gomega.Succeed())
	_, token, _ := strings.Cut(signed, "?")
	s.logins = []map[string]string{{task.AzureKey: storetest.AzureKey}, {task.AzureSASToken: token}, {task.AzureSASToken: signed}}
	s.wrongLogins = []map[string]string{
		{task.AzureKey: "wrongKey"}, {task.AzureKey: "AccountKey=wrong;"}, {task.AzureSASToken: strings.Replace(token, "sig=", "sig=wrong", 1)},
	}
	s.in = func(name string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{Azure: &v1alpha2.AzureLocation{Endpoint: endpoint, Container: name, CredentialsSecretRef: storeSecret}}
	}
}

func (s *testStore) startGoogle(t *testing.T) {
	host, port, _ := net.SplitHostPort(s.direct)
	run(t, nil, etcdtest.Program(t, "fake-gcs-server"),
		"-scheme=http", "-host="+host, "-port="+port, "-external-url="+s.url, "-backend=memory")
	s.awaitServer(t)
	storetest.CreateGoogleBucket(t, "http://"+s.direct, bucket)
	key, public := storetest.GoogleKey(t)
	otherKey, _ := storetest.GoogleKey(t)
	s.admits = func(r *http.Request) bool { // the emulator admits everybody
		token := strings.Split(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")+"..", ".")
		sum := sha256.Sum256([]byte(token[0] + "." + token[1]))
		signature, _ := base64.RawURLEncoding.DecodeString(token[2])
		return rsa.VerifyPKCS1v15(public, crypto.SHA256, sum[:], signature) == nil
	}
	s.keepsDeleted = true
	s.overwrite = func(ctx context.Context, key string, data []byte) error {
		address := "http://" + s.direct + "/upload/storage/v1/b/" + bucket + "/o?uploadType=media&name=" + url.QueryEscape(key)
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(data))
		if err != nil {
			return err
		}
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	s.logins = []map[string]string{{task.GoogleKey: key}, {task.GoogleKey: "\ufeff" + key}}
	s.wrongLogins = []map[string]string{{task.GoogleKey: otherKey}, {task.GoogleKey: `{"type":"external_account"}`}}
	s.in = func(name string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{GCS: &v1alpha2.GCSLocation{Endpoint: s.url, Bucket: name, CredentialsSecretRef: storeSecret}}
	}
}
