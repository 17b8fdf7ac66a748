package upload_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	"github.com/klauspost/compress/zstd"
	"go.etcd.io/bbolt"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/agent"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// saveSnapshot writes a snapshot with one revision, as etcd 3.5 does.
func saveSnapshot(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "old.db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		keys, _ := tx.CreateBucket([]byte("key"))
		cluster, _ := tx.CreateBucket([]byte("cluster"))
		return errors.Join(keys.Put([]byte("\x00\x00\x00\x00\x00\x00\x00\x07_\x00\x00\x00\x00\x00\x00\x00\x00"), []byte("\x0a\x01k")),
			cluster.Put([]byte("clusterVersion"), []byte("3.5.0")))
	})
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	sum := sha256.Sum256(text)
	if err := os.WriteFile(path, append(text, sum[:]...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func gzipped(data []byte) []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(data)
	_ = w.Close()
	return packed.Bytes()
}

func TestFilesAreCheckedBeforeTheyAreSent(t *testing.T) {
	good := saveSnapshot(t)
	file, err := upload.Describe(good)
	if err != nil || file.ClusterVersion != "3.5.0" || file.Revision != 7 || file.File != "old.db" || len(file.Checksum) != 71 {
		t.Fatalf("got %+v, %v", file, err)
	}
	text, _ := os.ReadFile(good)
	for claim, tc := range map[string]struct {
		text []byte
		want string
	}{
		"a database without a checksum": {text[:len(text)-sha256.Size], "does not end with the checksum"},
		"a damaged snapshot":            {append(bytes.Clone(text[:len(text)-1]), 'x'), "does not end with the checksum"},
		"another file":                  {bytes.Repeat([]byte("text"), 5000), "not a snapshot of etcd"},
		"a packed word":                 {gzipped([]byte("hello")), "not a snapshot of etcd"},
		"a packed part":                 {gzipped(text[:len(text)/2]), "is cut off"},
		"a part of a packed snapshot":   {gzipped(text)[:100], "is cut off"},
		"zeros, refused at their start": {gzipped(make([]byte, 50<<20))[:20_000], "not a snapshot of etcd"},
		"an empty file":                 {nil, "has only 0 bytes"},
	} {
		t.Run(claim, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file.db")
			if err := os.WriteFile(path, tc.text, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := upload.Describe(path); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v", err)
			}
		})
	}
	if _, err := upload.Describe(t.TempDir()); err == nil {
		t.Error("a directory is accepted")
	}
}

// receiver plays the first member of a new cluster: it runs the agent that waits for the uploaded snapshot.
type receiver struct {
	expected       upload.File
	progress       *agent.Progress
	file           string // where the received snapshot is written
	address        string
	report, result chan task.Report // the agent reports to report; senderTo passes that on to result
}

func startReceiver(t *testing.T, expected upload.File, etcdVersion string) receiver {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fetcher := &agent.Agent{Progress: &agent.Progress{}, Uploads: agent.NewUploads(time.Now), Now: time.Now, Log: testr.New(t)}
	fetcher.Uploads.IdleTimeout = time.Second
	go func() { _ = fetcher.Progress.Serve(t.Context(), listener, fetcher.Uploads) }()
	file := filepath.Join(t.TempDir(), "snapshot.db")
	r := receiver{expected, fetcher.Progress, file, listener.Addr().String(), make(chan task.Report, 1), make(chan task.Report, 1)}
	go func() {
		r.report <- fetcher.Run(t.Context(), task.Fetch, task.Task{
			Upload: expected.File, File: r.file, EtcdVersion: etcdVersion, Expect: v1alpha2.SnapshotArtifact{Checksum: expected.Checksum},
		})
	}()
	return r
}

// newCluster returns a Kubernetes cluster with an EtcdCluster that waits for the file.
func newCluster(t *testing.T, file upload.File, more ...client.Object) client.Client {
	t.Helper()
	c := &v1alpha2.EtcdCluster{Namespace: "shop", Name: "etcd", UID: "u"}
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Upload: &file.SnapshotUpload}}
	return kubetest.NewClient(append(more, c)...)
}

// senderTo returns a sender to r. Its first connections, as many as broken says, fail in the middle of the upload.
func senderTo(t *testing.T, r receiver, broken int32) upload.Sender {
	t.Helper()
	pod := &corev1.Pod{Namespace: "shop", Name: "etcd-x", Labels: identity.MemberPodLabels("u")}
	pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{
		Name: memberpod.FetchContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
	}}
	kube := newCluster(t, r.expected, pod)
	go func() { // plays the operator: once the snapshot is received, the cluster gets its ID
		report := <-r.report
		r.result <- report
		c := &v1alpha2.EtcdCluster{}
		if report.Succeeded && kube.Get(t.Context(), shop, c) == nil {
			c.Status.ClusterID = "c1"
			_ = kube.Update(t.Context(), c)
		}
	}()
	var left atomic.Int32
	left.Store(broken)
	return upload.Sender{
		Kube:   kube,
		Report: func(activity string, _, _ int64) { t.Log(activity) },
		Connect: func(ctx context.Context, _ string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", r.address)
			if err == nil && left.Add(-1) >= 0 {
				return cutConnection{conn, new(int)}, nil
			}
			return conn, err
		},
	}
}

// cutConnection closes after some data.
type cutConnection struct {
	net.Conn
	sent *int
}

func (c cutConnection) Write(p []byte) (int, error) {
	if *c.sent += len(p); *c.sent > 6000 {
		return 0, errors.Join(io.ErrClosedPipe, c.Close())
	}
	return c.Conn.Write(p)
}

var shop = types.NamespacedName{Namespace: "shop", Name: "etcd"}

func TestInterruptedUploadBeginsAgain(t *testing.T) {
	path := saveSnapshot(t)
	file, err := upload.Describe(path)
	if err != nil {
		t.Fatal(err)
	}
	r := startReceiver(t, file, "3.6.17")
	if err := senderTo(t, r, 2).Send(t.Context(), shop, file); err != nil {
		t.Fatal(err)
	}
	if report := <-r.result; !report.Succeeded {
		t.Fatalf("the report is %+v", report)
	}
	want, _ := os.ReadFile(path)
	if got, err := os.ReadFile(r.file); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the member has %d bytes of %d: %v", len(got), len(want), err)
	}
}

// The connection breaks, and the user does not try again. The agent must report the step Waiting again, so that the
// status says how to send the file.
func TestInterruptedUploadIsAwaitedAgain(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	r := startReceiver(t, file, "3.6.17")
	awaitStep := func(step string) {
		t.Log("waiting for the step", step)
		for r.progress.State().Step != step {
			time.Sleep(time.Millisecond)
		}
	}
	awaitStep(task.StepWaiting)
	conn, err := net.Dial("tcp", r.address)
	if err != nil {
		t.Fatal(err)
	}
	_, err = fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: etcd\r\nContent-Length: %d\r\n\r\nthe first bytes", task.UploadPath, file.SizeBytes)
	awaitStep("Streaming")
	if err = errors.Join(err, conn.Close()); err != nil {
		t.Fatal(err)
	}
	awaitStep(task.StepWaiting)
}

func TestSenderLearnsWhyASnapshotIsRefused(t *testing.T) {
	path := saveSnapshot(t)
	file, err := upload.Describe(path)
	if err != nil {
		t.Fatal(err)
	}
	another := file
	another.Checksum = "sha256:another"
	// The snapshot is of etcd 3.5. One receiver runs an older etcd, and the other expects another checksum.
	for want, r := range map[string]receiver{
		"newer minor version": startReceiver(t, file, "3.4.0"), "is not the snapshot that was saved": startReceiver(t, another, "3.6.17"),
	} {
		if err := senderTo(t, r, 0).Send(t.Context(), shop, file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCompressedFilesAreSent(t *testing.T) {
	path := saveSnapshot(t)
	plain, _ := os.ReadFile(path)
	var gzipped bytes.Buffer
	w := gzip.NewWriter(&gzipped)
	_, _ = w.Write(plain)
	_ = w.Close()
	encoder, _ := zstd.NewWriter(nil)
	for _, packed := range [][]byte{gzipped.Bytes(), encoder.EncodeAll(plain, nil)} {
		if err := os.WriteFile(path, packed, 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := upload.Describe(path)
		if err != nil || file.DatabaseBytes != int64(len(plain)) {
			t.Fatalf("got %+v, %v", file, err)
		}
		if err := senderTo(t, startReceiver(t, file, "3.6.17"), 0).Send(t.Context(), shop, file); err != nil {
			t.Error(err)
		}
	}
}
