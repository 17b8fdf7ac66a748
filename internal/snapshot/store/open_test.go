package store

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func TestEveryStoreHasAClientThatReadsOnlyItsKeys(t *testing.T) {
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		if s.At.PVC != nil {
			return
		}
		bucket, err := open(s.At, Access{Secret: func(key string) string {
			if !slices.Contains(task.StoreOf(s.At).Keys, key) {
				t.Errorf("the client reads %s, but Keys in task.Stores omits it: it would not be mounted or reloaded", key)
			}
			return ""
		}})
		if err != nil {
			t.Fatalf("store.open has no client for %s: %v", s.Field, err)
		}
		if c, ok := bucket.(*cloud); ok {
			_, _ = c.currentClient(t.Context()) // reads the keys, and rejects their empty values without a request
		}
	})
}

func TestEveryStoreReconnectsAfterARotation(t *testing.T) {
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		if s.At.PVC != nil || s.At.S3 != nil { // the S3 client reads the Secret for each request
			return
		}
		secret := map[string]string{}
		bucket, _ := open(s.At, Access{Secret: func(key string) string { return secret[key] }})
		c, ok := bucket.(*cloud)
		if !ok {
			t.Fatalf("%s has no cloudClient, so nothing reloads its rotated credentials", s.Field)
		}
		connects := 0
		c.connect = func(context.Context, v1alpha2.SnapshotLocation, Access, *http.Client) (cloudClient, error) {
			connects++
			return azure{}, nil
		}
		_, _ = c.currentClient(t.Context())
		for _, key := range task.StoreOf(s.At).Keys {
			connects = 0
			secret[key] = "rotated"
			for range 2 {
				_, _ = c.currentClient(t.Context())
			}
			if connects != 1 {
				t.Errorf("got %d new clients after a rotation of %s, want 1", connects, key)
			}
		}
	})
}
