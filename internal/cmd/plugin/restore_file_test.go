package plugin

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"go.etcd.io/bbolt"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
)

// writeSnapshot writes an empty snapshot of this version of etcd, padded with unused bytes, and returns its path.
func writeSnapshot(t *testing.T, version string, unused int64) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "old.db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("key"))
		cluster, _ := tx.CreateBucket([]byte("cluster"))
		return errors.Join(err, cluster.Put([]byte("clusterVersion"), []byte(version)))
	})
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if info, _ := os.Stat(path); unused > 0 {
		_ = os.Truncate(path, info.Size()+unused)
	}
	file, _ := os.OpenFile(path, os.O_RDWR, 0)
	defer func() { _ = file.Close() }()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		t.Fatal(err)
	}
	if _, err := file.Write(sum.Sum(nil)); err != nil {
		t.Fatal(err)
	}
	return path
}

// packSnapshot compresses the snapshot at the path plain, and returns the path of the compressed file.
func packSnapshot(t *testing.T, plain string) string {
	t.Helper()
	from, err := os.Open(plain)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = from.Close() }()
	to, err := os.Create(plain + ".zst")
	if err != nil {
		t.Fatal(err)
	}
	encoder, _ := zstd.NewWriter(to)
	_, err = io.Copy(encoder, from)
	if err = errors.Join(err, encoder.Close(), to.Close()); err != nil {
		t.Fatal(err)
	}
	return to.Name()
}

// After an interrupted upload, the status of the cluster suggests "restore --from FILE --apply", without --version. The version cannot be
// read from a compressed file, but it is not needed: the cluster exists already.
func TestInterruptedUploadOfACompressedFileGoesOn(t *testing.T) {
	path := packSnapshot(t, writeSnapshot(t, "3.6.0", 0))
	file, err := upload.Describe(path)
	if err != nil {
		t.Fatal(err)
	}
	waiting := &v1alpha2.EtcdCluster{}
	waiting.Namespace, waiting.Name = "default", "copy"
	waiting.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Upload: &file.SnapshotUpload}}
	env := restoreEnv(nil)
	env.objects = append(env.objects, waiting)
	env.forbidden = []string{"PodList"} // sending begins by listing Pods, so this error shows that it began
	config := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(config, []byte(`{clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}], current-context: c,
contexts: [{name: c, context: {cluster: c}}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", config)
	if _, err := env.run(t, "restore", "copy", "--from", path, "--apply"); err == nil || !strings.Contains(err.Error(), "list Pods") {
		t.Errorf("the file is not sent: %v", err)
	}
}

// With the default volume, the restore would fail for lack of space, and the volume of a cluster that has not formed does not grow.
func TestVolumeHasRoomForTheDecompressedSnapshot(t *testing.T) {
	path := packSnapshot(t, writeSnapshot(t, "3.6.0", 350*mib))
	out, err := restoreEnv(nil).run(t, "restore", "copy", "--from", path, "--version", "3.6.17")
	if err != nil || !strings.Contains(out, "size: 2Gi") {
		t.Errorf("the volume is not three times 350 MiB, rounded up: %v\n%s", err, out)
	}
	text, _ := os.ReadFile(path)
	if sum := sha256.Sum256(text); !strings.Contains(out, hex.EncodeToString(sum[:])) {
		t.Errorf("the checksum is not that of the file:\n%s", out)
	}
}

// The cluster would be ready, and raise NOSPACE at its first write.
func TestFileAboveTheQuotaIsRefused(t *testing.T) {
	env := restoreEnv(nil)
	env.state.Cluster.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(20 * mib))}
	out, err := env.run(t, "restore", "copy", "--from", writeSnapshot(t, "3.6.0", 30*mib), "--like", "demo", "--apply")
	if err == nil || !strings.Contains(err.Error(), "too much for a quota of 20") {
		t.Errorf("got %v and\n%s", err, out)
	}
}

// etcd 3.6 cannot read a snapshot of 3.7. If the cluster were created, its member would refuse the snapshot for ever.
func TestFileOfANewerVersionIsRefusedBeforeTheClusterIsCreated(t *testing.T) {
	path := writeSnapshot(t, "3.7.0", 0)
	out, err := restoreEnv(nil).run(t, "restore", "copy", "--from", path, "--version", "3.6.17")
	if err == nil || !strings.Contains(err.Error(), "cannot read a snapshot of etcd 3.7") {
		t.Errorf("got %v and\n%s", err, out)
	}
}

// The old cluster still has the port, so Kubernetes would refuse the Service of the new one. A cluster with the same name, demo,
// keeps the port: the old demo is deleted before the manifest is applied.
func TestRestoredClusterDoesNotAskForThePortOfTheOldOne(t *testing.T) {
	env := restoreEnv(nil)
	env.state.Cluster.Spec.ClientService = &v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeNodePort, NodePort: 30079}
	for name, keeps := range map[string]bool{"copy": false, "demo": true} {
		out, err := env.run(t, "restore", name, "--from", "now")
		if err != nil || strings.Contains(out, "nodePort: 30079") != keeps {
			t.Errorf("%v for %s:\n%s", err, name, out)
		}
	}
}

// A cluster that etcd-migrate took over names its headless Service in the spec. The old cluster still has that Service, so a copy would
// wait for the name for ever. A cluster with the same name, demo, replaces the old one and keeps the setting.
func TestRestoredClusterDoesNotAskForTheHeadlessServiceOfTheOldOne(t *testing.T) {
	env := restoreEnv(nil)
	env.state.Cluster.Spec.HeadlessService = "demo-headless"
	for name, keeps := range map[string]bool{"copy": false, "demo": true} {
		out, err := env.run(t, "restore", name, "--from", "now")
		if err != nil || strings.Contains(out, "headlessService: demo-headless") != keeps {
			t.Errorf("%v for %s:\n%s", err, name, out)
		}
	}
}
