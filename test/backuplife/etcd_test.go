package backuplife

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

var errCutOff = errors.New("no member answers")

// timeline is the etcd of one cluster ID. It remembers the true data of each revision.
type timeline struct {
	etcd.Feed // an archiver calls only the methods below

	id, uid string
	parent  *timeline // nil if it began empty
	from    int64     // the revision of the parent
	model   *archivetest.Source

	mu        sync.Mutex
	states    []state // one for each revision
	compacted int64
	isCutOff  bool
	changed   chan struct{}
	logins    []login // the revision of the users is their number
}

// login is a password that the user app had from a time on.
type login struct {
	password string
	since    time.Time
}

type state struct {
	revision int64
	at       time.Time
	keys     []archive.KeyValue
	event    etcd.Event
}

func newTimeline(t *testing.T, number int, uid string) *timeline {
	l := &timeline{id: fmt.Sprintf("%x", number), uid: uid, changed: make(chan struct{})}
	l.model = archivetest.New(t, &storetest.Memory{}, archive.Timeline{ID: l.id})
	l.model.StartAt(int64(number) * 1_000_000)
	l.model.Tick = 0
	l.write(0)
	l.setPassword(declaredPassword)
	return l
}

func (l *timeline) setPassword(password string) {
	l.change(func() {
		l.logins = append(l.logins, login{password, time.Now()})
		l.model.SetAuth(uint64(len(l.logins)), true, "root:"+declaredPassword, "app:"+password)
	})
}

// save writes a snapshot to a file.
func (l *timeline) save(file string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return os.Rename(l.model.File(), file)
}

func (l *timeline) change(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	close(l.changed)
	l.changed = make(chan struct{})
}

// write deletes a key if it exists and its number is odd, and otherwise writes it.
func (l *timeline) write(number int) {
	l.change(func() {
		key := fmt.Sprint("k", number)
		exists := slices.ContainsFunc(l.model.Keys(), func(kv archive.KeyValue) bool { return string(kv.Key) == key })
		row := l.model.Txn(archivetest.Op{Key: key, Value: fmt.Sprint(l.model.Revision), Delete: exists && number%2 == 1}).Rows[0]
		kv := must(row.Decode())
		l.states = append(l.states, state{l.model.Revision, time.Now(), l.model.Keys(), etcd.Event{
			Deleted: row.Deleted, Key: kv.Key, Value: kv.Value,
			CreateRevision: kv.CreateRevision, ModRevision: l.model.Revision, Version: kv.Version,
		}})
	})
}

func (l *timeline) last() state { return l.states[len(l.states)-1] }

func (l *timeline) atRevision(revision int64) state { return l.states[revision-l.states[0].revision] }

func (l *timeline) atTime(at time.Time) state {
	after, _ := slices.BinarySearchFunc(l.states, at.Add(1), func(s state, at time.Time) int { return s.at.Compare(at) })
	return l.states[max(after-1, 0)]
}

func (l *timeline) Revision(context.Context) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isCutOff {
		return 0, errCutOff
	}
	return l.last().revision, nil
}

func (l *timeline) Watch(ctx context.Context, from int64, _ int, visit func([]etcd.Event) error) error {
	for {
		l.mu.Lock()
		states, changed, isCutOff, compacted := l.states[from-l.states[0].revision:], l.changed, l.isCutOff, l.compacted
		l.mu.Unlock()
		switch {
		case isCutOff:
			return errCutOff
		case from < compacted:
			return etcd.ErrCompacted
		}
		for _, s := range states {
			if err := visit([]etcd.Event{s.event}); err != nil {
				return err
			}
		}
		from += int64(len(states))
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

func (l *timeline) AuthVersion(context.Context) (etcd.AuthVersion, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return etcd.AuthVersion{Revision: uint64(len(l.logins)), Enabled: true}, nil
}

func (l *timeline) Status(ctx context.Context) (etcd.Status, error) {
	users, err := l.AuthVersion(ctx)
	return etcd.Status{RaftIndex: users.Revision}, err
}

func (*timeline) Leases(context.Context) ([]int64, error) { return nil, nil }
func (*timeline) Close() error                            { return nil }
