package internal_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// releasedData has what commit 652f8ed4 stored for the cluster prod/demo with "spec: {}". It must never be regenerated.
// The cluster got a=1 and b=2, then a continuous backup, then c=3, the deletion of b, and a=4.
//
//	objects.yaml       the objects of the running cluster
//	volume/            the volume of releasedMember, after a pause
//	bucket/demo/       the archive
//	bucket/encrypted/  a snapshot of the last revision, encrypted for keys.txt
const (
	releasedData   = "testdata/652f8ed4.tar.zst"
	releasedMember = "demo-dc2zq"
)

func TestReleasedDataOpens(t *testing.T) {
	dir := unpackReleasedData(t)
	objects := readReleasedObjects(t, dir)
	t.Run("objects", func(t *testing.T) { expectNoRestart(t, objects) })
	t.Run("volume", func(t *testing.T) { openReleasedVolume(t, filepath.Join(dir, "volume"), objects) })
	t.Run("archive", func(t *testing.T) { openReleasedArchive(t, filepath.Join(dir, "bucket", "demo")) })
	t.Run("encrypted snapshot", func(t *testing.T) { openReleasedSnapshot(t, dir) })
}

func expectNoRestart(t *testing.T, objects client.Client) {
	o := observe.Observer{
		Cached: objects, APIReader: objects, Dialer: etcdfake.New(clock.RealClock{}).Dialer(), Now: time.Now,
		ClientURL: func(m *v1alpha2.EtcdMember) string { return identity.ClientURLOf(m, false) },
	}
	s, c, err := o.ObserveLive(t.Context(), client.ObjectKey{Namespace: "prod", Name: "demo"})
	kubetest.Must(t, err)
	defer s.Close()
	desired := intent.StartHash(intent.Template(s.Cluster))
	for _, m := range s.Members {
		if running := m.Pod.Annotations[v1alpha2.AnnotationTemplate]; running != desired || resource.IsStale(m.Object, m.Pod) {
			t.Errorf("%s runs with the settings %s, and would restart for %s", m.Object.Name, running, desired)
		}
	}
	if len(c.Members) != 3 || c.ClusterID == 0 {
		t.Fatalf("got %d members of cluster %x", len(c.Members), c.ClusterID)
	}
	for _, m := range c.Members {
		if changes := m.RestartChanges + m.ReplacementChanges; changes != "" || !m.Recorded {
			t.Errorf("%s: recorded is %t, and pending changes are %q", m.Name, m.Recorded, changes)
		}
	}
}

func openReleasedVolume(t *testing.T, root string, objects client.Client) {
	m := kubetest.MustGet[v1alpha2.EtcdMember](t, objects, client.ObjectKey{Namespace: "prod", Name: releasedMember})
	pvc := kubetest.MustGet[corev1.PersistentVolumeClaim](t, objects, client.ObjectKey{Namespace: "prod", Name: identity.PVCNameOf(m)})
	dataDir := filepath.Join(root, storage.DirectoryOf(pvc))
	kubetest.Must(t, launcher.Launcher{
		Marker: launcher.Marker{ClusterToken: m.Spec.ClusterToken, Member: m.Name, VolumeUID: string(pvc.UID)},
		Volume: launcher.Volume{DataDir: dataDir, Marker: filepath.Join(root, filepath.Base(memberpod.MarkerPath))},
		HasRun: true, StateDir: t.TempDir(),
	}.Admit())
	data, err := memberdata.Inspect(dataDir)
	if err != nil || data.MemberID != m.Status.MemberID {
		t.Errorf("got the data of member %s, want %s: %v", data.MemberID, m.Status.MemberID, err)
	}
	expectReleasedKeys(t, memberdata.DatabasePath(dataDir))
}

func openReleasedArchive(t *testing.T, dir string) {
	bucket := &storetest.Memory{}
	kubetest.Must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return bucket.Put(t.Context(), name, readFile(t, dir, name))
	}))
	a := archive.Archive{Folder: bucket}
	end, err := a.Resolve(t.Context(), archive.Target{})
	kubetest.Must(t, err)
	file := filepath.Join(t.TempDir(), "db")
	kubetest.Must(t, a.DownloadFile(t.Context(), end, file))
	_, err = a.Merge(t.Context(), end, file, file)
	kubetest.Must(t, err)
	expectReleasedKeys(t, file)
}

func openReleasedSnapshot(t *testing.T, dir string) {
	keys, err := encryption.ParseKeys(readFile(t, dir, "keys.txt"))
	kubetest.Must(t, err)
	plain, _, err := keys.Decrypt(bytes.NewReader(readFile(t, dir, "bucket/encrypted/encrypted.db.age")))
	kubetest.Must(t, err)
	snapshot, err := io.ReadAll(checksum.NewReader(plain))
	kubetest.Must(t, err)
	file := filepath.Join(t.TempDir(), "db")
	kubetest.Must(t, os.WriteFile(file, snapshot, 0o600))
	expectReleasedKeys(t, file)
}

func expectReleasedKeys(t *testing.T, file string) {
	t.Helper()
	got := map[string]string{}
	kubetest.Must(t, database.Read(file, func(db *database.Reader) error {
		rows := db.After(0)
		for rows.Scan() {
			kv, err := archive.Row{Data: rows.Row.Data}.Decode()
			kubetest.Must(t, err)
			got[string(kv.Key)] = string(kv.Value)
			if rows.Row.Deleted {
				delete(got, string(kv.Key))
			}
		}
		return rows.Err
	}))
	if diff := cmp.Diff(map[string]string{"a": "4", "c": "3"}, got); diff != "" {
		t.Errorf("keys (-want +got):\n%s", diff)
	}
}

// readReleasedObjects fails on a field that the API no longer has.
func readReleasedObjects(t *testing.T, dir string) client.Client {
	var list corev1.List
	kubetest.Must(t, yaml.Unmarshal(readFile(t, dir, "objects.yaml"), &list))
	decoder := serializer.NewCodecFactory(kubetest.NewScheme(), serializer.EnableStrict).UniversalDeserializer()
	objects := kubetest.NewClientBuilder()
	for _, item := range list.Items {
		o, _, err := decoder.Decode(item.Raw, nil, nil)
		kubetest.Must(t, err)
		objects.WithRuntimeObjects(o)
	}
	return objects.Build()
}

func unpackReleasedData(t *testing.T) (dir string) {
	dir = t.TempDir()
	packed, err := zstd.NewReader(bytes.NewReader(readFile(t, ".", releasedData)))
	kubetest.Must(t, err)
	defer packed.Close()
	root, err := os.OpenRoot(dir)
	kubetest.Must(t, err)
	defer root.Close()
	for files := tar.NewReader(packed); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		kubetest.Must(t, err)
		if header.Typeflag == tar.TypeDir {
			kubetest.Must(t, root.Mkdir(filepath.Clean(header.Name), 0o700))
			continue
		}
		content, err := io.ReadAll(files)
		kubetest.Must(t, err)
		kubetest.Must(t, root.WriteFile(header.Name, content, 0o600))
	}
}

func readFile(t *testing.T, dir, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	kubetest.Must(t, err)
	return content
}
