package etcdtest

import (
	"crypto/sha256"
	"errors"
	"io"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// RunReal tests the calls that etcdfake does not have: downloading snapshots.
func RunReal(t *testing.T, start func(t *testing.T) Harness) {
	t.Run("members stream snapshots, but only to root while authentication is on", func(t *testing.T) {
		t.Parallel()
		streamingSnapshots(t, &cluster{h: start(t), token: "saving", args: map[string]etcdfake.Args{}})
	})
}

func (c *cluster) saver(t testing.TB, name, user string, password etcd.Secret) etcd.Saver {
	t.Helper()
	saver, able := etcd.SaverOf(c.dialAs(t, name, user, password))
	if !able {
		t.Fatalf("the client of %s cannot download snapshots", name)
	}
	return saver
}

// wantSnapshot reads a whole snapshot. It must have the announced size and end with its sha256.
func wantSnapshot(t testing.TB, from etcd.Saver) {
	t.Helper()
	s, err := from.Snapshot(within(t, timeout))
	wantOK(t, "begin a snapshot", err)
	if err != nil {
		return
	}
	data, err := io.ReadAll(s)
	wantOK(t, "read a snapshot", err)
	if int64(len(data)) != s.Bytes || len(data) <= sha256.Size {
		t.Fatalf("got %d bytes, but %d were announced", len(data), s.Bytes)
	}
	body := data[:len(data)-sha256.Size]
	if sum := sha256.Sum256(body); string(sum[:]) != string(data[len(body):]) {
		t.Error("the snapshot does not end with its checksum")
	}
}

// streamingSnapshots downloads snapshots.
func streamingSnapshots(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	c.formCluster(t, names...)
	via, others := c.roles(t, names...)
	wantOK(t, "put", c.h.Put(t, via, 20))
	anonymous := func(name string) etcd.Saver { return c.saver(t, name, "", etcd.Secret{}) }

	step(t, "each member streams snapshots", func(t *testing.T) {
		for _, name := range names {
			wantSnapshot(t, anonymous(name))
		}
	})
	step(t, "keys can be counted at any revision that is not compacted", func(t *testing.T) {
		for revision, want := range map[int64]int64{21: 20, 11: 10, 1: 0} {
			got, err := anonymous(via).CountKeys(within(t, timeout), revision)
			wantOK(t, "count keys", err)
			if got != want {
				t.Errorf("at revision %d there are %d keys, want %d", revision, got, want)
			}
		}
		_, err := anonymous(via).CountKeys(within(t, timeout), 1000)
		wantErr(t, "count keys at a future revision", err, etcd.ErrFutureRevision)
		c.h.Compact(t, via, 15)
		_, err = anonymous(via).CountKeys(within(t, timeout), 11)
		wantErr(t, "count compacted keys", err, etcd.ErrCompacted)
	})
	step(t, "with authentication on, only root can download a snapshot", func(t *testing.T) {
		c.enableAuth(t, via)
		_, err := anonymous(others[0]).Snapshot(within(t, timeout))
		wantErr(t, "begin a snapshot without a username", err, etcd.ErrAuthRequired)
		_, err = c.saver(t, others[0], etcd.Root, etcd.NewSecret("wrong")).Snapshot(within(t, timeout))
		wantErr(t, "begin a snapshot with a wrong password", err, etcd.ErrAuthFailed)
		_, err = c.saver(t, others[0], "app", appPassword).Snapshot(within(t, timeout))
		wantErr(t, "begin a snapshot as a user who is not root", err, etcd.ErrPermission)
		wantSnapshot(t, c.saver(t, others[0], etcd.Root, rootPassword))
	})
	step(t, "one client downloads several snapshots, also after a restart of the member has ended its login", func(t *testing.T) {
		saver := c.saver(t, others[0], etcd.Root, rootPassword)
		wantSnapshot(t, saver)
		wantSnapshot(t, saver)
		c.h.Kill(t, others[0])
		c.restart(t, others[0])
		c.waitServing(t, others[0])
		c.eventually(t, "connect again", func() error { return saver.Read(within(t, deadline)) })
		wantSnapshot(t, saver)
	})
	step(t, "if the member dies, an incomplete download does not look complete", func(t *testing.T) {
		saver := c.saver(t, others[1], etcd.Root, rootPassword)
		s, err := saver.Snapshot(within(t, timeout))
		if err != nil {
			t.Fatalf("begin a snapshot: %v", err)
		}
		c.h.Kill(t, others[1])
		if data, err := io.ReadAll(s); (err == nil && int64(len(data)) != s.Bytes) || errors.Is(err, io.EOF) {
			t.Errorf("%d of %d bytes end with %v", len(data), s.Bytes, err)
		}
		_, err = saver.Snapshot(within(t, timeout))
		wantErr(t, "begin a snapshot", err, etcd.ErrUnreachable)
	})
}
