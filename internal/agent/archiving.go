package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiverHeap is two thirds of the smallest memory limit of an archiver.
const archiverHeap = 256 << 20

// archiveChanges runs an archiver until the Pod stops.
func (a *Agent) archiveChanges(ctx context.Context, t task.Task) error {
	running, err := a.newArchiver(ctx, t)
	if err != nil {
		return err
	}
	if a.Listener != nil {
		go func() { _ = serve(ctx, a.Listener, running.Handler()) }()
	}
	// Without a limit, the garbage of a large revision would double its memory.
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(archiverHeap))
	return running.Run(ctx)
}

// newArchiver returns an archiver that rereads the mounted files on each use, to pick up rotated certificates and passwords.
func (a *Agent) newArchiver(ctx context.Context, t task.Task) (*archiver.Archiver, error) {
	id, err := strconv.ParseUint(t.ClusterID, 16, 64)
	if err != nil || t.Archive == nil || t.Archive.Period < 0 || !task.InBucket(t.Location) {
		return nil, withReason(task.BadTask, fmt.Errorf("%w: archiving needs a cluster ID in hexadecimal, a bucket, and the settings of "+
			"the archive with a period that is not negative", errTask))
	}
	t.ClusterID = strconv.FormatUint(id, 16)
	folder := &reloadingFolder{agent: a, at: t.Location}
	limits := archiver.DefaultLimits()
	limits.Period = cmp.Or(t.Archive.Period, limits.Period)
	return &archiver.Archiver{
		Timeline: archive.TimelineOf(*t.Archive, t.ClusterID, a.Now()), Limits: limits, Scratch: a.Roots.Scratch, Clock: a.Now, Log: a.Log,
		Open: func() (archive.Archive, error) {
			current, err := folder.current()
			return archive.Archive{Folder: current}, err
		},
		ReadOrders: func() (task.Orders, error) { return a.readOrders(t.Location) },
		Connect: func(ctx context.Context, at task.Endpoint) (archiver.Member, error) {
			return a.connectFeed(ctx, t, id, at)
		},
		Download: func(ctx context.Context, from archiver.Member, file string) error {
			ctx, cancel := context.WithCancel(ctx) // an abandoned stream would keep the member from reusing its pages
			defer cancel()
			_, err := a.download(ctx, task.Task{}, survivor{memberSource{Endpoint: from.Endpoint, saver: from.Feed}}, file)
			return err
		},
		Explain: func(err error) (task.Reason, string) {
			reason := obstacleReason(context.WithoutCancel(ctx), err)
			return reason, errorMessage(task.Archive, t.Location, reason, err)
		},
	}, nil
}

// readOrders reads the archiver's dynamic configuration. An encrypted location requires a valid public key in it.
func (a *Agent) readOrders(at v1alpha2.SnapshotLocation) (orders task.Orders, err error) {
	text, err := os.ReadFile(a.Roots.Orders)
	if err == nil {
		err = json.Unmarshal(text, &orders)
	}
	switch {
	case err != nil:
		return orders, withReason(task.BadTask, fmt.Errorf("read the archiver's configuration: %w", err))
	case orders.PublicKey == "" && at.EncryptionSecretRef != nil:
		return orders, withReason(task.KeyMissing, errors.New("the archiver's configuration has no public key"))
	case orders.PublicKey == a.checkedKey:
		return orders, nil
	}
	if _, err := encryption.PublicKey(orders.PublicKey).Encrypt(io.Discard); err != nil {
		return orders, withReason(task.KeyMissing, err)
	}
	a.checkedKey = orders.PublicKey
	return orders, nil
}

// connectFeed connects to a member for watching. It tries the current and the next password, because etcd may have either one during
// a rotation.
func (a *Agent) connectFeed(ctx context.Context, t task.Task, clusterID uint64, at task.Endpoint) (m archiver.Member, err error) {
	target := etcd.Target{Endpoint: at.URL, Username: a.Getenv(task.EnvEtcdUser), MinPingInterval: at.MinPingInterval}
	if strings.HasPrefix(at.URL, "https:") {
		if target.TLS, err = readTLS(a.Roots.EtcdTLS, t.ServerName); err != nil {
			return m, err
		}
	}
	for i, file := range []string{task.PasswordFile, task.NextPasswordFile} {
		password, readErr := readOptional(filepath.Join(a.Roots.EtcdLogin, file))
		if readErr != nil {
			return m, fmt.Errorf("read the password for etcd: %w", readErr)
		}
		shouldTryNext := len(password) > 0 && errors.Is(err, etcd.ErrAuthFailed)
		if i == 0 || shouldTryNext {
			target.Password = etcd.NewSecret(string(password))
			m, err = openFeed(ctx, target, clusterID)
		}
	}
	m.Endpoint = at
	return m, err
}

func openFeed(ctx context.Context, target etcd.Target, clusterID uint64) (archiver.Member, error) {
	feed, err := etcd.Adapter{}.DialFeed(target, clusterID)
	if err != nil {
		return archiver.Member{}, err
	}
	status, err := feed.Status(ctx)
	if err == nil {
		err = checkSource(memberSource{status: status}, strconv.FormatUint(clusterID, 16))
	}
	if err == nil {
		_, err = feed.Revision(ctx) // needs quorum and read permission
	}
	if err != nil {
		_ = feed.Close()
		return archiver.Member{}, err
	}
	return archiver.Member{Feed: feed, Status: status}, nil
}

// obstacleReason returns the reason for an error that the archiver retries.
func obstacleReason(ctx context.Context, err error) task.Reason {
	switch reason := reasonOf(ctx, err); {
	case errors.Is(err, archiver.ErrTooOld):
		return task.EtcdTooOld
	case errors.Is(err, archiver.ErrRewound):
		return task.HistoryDiffers
	case errors.Is(err, archiver.ErrEndMissed):
		return task.EndNotReached
	case reason == task.ScratchFull:
		return reason
	case errors.Is(err, archiver.ErrMember):
		return reasonOfEtcd(err)
	case reason == task.Interrupted: // by the archiver's own time limit
		return task.StoreUnreachable
	default:
		return reason
	}
}
