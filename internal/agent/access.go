package agent

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// storeAccess returns the bucket credentials and CA bundle from the Pod's mounts.
func (a *Agent) storeAccess() (store.Access, error) {
	cas, err := readOptional(filepath.Join(a.Roots.StoreCA, task.TrustKey))
	secret := func(key string) string {
		value, _ := os.ReadFile(filepath.Join(a.Roots.StoreLogin, key)) // the store client reports a missing value
		return string(value)
	}
	return store.Access{Secret: secret, InPod: true, CAs: cas}, withReason(task.BadTask, err)
}

func (a *Agent) logSkippedCAs() {
	access, _ := a.storeAccess() // the task reports errors
	if _, warning, _ := pki.ParseRoots(access.CAs); warning != "" {
		a.Log.Info("skipped parts of the store's CA bundle", "warning", warning)
	}
}

// folder returns the objects under the prefix that a location names.
func (a *Agent) folder(at v1alpha2.SnapshotLocation) (store.Folder, error) {
	access, err := a.storeAccess()
	if err != nil {
		return nil, err
	}
	return store.OpenFolder(at, access)
}

// inFolder is a snapshot in a folder. It implements source.
type inFolder struct {
	folder store.Folder
	object store.Object
}

// URI implements source.
func (f inFolder) URI() string { return f.folder.URI() + "/" + f.object.Name }

// Read implements source.
func (f inFolder) Read(ctx context.Context) (io.ReadCloser, error) {
	return f.folder.Get(ctx, f.object)
}

// keys returns the private keys that are mounted now. There may be none.
func (a *Agent) keys() (keys encryption.Keys, err error) {
	text, err := readOptional(filepath.Join(a.Roots.Keys, task.KeysFile))
	if err == nil && text != nil {
		keys, err = encryption.ParseKeys(text)
	}
	if err != nil {
		return keys, withReason(task.KeyMissing, fmt.Errorf("read %s: %w", task.KeysFile, err))
	}
	return keys, nil
}

// keyFor returns the key for new data at a location. A location with encryption never gets the empty key.
func (a *Agent) keyFor(at v1alpha2.SnapshotLocation) (encryption.PublicKey, error) {
	if at.EncryptionSecretRef == nil {
		return "", nil
	}
	keys, err := a.keys()
	if err == nil && keys.Current() == "" {
		err = withReason(task.KeyMissing, fmt.Errorf("encrypt: Secret %s has no %s", at.EncryptionSecretRef.Name, task.KeysFile))
	}
	return keys.Current(), err
}
