package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestSnapshotsMatchTheMember compares the report with the member and with the stored bytes.
func TestSnapshotsMatchTheMember(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server := startS3(t)
	for _, version := range etcdtest.Versions(t) {
		m := startEtcd(t, version)
		m.put(t, 300, 1024)
		if _, err := m.client.Delete(t.Context(), "key-000007"); err != nil {
			t.Fatal(err)
		}
		if _, err := m.client.Compact(t.Context(), 302); err != nil {
			t.Fatal(err)
		}
		m.put(t, 3, 8)
		for _, compression := range []v1alpha2.SnapshotCompression{v1alpha2.CompressionNone, v1alpha2.CompressionZstd} {
			for _, to := range []string{"s3", "pvc"} {
				t.Run(fmt.Sprintf("%s %s %s", version, to, compression), func(t *testing.T) {
					w := newTestAgent(t)
					location, uri := server.location("of/"+version), "s3://backups/of/"+version+"/nightly.db"
					file := server.file("of/" + version + "/nightly.db")
					if to == "pvc" {
						location = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim", SubPath: "some/where"}}
						uri, file = "pvc://claim/some/where/nightly.db", filepath.Join(w.agent.Roots.Volume, "some/where/nightly.db")
					}
					what := saveTask(m, location)
					if what.Compression = compression; compression == v1alpha2.CompressionZstd {
						uri, file = uri+".zst", file+".zst"
					}
					got := w.succeeds(t, task.Save, what)
					stored, err := os.ReadFile(file)
					if err != nil {
						t.Fatal(err)
					}
					sum := sha256.Sum256(stored)
					if got.URI != uri || got.StoredBytes != int64(len(stored)) || got.Checksum != "sha256:"+hex.EncodeToString(sum[:]) {
						t.Errorf("got %+v, but at %s there are %d bytes with sha256 %x", got, uri, len(stored), sum)
					}
					if got.Revision != 305 || got.HashKV != m.hash(t, 305) || got.CompactRevision != 302 || got.TotalKeys == nil || *got.TotalKeys != 299 {
						t.Errorf("got %+v, but the member has hash %s", got, m.hash(t, 305))
					}
					if got.EtcdVersion != version || got.Member != "m" || got.ClusterID == "" || got.Duration == nil {
						t.Errorf("got %+v", got)
					}
					if p := w.agent.Progress.State(); p.Step != stepVerifying || p.TotalBytes != got.StoredBytes || p.Bytes != got.StoredBytes {
						t.Errorf("the final progress is %+v", p)
					}
					w.wantEmptyScratch(t)
				})
			}
		}
	}
}

// recordingMember is a member that records its calls. Its Snapshot always fails, so the agent tries every member.
type recordingMember struct {
	etcd.Saver
	name    string
	readErr error     // result of Read
	asked   *[]string // calls of all members
}

func (f recordingMember) Read(context.Context) error {
	*f.asked = append(*f.asked, f.name+" reads")
	return f.readErr
}

func (f recordingMember) Snapshot(context.Context) (*etcd.Snapshot, error) {
	*f.asked = append(*f.asked, f.name+" streams")
	return nil, etcd.ErrNoLeader
}

// A linearizable read returns only when the member has caught up. The read of member a times out, so a must not be asked to stream.
func TestAMemberCatchesUpBeforeItStreams(t *testing.T) {
	var asked, want = []string{}, []string{"a reads", "b reads", "b streams"}
	agent := &Agent{Log: logr.Discard(), Progress: &Progress{}}
	_, _, err := agent.saveFromFirst(t.Context(), task.Task{}, nil, nil, []memberSource{
		{Member: "a", saver: recordingMember{name: "a", readErr: context.DeadlineExceeded, asked: &asked}},
		{Member: "b", saver: recordingMember{name: "b", asked: &asked}},
	})
	if !slices.Equal(asked, want) || !errors.Is(err, errNoSource) || reasonOf(t.Context(), err) != task.NoHealthyMember {
		t.Errorf("got the calls %q, want %q: %v", asked, want, err)
	}
}

// TestADamagedSnapshotIsReplacedFromAnotherMember: the database of the member that it came from may be damaged.
// So the agent tries that member, a, last.
func TestADamagedSnapshotIsReplacedFromAnotherMember(t *testing.T) {
	w, asked := newTestAgent(t), []string{}
	object := store.Volume{Root: w.agent.Roots.Volume, PVC: "claim", Path: "nightly.db"}
	damaged := newHashReader(strings.NewReader("damaged"))
	if err := object.Write(t.Context(), store.OwnerMetadata{UID: "uid-1", Member: "a"}, nil, damaged); err != nil {
		t.Fatal(err)
	}
	stored, err := object.Stat(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var sources []memberSource
	for _, name := range []string{"a", "b", "c"} {
		sources = append(sources, memberSource{Member: name, saver: recordingMember{name: name, asked: &asked}})
	}
	_, err = w.agent.reuseOrSave(t.Context(), task.Task{UID: "uid-1"}, object, stored, sources, nil)
	want := []string{"b reads", "b streams", "c reads", "c streams", "a reads", "a streams"}
	if !slices.Equal(asked, want) || !errors.Is(err, errNoSource) {
		t.Errorf("got the calls %q, want %q: %v", asked, want, err)
	}
}

// TestARestoredClusterCanBeSaved also restores the snapshot of a restored cluster. Each time etcdutl adds a revision without a key.
func TestARestoredClusterCanBeSaved(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	for _, version := range etcdtest.Versions(t) {
		w, m := newTestAgent(t), startEtcd(t, version)
		w.agent.Roots.Programs = filepath.Dir(etcdtest.Program(t, "etcd-v"+version+"/etcd"))
		m.put(t, 5, 8)
		last := w.savedAs(t, m, "first")
		for _, generation := range []string{"second", "third"} {
			m = startRestored(t, version, filepath.Join(w.agent.Roots.Volume, last.Location.PVC.SubPath))
			for _, after := range []struct {
				what string
				do   func() error
			}{
				{"nothing", func() error { return nil }},
				{"a write", func() error { _, err := m.client.Put(t.Context(), "key-000001", "new"); return err }},
				{"a compaction", func() error {
					now, err := m.client.Put(t.Context(), "key-000002", "new")
					if err == nil {
						_, err = m.client.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
					}
					return err
				}},
				{"the deletion of all keys", func() error { _, err := m.client.Delete(t.Context(), "key", clientv3.WithPrefix()); return err }},
			} {
				t.Run(fmt.Sprintf("%s, the %s generation after %s", version, generation, after.what), func(t *testing.T) {
					if err := after.do(); err != nil {
						t.Fatal(err)
					}
					last = w.savedAs(t, m, generation+" after "+after.what)
				})
			}
		}
		last.EtcdVersion = version
		w.succeeds(t, task.Verify, last)
	}
}

// savedAs saves a member on the volume, and compares HashKV with etcd's own. It returns the task that fetches the snapshot.
func (w *testAgent) savedAs(t *testing.T, m *member, name string) task.Task {
	t.Helper()
	what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
	what.Snapshot = name
	saved := w.succeeds(t, task.Save, what)
	if want := m.hash(t, saved.Revision); saved.HashKV != want {
		t.Errorf("got HashKV %q, want %s", saved.HashKV, want)
	}
	return exactTask(task.Task{Location: what.Location, Expect: *saved}, name+".db")
}

func TestASaveListsItsPrefix(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server, m, w := startS3(t), startEtcd(t, etcdtest.Versions(t)[0]), newTestAgent(t)
	for file, location := range map[string]v1alpha2.SnapshotLocation{
		server.file("demo/expired.db"):                         server.location("demo"),
		filepath.Join(w.agent.Roots.Volume, "demo/expired.db"): {PVC: &v1alpha2.PVCLocation{ClaimName: "claim", SubPath: "demo"}},
	} {
		what := saveTask(m, location)
		for _, what.Snapshot = range []string{"kept", "expired"} {
			w.succeeds(t, task.Save, what)
		}
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		what.Snapshot = "newest"
		if r := w.agent.Run(t.Context(), task.Save, what); r.Listing.Of("kept.db") != task.Warm || r.Listing.Of("expired.db") != task.Missing {
			t.Errorf("%s: got %+v", task.URI(location), r)
		}
	}
}
