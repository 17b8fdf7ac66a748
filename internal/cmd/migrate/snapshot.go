package migrate

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/outfile"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// saveSnapshot saves the data of one member to a new file on this machine.
func saveSnapshot(ctx context.Context, dialer etcd.Dialer, target etcd.Target, file string) error {
	member, err := dialer.Dial(target)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", target, err)
	}
	defer func() { _ = member.Close() }()
	reading, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := member.Read(reading); err != nil { // the snapshot of a lagging follower would miss acknowledged writes
		return fmt.Errorf("wait until %s has caught up with the leader: %w", target, err)
	}
	to, err := outfile.Create(file, true)
	if err != nil {
		return fmt.Errorf("save a snapshot: %w", err)
	}
	defer to.Close()
	stream, size, err := outfile.RequestSnapshot(ctx, member)
	if err != nil {
		return fmt.Errorf("request a snapshot from %s: %w", target, err)
	}
	if _, err := to.SaveSnapshot(ctx, stream, size); err != nil {
		return fmt.Errorf("save a snapshot: %w", err)
	}
	return nil
}

// snapshotPath returns the path for a snapshot of the old etcd. The file is named after the new cluster.
func (c *command) snapshotPath(directory string, of *v1alpha2.EtcdCluster) string {
	return filepath.Join(directory, fmt.Sprintf("%s-%s-%s.db", of.Namespace, of.Name, c.now().UTC().Format("20060102-150405")))
}
