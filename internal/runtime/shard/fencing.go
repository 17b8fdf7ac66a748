package shard

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"reflect"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// permit records the ownership under which a reconcile was admitted. It travels in the context, and the clients check reads and
// writes against it. For example, a reconcile that was admitted for cluster UID 1 gets a Conflict when it reads the cluster with UID 2.
type permit struct {
	ended           bool // the object is gone, or belongs to another shard
	shard           string
	kind            reflect.Type
	object, cluster types.NamespacedName
	uid             types.UID
	apiReader       client.Reader
}

type permitKey struct{}

var errNotOwned = errors.New("this installation of the operator may no longer own the object")

// covers reports whether the token is still valid, given the object that was just read.
func (p permit) covers(key client.ObjectKey, o client.Object, exists bool) bool {
	if c, isCluster := o.(*v1alpha2.EtcdCluster); isCluster && key == p.cluster {
		if !exists {
			return p.shard == v1alpha2.DefaultShard
		}
		return c.UID == p.uid && kube.OwnerOf(c) == p.shard
	}
	isReconciled := key == p.object && reflect.TypeOf(o) == p.kind
	if !exists || !isReconciled {
		return true
	}
	cluster, _ := ClusterOf(o)
	return cluster == p.cluster
}

// checkWrite returns an error if the reconcile may not write. When a cluster is deleted, its name and snapshots fall to the default
// shard without a handover. So every other shard reads the cluster from the API server before each write: its cache may be stale.
func (p permit) checkWrite(ctx context.Context) error {
	switch {
	case p.ended:
		return errNotOwned
	case p.shard == v1alpha2.DefaultShard:
		return nil
	}
	if c, err := readCluster(ctx, p.apiReader, p.cluster); err != nil || !p.covers(p.cluster, c, c.UID != "") {
		return apierrors.NewConflict(schema.GroupResource{Resource: "object"}, p.object.Name, cmp.Or(err, errNotOwned))
	}
	return nil
}

// get returns a Conflict if the object contradicts the fencing token, and NotFound if the token is revoked.
func get(ctx context.Context, from client.Reader, key client.ObjectKey, o client.Object, opts []client.GetOption) error {
	p, guarded := ctx.Value(permitKey{}).(permit)
	if p.ended {
		return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
	}
	err := from.Get(ctx, key, o, opts...)
	if guarded && client.IgnoreNotFound(err) == nil && !p.covers(key, o, err == nil) {
		return apierrors.NewConflict(schema.GroupResource{Resource: "object"}, key.Name, errNotOwned)
	}
	return err
}

// FenceClient returns a client whose Get checks the fencing token in the context. Config does the same for writes.
func FenceClient(c client.Client) client.Client { return shardClient{c} }

// FenceReader is FenceClient for a reader.
func FenceReader(r client.Reader) client.Reader { return shardReader{r} }

type shardClient struct{ client.Client }

func (c shardClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return get(ctx, c.Client, key, o, opts)
}

type shardReader struct{ client.Reader }

func (r shardReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return get(ctx, r.Reader, key, o, opts)
}

// Config returns a copy of cfg that refuses the writes of a reconcile whose object is gone or may belong to another shard.
func Config(cfg *rest.Config) *rest.Config {
	cfg = rest.CopyConfig(cfg)
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper { return transport{next} })
	return cfg
}

type transport struct{ next http.RoundTripper }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if p, guarded := r.Context().Value(permitKey{}).(permit); guarded && r.Method != http.MethodGet {
		if err := p.checkWrite(r.Context()); err != nil {
			return nil, err
		}
	}
	return t.next.RoundTrip(r)
}

// WrappedRoundTripper lets client-go reach the connections.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }
