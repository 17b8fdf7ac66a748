package agent

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestSnapshotsOfVersion05 stores a snapshot as version 0.5 of the operator did: the stream of a member, with the UID of the EtcdSnapshot
// in the metadata of the object or in a file beside it. The agent must fetch, reuse and delete it, and
// refuse to overwrite it for another UID.
func TestSnapshotsOfVersion05(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	m := startEtcd(t, "3.6.16")
	m.put(t, 100, 1024)
	stream, err := m.client.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(stream)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(data)
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		storeAsVersion05(t, to, file, data)
		what := exactTask(task.Task{Location: to, EtcdVersion: "3.6.16", Expect: v1alpha2.SnapshotArtifact{
			SizeBytes: int64(len(data)), Checksum: "sha256:" + hex.EncodeToString(sum[:]),
		}}, "nightly.db")
		what.File, what.DataDir = filepath.Join(t.TempDir(), "snapshot.db"), t.TempDir()
		w.succeeds(t, task.Fetch, what)
		if !bytes.Equal(read(t, what.File), data) {
			t.Error("a cluster would start from other data")
		}

		other := saveTask(m, to)
		other.UID = "uid-2"
		w.fails(t, task.Save, other, task.ForeignObject)
		if a := w.succeeds(t, task.Save, saveTask(m, to)); a.Checksum != what.Expect.Checksum || a.Revision != 101 {
			t.Errorf("the stored snapshot is not used: %+v", a)
		}
		w.succeeds(t, task.Delete, exactTask(saveTask(m, to), "nightly.db"))
		if _, err := os.Stat(file("nightly.db")); !os.IsNotExist(err) {
			t.Errorf("the deleted snapshot still exists: %v", err)
		}
	})
}

func storeAsVersion05(t *testing.T, to v1alpha2.SnapshotLocation, file func(string) string, data []byte) {
	t.Helper()
	if to.S3 == nil {
		for name, text := range map[string][]byte{"nightly.db": data, "nightly.db.uid": []byte("uid-1")} {
			if err := os.WriteFile(file(name), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return
	}
	client, err := minio.New(strings.TrimPrefix(to.S3.Endpoint, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Region: region,
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.PutObject(t.Context(), bucket, "nightly.db", bytes.NewReader(data), int64(len(data)),
		minio.PutObjectOptions{UserMetadata: map[string]string{"etcd-snapshot-uid": "uid-1"}})
	if err != nil {
		t.Fatal(err)
	}
}
