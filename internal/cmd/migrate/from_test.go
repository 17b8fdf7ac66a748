package migrate

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// keyReader is an etcd with these keys.
type keyReader struct {
	etcd.Saver
	keys []etcd.KeyValue
}

func (k keyReader) ReadKeys(_ context.Context, _ etcd.KeyQuery, visit func(etcd.KeyValue)) (int64, error) {
	for _, kv := range k.keys {
		visit(kv)
	}
	return 0, nil
}

// The snapshot, at revision 10, has one key without a lease and one with a lease. now lists the keys that etcd has later. A leased key
// that is gone does not count as a write, because its lease may have expired.
func TestWritesSinceTheSnapshotAreNoticed(t *testing.T) {
	const snapshot = 10
	unleased := etcd.KeyValue{Key: []byte("a"), ModRevision: 7, Version: 1}
	leased := etcd.KeyValue{Key: []byte("b"), ModRevision: 8, Version: 1, Lease: 5}
	changed, leasedChanged := unleased, leased
	changed.ModRevision, leasedChanged.ModRevision = snapshot+1, snapshot+1
	before, _, err := digest(t.Context(), keyReader{keys: []etcd.KeyValue{unleased, leased}}, snapshot, nil)
	if err != nil {
		t.Fatal(err)
	}
	for claim, tc := range map[string]struct {
		now  []etcd.KeyValue
		want bool
	}{
		"nothing was written":         {[]etcd.KeyValue{unleased, leased}, false},
		"a lease has expired":         {[]etcd.KeyValue{unleased}, false},
		"a key was written":           {[]etcd.KeyValue{changed, leased}, true},
		"a leased key was written":    {[]etcd.KeyValue{unleased, leasedChanged}, true},
		"an unleased key was deleted": {[]etcd.KeyValue{leased}, true},
	} {
		t.Run(claim, func(t *testing.T) {
			if got, err := wasWritten(t.Context(), keyReader{keys: tc.now}, before, snapshot, nil); got != tc.want || err != nil {
				t.Errorf("got %v, %v", got, err)
			}
		})
	}
}

// follower is a fake member that lags behind the leader. Its snapshot has the old data until a linearizable read makes it catch up.
type follower struct {
	pb.UnimplementedKVServer
	pb.UnimplementedMaintenanceServer
	old, current []byte // its database

	mu       sync.Mutex
	caughtUp bool // it has served a linearizable read
	listings int  // how often its keys were read
}

func (f *follower) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.caughtUp = f.caughtUp || !r.Serializable
	if !r.CountOnly {
		f.listings++
	}
	return &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: 7}}, nil
}

func (f *follower) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	data := f.old
	if f.caughtUp {
		data = f.current
	}
	sum := sha256.Sum256(data)
	return errors.Join(stream.Send(&pb.SnapshotResponse{Blob: data}), stream.Send(&pb.SnapshotResponse{Blob: sum[:]}))
}

// serve starts a gRPC server for the follower, and returns how to connect to it.
func (f *follower) serve(t *testing.T) etcd.Target {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, f)
	pb.RegisterMaintenanceServer(server, f)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return etcd.Target{Endpoint: "http://" + listener.Addr().String()}
}

func TestSnapshotOfAFollowerHasAllAcknowledgedWrites(t *testing.T) {
	f := &follower{old: []byte("old data"), current: []byte("current data")}
	file := filepath.Join(t.TempDir(), "etcd.db")
	if err := saveSnapshot(t.Context(), etcd.Adapter{}, f.serve(t), file); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(file); !bytes.HasPrefix(text, f.current) {
		t.Errorf("the file has %q: %v", text, err)
	}
}

// emptyDatabase returns the database of an etcd without keys.
func emptyDatabase(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("key"))
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// While the new cluster starts, the old etcd may compact the revision of the snapshot.
func TestOldKeysAreReadBeforeTheNewClusterIsCreated(t *testing.T) {
	data := emptyDatabase(t)
	f := &follower{old: data, current: data}
	w, errEnough := newWorld(t, nil), errors.New("this test ends here")
	w.refuse = func(client.Object) error { // called when the command creates its first object
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.listings == 0 {
			t.Error("the old keys were not read yet")
		}
		return errEnough
	}
	c := &copier{command: &command{api: apiClient{w.Client, etcd.Adapter{}}, now: time.Now}, directory: t.TempDir(), source: f.serve(t)}
	c.Out, c.cluster = io.Discard, &v1alpha2.EtcdCluster{Namespace: "shop", Name: "new"}
	if err := c.copy(t.Context()); !errors.Is(err, errEnough) {
		t.Error(err)
	}
}

// The members of the new cluster become ready only after an hour. The command must wait that long, and print the unchanged reason once.
func TestLargeClusterHasTimeToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began, out := newWorld(t, nil), time.Now(), &strings.Builder{}
		kube := interceptor.NewClient(w.Client.(client.WithWatch), interceptor.Funcs{
			Get: func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
				status := &o.(*v1alpha2.EtcdCluster).Status
				ready := metav1.Condition{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Message: "c copies the data"}
				available := metav1.Condition{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue}
				if status.Conditions = []metav1.Condition{ready, available}; time.Since(began) > time.Hour {
					status.ReadyMembers = 3
				}
				return nil
			},
		})
		c := &copier{command: &command{api: apiClient{kube, w.etcd}}, to: "shop/etcd"}
		c.ErrOut = out
		if err := c.awaitCluster(t.Context(), shop); err != nil {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
		if strings.Count(out.String(), "c copies the data") != 1 {
			t.Errorf("the command printed %q", out)
		}
	})
}
