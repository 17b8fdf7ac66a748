package agent

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func taskOnVolume(path string) task.Task {
	return task.Task{Location: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "old", SubPath: path}}}
}

func putFile(t *testing.T, file string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// startSender offers a file with the text "data" on loopback, and returns an agent that has reached it.
func startSender(t *testing.T, ca authority, inUse bool) *Agent {
	t.Helper()
	from, to := newTestAgent(t).agent, newTestAgent(t).agent
	for _, a := range []*Agent{from, to} {
		a.Roots.TransferTLS, a.Roots.Sender = t.TempDir(), filepath.Join(t.TempDir(), "sender")
		ca.write(t, a.Roots.TransferTLS, task.SenderHost)
	}
	free, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	what := taskOnVolume("demo.db")
	what.Sender = task.Sender{Name: "reader", Address: free.Addr().String(), InUse: inUse}
	text, err := json.Marshal(what.Sender)
	if err = errors.Join(err, free.Close()); err != nil {
		t.Fatal(err)
	}
	putFile(t, to.Roots.Sender, text)
	putFile(t, filepath.Join(from.Roots.Volume, "demo.db"), []byte("data"))
	var running sync.WaitGroup
	running.Go(func() { _ = from.send(t.Context(), what) })
	t.Cleanup(running.Wait)
	if err := to.awaitSender(t.Context(), task.Task{FromSender: true, DataDir: t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	return to
}

func TestASenderServesOnlyTheCertificateOfTheTransfer(t *testing.T) {
	ca := newAuthority(t)
	to := sender{agent: startSender(t, ca, false)}
	body, err := to.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if got, err := io.ReadAll(body); err != nil || string(got) != "data" {
		t.Errorf("got %q, %v", got, err)
	}

	newAuthority(t).write(t, to.agent.Roots.TransferTLS, task.SenderHost)
	if err := ca.writeCA(to.agent.Roots.TransferTLS); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	to.agent.Now = func() time.Time { now = now.Add(senderTimeout); return now }
	if _, err := to.Read(t.Context()); err == nil {
		t.Error("a certificate of another CA got the data")
	}
}

func TestAVolumeInUseIsReachedButNotFetched(t *testing.T) {
	to := sender{agent: startSender(t, newAuthority(t), true)}
	ctx, cancel := context.WithTimeout(t.Context(), 4*senderInterval)
	defer cancel()
	if _, err := to.Read(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestDataOfACorruptMemberIsRefused(t *testing.T) {
	var alarms []database.Entry
	for id, kind := range map[uint64]etcdserverpb.AlarmType{0xa: etcdserverpb.AlarmType_CORRUPT, 0xb: etcdserverpb.AlarmType_NOSPACE} {
		key, err := proto.Marshal(&etcdserverpb.AlarmMember{MemberID: id, Alarm: kind})
		if err != nil {
			t.Fatal(err)
		}
		alarms = append(alarms, database.Entry{Key: key})
	}
	db := filepath.Join(t.TempDir(), "db")
	content := database.Content{OtherBuckets: map[string][]database.Entry{"alarm": alarms}, Rows: func(func([]database.Row, error) bool) {}}
	if _, err := database.WriteSnapshot(db, content); err != nil {
		t.Fatal(err)
	}
	for member, want := range map[string]error{"a": errCorruptMember, "b": nil, "c": nil} {
		if err := checkAlarms(db, member); !errors.Is(err, want) {
			t.Errorf("member %s: got %v, want %v", member, err, want)
		}
	}
}

func TestASweepDeletesOnlyTheNamedData(t *testing.T) {
	for directory, gone := range map[string]string{".": "member/", "data": "data/", "member-4/data": "member-4/"} {
		a := newTestAgent(t).agent
		files := []string{"member/db", "data/member/db", "member-4/member.json", "member-4/data/member/db", "member-41/data/member/db"}
		for _, file := range files {
			putFile(t, filepath.Join(a.Roots.Volume, file), nil)
		}
		if err := a.deleteDataDir(taskOnVolume(directory)); err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if _, err := os.Stat(filepath.Join(a.Roots.Volume, file)); (err != nil) != strings.HasPrefix(file, gone) {
				t.Errorf("%s after a sweep of %s: %v", file, directory, err)
			}
		}
	}
}
