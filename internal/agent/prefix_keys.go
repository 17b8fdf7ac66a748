package agent

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	keySearchTimeout = 30 * time.Second
	// maxOldKeys leaves room in the report.
	maxOldKeys = 32
)

// prefixKeys returns the present key, and the old ones that snapshots in the prefix need. No EtcdSnapshot names those that an earlier
// life of the cluster has left. If the search fails, all old keys count as needed.
func (a *Agent) prefixKeys(ctx context.Context, t task.Task) []string {
	keys, err := a.keys()
	if err != nil || len(keys.Names()) == 0 {
		return nil
	}
	present, needed := keys.Names()[:1], keys.Names()[1:]
	if len(needed) == 0 || !task.InBucket(t.Location) {
		return present
	}
	folder, err := a.folder(task.FolderOf(t.Location))
	if err == nil {
		needed, err = oldKeysInUse(ctx, folder, keys)
	}
	if err != nil {
		a.Log.Info("cannot find out which keys the earlier snapshots need", "error", err.Error())
	}
	return slices.Concat(present, needed[max(len(needed)-maxOldKeys, 0):]) // the oldest matter most
}

// oldKeysInUse returns the old keys that open a snapshot. With an error, it returns all old keys. The times of objects are of no help:
// a copied bucket has new ones.
func oldKeysInUse(ctx context.Context, in store.Folder, keys encryption.Keys) ([]string, error) {
	ctx, end := context.WithTimeout(ctx, keySearchTimeout)
	defer end()
	old := keys.Names()[1:]
	unused := slices.Clone(old)
	for o, err := range in.List(ctx, store.Listing{Shallow: true}) {
		if err != nil || len(unused) == 0 {
			return old, err
		}
		if !strings.HasSuffix(o.Name, encryption.Suffix) {
			continue
		}
		opener, err := keyOf(ctx, in, o, keys)
		if err != nil && !errors.Is(err, encryption.ErrNoKey) && !errors.Is(err, store.ErrNothing) {
			return old, err
		}
		unused = slices.DeleteFunc(unused, func(name string) bool { return name == string(opener.Name()) })
	}
	return slices.DeleteFunc(old, func(name string) bool { return slices.Contains(unused, name) }), nil
}

// keyOf tries the keys on the beginning of an object, because age does not name the key that a file is for.
func keyOf(ctx context.Context, in store.Folder, o store.Object, keys encryption.Keys) (encryption.PublicKey, error) {
	stored, err := in.Get(ctx, o)
	if err != nil {
		return "", err
	}
	defer func() { _ = stored.Close() }()
	_, opener, err := keys.Decrypt(stored)
	return opener, err
}
