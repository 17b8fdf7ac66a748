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
	// maxOldKeys keeps the report within its size limit.
	maxOldKeys = 32
)

// prefixKeys returns the current encryption key, and the old keys that snapshots under the prefix still need. It searches the bucket,
// because snapshots from before the cluster was recreated have no EtcdSnapshot. If the search fails, it assumes that all keys are needed.
func (a *Agent) prefixKeys(ctx context.Context, t task.Task) []string {
	keys, err := a.keys()
	if err != nil || len(keys.Names()) == 0 {
		return nil
	}
	current := keys.Names()[:1]
	old := keys.Names()[1:]
	if len(old) == 0 || !task.InBucket(t.Location) {
		return current
	}
	needed := old
	folder, err := a.folder(task.FolderOf(t.Location))
	if err == nil {
		needed, err = oldKeysInUse(ctx, folder, keys)
	}
	if err != nil {
		a.Log.Info("cannot determine which keys older snapshots need", "error", err.Error())
	}
	excess := max(len(needed)-maxOldKeys, 0)
	return slices.Concat(current, needed[excess:]) // keep the oldest keys, which matter most
}

// oldKeysInUse returns the old keys that decrypt at least one snapshot. On an error, it returns all old keys. It tries each object, because
// timestamps do not survive a copy of the bucket.
func oldKeysInUse(ctx context.Context, in store.Folder, keys encryption.Keys) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, keySearchTimeout)
	defer cancel()
	old := keys.Names()[1:]
	unused := slices.Clone(old)
	for o, err := range in.List(ctx, store.Listing{Shallow: true}) {
		if err != nil {
			return old, err
		}
		if len(unused) == 0 {
			break // every key is in use
		}
		if !strings.HasSuffix(o.Name, encryption.Suffix) {
			continue
		}
		opener, err := keyOf(ctx, in, o, keys)
		if err != nil && !errors.Is(err, encryption.ErrNoKey) && !errors.Is(err, store.ErrNotFound) {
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
