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

// fencingToken records the ownership under which a reconcile was admitted. It travels in the context, and the clients check reads and
// writes against it. For example, a reconcile that was admitted for cluster UID 1 gets a Conflict when it reads the cluster with UID 2.
type fencingToken struct {
	revoked         bool // the object is gone, or belongs to another shard
	shard           string
	kind            reflect.Type
	object, cluster types.NamespacedName
	uid             types.UID
	apiReader       client.Reader
}

type fencingTokenKey struct{}

var errNotOwned = errors.New("this installation of the operator may no longer own the object")

// covers reports whether the token is still valid, given the object that was just read.
func (token fencingToken) covers(key client.ObjectKey, o client.Object, exists bool) bool {
	if c, isCluster := o.(*v1alpha2.EtcdCluster); isCluster && key == token.cluster {
		if !exists {
			return token.shard == v1alpha2.DefaultShard
		}
		return c.UID == token.uid && kube.OwnerOf(c) == token.shard
	}
	isReconciled := key == token.object && reflect.TypeOf(o) == token.kind
	if !exists || !isReconciled {
		return true
	}
	cluster, _ := ClusterOf(o)
	return cluster == token.cluster
}

// checkWrite returns an error if the reconcile may not write. When a cluster is deleted, its name and snapshots fall to the default
// shard without a handover. So every other shard reads the cluster from the API server before each write: its cache may be stale.
func (token fencingToken) checkWrite(ctx context.Context) error {
	switch {
	case token.revoked:
		return errNotOwned
	case token.shard == v1alpha2.DefaultShard:
		return nil
	}
	if c, err := readCluster(ctx, token.apiReader, token.cluster); err != nil || !token.covers(token.cluster, c, c.UID != "") {
		return apierrors.NewConflict(schema.GroupResource{Resource: "object"}, token.object.Name, cmp.Or(err, errNotOwned))
	}
	return nil
}

// get returns a Conflict if the object contradicts the fencing token, and NotFound if the token is revoked.
func get(ctx context.Context, from client.Reader, key client.ObjectKey, o client.Object, opts []client.GetOption) error {
	token, guarded := ctx.Value(fencingTokenKey{}).(fencingToken)
	if token.revoked {
		return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
	}
	err := from.Get(ctx, key, o, opts...)
	if guarded && client.IgnoreNotFound(err) == nil && !token.covers(key, o, err == nil) {
		return apierrors.NewConflict(schema.GroupResource{Resource: "object"}, key.Name, errNotOwned)
	}
	return err
}

// FenceClient returns a client whose Get checks the fencing token in the context. Config does the same for writes.
func FenceClient(c client.Client) client.Client { return fencedClient{c} }

// FenceReader is FenceClient for a reader.
func FenceReader(r client.Reader) client.Reader { return fencedReader{r} }

type fencedClient struct{ client.Client }

func (c fencedClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return get(ctx, c.Client, key, o, opts)
}

type fencedReader struct{ client.Reader }

func (r fencedReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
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
	if token, guarded := r.Context().Value(fencingTokenKey{}).(fencingToken); guarded && r.Method != http.MethodGet {
		if err := token.checkWrite(r.Context()); err != nil {
			return nil, err
		}
	}
	return t.next.RoundTrip(r)
}

// WrappedRoundTripper lets client-go reach the connections.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }
