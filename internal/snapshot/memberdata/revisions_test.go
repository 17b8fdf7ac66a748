package memberdata

import (
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// An archive gets no end record while a log seems to have a revision that it lacks.
func TestOnlyWritesInTheLogCountAsRevisions(t *testing.T) {
	put := &etcdserverpb.InternalRaftRequest{Put: &etcdserverpb.PutRequest{}}
	alarms := &etcdserverpb.InternalRaftRequest{Alarm: &etcdserverpb.AlarmRequest{}}
	var end walSummary
	for _, c := range []struct {
		index   uint64
		request *etcdserverpb.InternalRaftRequest
		want    int64 // after index 2
	}{{1, alarms, 0}, {2, put, 0}, {3, alarms, 0}, {4, put, 1}, {5, alarms, 1}, {3, put, 1}, {4, put, 2}} { // a new leader overwrites 3 to 5
		request, _ := proto.Marshal(c.request)
		entry, _ := proto.Marshal(&raftpb.Entry{Index: &c.index, Data: request})
		if err := end.add(nil, &walpb.Record{Type: new(wal.EntryType), Data: entry}); err != nil || end.revisionsAfter(2) != c.want {
			t.Errorf("entry %d: got %d revisions, %v; want %d", c.index, end.revisionsAfter(2), err, c.want)
		}
	}
}
