package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// run starts a program that ends with the test.
func run(t *testing.T, env []string, path string, args ...string) *exec.Cmd {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = log.Close()
		if text, err := os.ReadFile(log.Name()); t.Failed() && err == nil {
			const most = 2000
			t.Logf("end of the log of %s:\n%s", filepath.Base(path), text[max(0, len(text)-most):])
		}
	})
	return cmd
}

// eventually repeats try until it succeeds.
func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	var err error
	const patience = 3 * time.Minute // costs nothing if try succeeds
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if err = try(); err == nil {
			return
		}
	}
	t.Fatalf("%s: %v", what, err)
}

// member is a real etcd process, with a client for it.
type member struct {
	url     string
	process *exec.Cmd
	client  *clientv3.Client
}

func startEtcd(t *testing.T, version string) *member { return startCluster(t, version, 1)[0] }

// startCluster starts members with the names a, b, c and so on. A single member has the name m.
func startCluster(t *testing.T, version string, size int) []*member {
	t.Helper()
	names, peers, initial := make([]string, size), make([]string, size), make([]string, size)
	for i := range names {
		names[i], peers[i] = string(rune('a'+i)), "http://"+etcdtest.FreeAddress(t)
		if size == 1 {
			names[i] = "m"
		}
		initial[i] = names[i] + "=" + peers[i]
	}
	members := make([]*member, size)
	for i := range members {
		members[i] = startMember(t, version, filepath.Join(t.TempDir(), "data"),
			"--name="+names[i], "--initial-advertise-peer-urls="+peers[i], "--initial-cluster="+strings.Join(initial, ","),
			"--listen-peer-urls="+peers[i])
	}
	for _, m := range members {
		m.awaitServing(t)
	}
	return members
}

func startMember(t *testing.T, version, dir string, identity ...string) *member {
	t.Helper()
	address := etcdtest.FreeAddress(t)
	m := &member{url: "http://" + address}
	m.process = run(t, nil, etcdtest.Program(t, "etcd-v"+version+"/etcd"), append(identity, "--data-dir="+dir,
		"--listen-client-urls="+m.url, "--advertise-client-urls="+m.url,
		"--unsafe-no-fsync", "--log-level=warn", "--max-request-bytes=10000000")...)
	eventually(t, "see etcd listen", func() error { // otherwise the client would pause for a second after its first attempt
		conn, err := net.Dial("tcp", address)
		if err == nil {
			err = conn.Close()
		}
		return err
	})
	m.client = dial(t, m.url)
	return m
}

func (m *member) awaitServing(t *testing.T) {
	t.Helper()
	eventually(t, "reach etcd", func() error {
		ctx, end := context.WithTimeout(t.Context(), time.Second)
		defer end()
		if _, err := m.client.Get(ctx, "x"); !errors.Is(err, rpctypes.ErrUserEmpty) {
			return err
		}
		return nil
	})
}

// startRestored starts a member with the restored data of a snapshot. It uses the same flags as the launcher.
func startRestored(t *testing.T, version, snapshot string) *member {
	t.Helper()
	dir, peer := filepath.Join(t.TempDir(), "data"), "http://"+etcdtest.FreeAddress(t)
	identity := []string{"--name=m", "--initial-advertise-peer-urls=" + peer, "--initial-cluster=m=" + peer}
	restore := exec.CommandContext(t.Context(), etcdtest.Program(t, "etcd-v"+version+"/etcdutl"),
		append(identity, "snapshot", "restore", snapshot, "--data-dir="+dir, "--bump-revision=1000000000", "--mark-compacted")...)
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("restore: %v: %s", err, out)
	}
	m := startMember(t, version, dir, append(identity, "--listen-peer-urls="+peer)...)
	m.awaitServing(t)
	return m
}

// dial returns a client for etcd.
func dial(t *testing.T, url string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// put writes keys with values of that many bytes.
func (m *member) put(t *testing.T, keys, bytes int) {
	t.Helper()
	for i := range keys {
		value := strings.Repeat(fmt.Sprintf("%08d", i), bytes/8)
		if _, err := m.client.Put(t.Context(), fmt.Sprintf("key-%06d", i), value); err != nil {
			t.Fatal(err)
		}
	}
}

func (m *member) hash(t *testing.T, revision int64) string {
	t.Helper()
	answer, err := m.client.HashKV(t.Context(), m.url, revision)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%08x", answer.Hash)
}

// s3 is a real S3 server with a bucket.
type s3 struct {
	url, dir string
	client   *minio.Client
}

const (
	bucket    = "backups"
	accessKey = "snapshots"
	secretKey = "not-a-secret-of-anybody"
	region    = "us-east-1"
)

// startS3 starts an S3 server. secure are additional arguments for TLS.
func startS3(t *testing.T, secure ...string) *s3 {
	t.Helper()
	address := etcdtest.FreeAddress(t)
	s := &s3{url: "http://" + address, dir: t.TempDir()}
	options := &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Region: region}
	if len(secure) > 0 {
		s.url, options.Secure = "https://"+address, true
		options.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	}
	if err := os.Mkdir(filepath.Join(s.dir, bucket), 0o755); err != nil {
		t.Fatal(err)
	}
	run(t, []string{"ROOT_ACCESS_KEY_ID=" + accessKey, "ROOT_SECRET_ACCESS_KEY=" + secretKey}, etcdtest.Program(t, "versitygw"),
		append(append([]string{"--port", address, "--region", region}, secure...), "posix", s.dir)...)
	var err error
	s.client, err = minio.New(address, options)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "reach the S3 server", func() error {
		_, err := s.client.BucketExists(t.Context(), bucket)
		return err
	})
	return s
}

func (s *s3) location(key string) v1alpha2.SnapshotLocation {
	return v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: s.url, Bucket: bucket, Key: key, Region: region, ForcePathStyle: true}}
}

// file returns the path of an object on the server's disk.
func (s *s3) file(key string) string { return filepath.Join(s.dir, bucket, filepath.FromSlash(key)) }

// put stores an object without a snapshot's UID, as another program would.
func (s *s3) put(t *testing.T, key, data string) {
	t.Helper()
	_, err := s.client.PutObject(t.Context(), bucket, key, strings.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
	if err != nil {
		t.Error(err)
	}
}

// uploads returns the names of incomplete uploads.
func (s *s3) uploads(t *testing.T) (keys []string) {
	t.Helper()
	for u := range s.client.ListIncompleteUploads(t.Context(), bucket, "", true) {
		if u.Err != nil {
			t.Fatal(u.Err)
		}
		keys = append(keys, u.Key)
	}
	return keys
}

// testAgent is an agent, the program that saves, fetches, verifies or deletes a snapshot, with its environment variables.
type testAgent struct {
	agent *Agent
	env   map[string]string
}

func newTestAgent(t *testing.T) *testAgent {
	t.Helper()
	w := &testAgent{env: map[string]string{}}
	w.agent = &Agent{
		Roots:  Roots{Volume: t.TempDir(), Scratch: t.TempDir(), EtcdTLS: t.TempDir(), StoreCA: t.TempDir()},
		Getenv: func(name string) string { return w.env[name] },
		Dial:   etcd.Adapter{}.DialSaver, Now: time.Now, Progress: &Progress{}, Log: testr.New(t),
	}
	return w
}

// do runs a task. It checks that the report fits into a Pod's termination message and does not contain the S3 secret.
func (w *testAgent) do(t *testing.T, kind task.Kind, what task.Task) task.Report {
	t.Helper()
	report := w.agent.Run(t.Context(), kind, what)
	text, err := report.Encode()
	if err != nil || len(text) > 4096 {
		t.Errorf("the report has %d bytes: %v", len(text), err)
	}
	if strings.Contains(string(text), secretKey) {
		t.Errorf("the report contains the secret: %s", text)
	}
	return report
}

func (w *testAgent) succeeds(t *testing.T, kind task.Kind, what task.Task) *v1alpha2.SnapshotArtifact {
	t.Helper()
	report := w.do(t, kind, what)
	if !report.Succeeded {
		t.Fatalf("%s failed: %s: %s", kind, report.Reason, report.Message)
	}
	if (report.Artifact != nil) != (kind == task.Save) {
		t.Fatalf("the report of %s contains the artifact %v", kind, report.Artifact)
	}
	return report.Artifact
}

// fails runs a task that must fail for this reason, and returns the message.
func (w *testAgent) fails(t *testing.T, kind task.Kind, what task.Task, reason task.Reason) string {
	t.Helper()
	report := w.do(t, kind, what)
	if report.Succeeded || report.Reason != reason || report.Artifact != nil || report.Message == "" {
		t.Fatalf("%s: got %+v, want %s", kind, report, reason)
	}
	hasHint := kind != task.Fetch && reason != task.BadTask && reason != task.Interrupted
	if hasHint && !strings.HasSuffix(report.Message, "; "+hintFor(kind, what.Location, reason)) {
		t.Errorf("the message does not contain the hint: %s", report.Message)
	}
	return report.Message
}

// wantEmptyScratch checks that no temporary files remain on the node.
func (w *testAgent) wantEmptyScratch(t *testing.T) {
	t.Helper()
	left, err := os.ReadDir(w.agent.Roots.Scratch)
	if err != nil || len(left) > 0 {
		t.Errorf("left in the scratch directory: %v, %v", left, err)
	}
}

// saveTask returns the task that saves m as nightly.db, for an EtcdSnapshot with the UID uid-1.
func saveTask(m *member, to v1alpha2.SnapshotLocation) task.Task {
	return task.Task{
		Snapshot: "nightly", UID: "uid-1", Location: to, Compression: v1alpha2.CompressionNone,
		Endpoints: []task.Endpoint{{Member: "m", URL: m.url}},
	}
}

func (m *member) enableAuth(t *testing.T, password string) {
	t.Helper()
	for _, step := range []func() error{
		func() error { _, err := m.client.UserAdd(t.Context(), "root", password); return err },
		func() error { _, err := m.client.UserGrantRole(t.Context(), "root", "root"); return err },
		func() error { _, err := m.client.AuthEnable(t.Context()); return err },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
}
