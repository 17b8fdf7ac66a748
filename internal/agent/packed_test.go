package agent

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func gzipped(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(data)
	_ = w.Close()
	return out.Bytes()
}

func tarred(files ...[]byte) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for i, data := range files {
		_ = w.WriteHeader(&tar.Header{Name: fmt.Sprint("file-", i), Size: int64(len(data))})
		_, _ = w.Write(data)
	}
	_ = w.Close()
	return append(out.Bytes(), make([]byte, 10240)...) // the program tar pads its archives
}

func TestPackedSnapshotsAreFetched(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		saved := saveTask(startEtcd(t, "3.6.16"), to)
		w.succeeds(t, task.Save, saved)
		plain, other := read(t, file("nightly.db")), []byte("a certificate")
		for _, tc := range []struct {
			name   string
			data   []byte
			reason task.Reason
			says   string
		}{
			{"a.gz", gzipped(plain), "", ""},
			{"a.tar", tarred(plain), "", ""},
			{"a.tar.gz", gzipped(tarred(other, plain, other)), "", ""},
			{"renamed.db", gzipped(plain), "", ""},
			{"unpacked.zst", plain, "", ""},
			{"two.tgz", gzipped(tarred(plain, plain)), task.BadTask, "both file-0 and file-1"},
			{"none.tgz", gzipped(tarred(other)), task.BadTask, "no etcd database"},
			{"a.zip", []byte("PK\x03\x04"), task.BadTask, "zip is not supported"},
			{"cut.gz", gzipped(plain)[:100], task.SnapshotDamaged, ""},
			{"member.tgz", gzipped(tarred(plain[:len(plain)-sha256.Size])), task.ChecksumMissing, ""},
		} {
			if err := os.WriteFile(file(tc.name), tc.data, 0o644); err != nil {
				t.Fatal(err)
			}
			what := exactTask(saved, tc.name)
			what.File = filepath.Join(t.TempDir(), "snapshot.db")
			if tc.reason == "" {
				what.Expect.Checksum = fmt.Sprintf("sha256:%x", sha256.Sum256(tc.data))
			}
			got := w.agent.Run(t.Context(), task.Fetch, what)
			if got.Reason != tc.reason || !strings.Contains(got.Message, tc.says) || got.Succeeded && !bytes.Equal(read(t, what.File), plain) {
				t.Errorf("%s: got %+v", tc.name, got)
			}
		}
	})
}
