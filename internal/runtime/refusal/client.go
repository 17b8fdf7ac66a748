package refusal

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kube"
)

// firstRefusal describes the first refused write of a reconcile. Its context has one under refusalKey.
type firstRefusal = atomic.Pointer[string]

type refusalKey struct{}

// Watch returns a client that tells the Tracker of the reconcile about refused writes. Dry runs of a creation do not count: they only ask.
func Watch(c client.Client) client.Client { return watchedClient{c} }

type watchedClient struct{ client.Client }

func (c watchedClient) note(ctx context.Context, verb string, o client.Object, err error) error {
	if first, isTracked := ctx.Value(refusalKey{}).(*firstRefusal); isTracked && kube.IsBlocked(err) {
		kind, _ := c.GroupVersionKindFor(o) // the request would have failed earlier
		first.CompareAndSwap(nil, new(fmt.Sprintf("%s %s %s: %s", verb, kind.Kind, o.GetName(), kube.Message(err))))
	}
	return err
}

func (c watchedClient) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	err := c.Client.Create(ctx, o, opts...)
	if slices.Contains(opts, client.CreateOption(client.DryRunAll)) {
		return err
	}
	return c.note(ctx, "create", o, err)
}

func (c watchedClient) Update(ctx context.Context, o client.Object, opts ...client.UpdateOption) error {
	return c.note(ctx, "update", o, c.Client.Update(ctx, o, opts...))
}

func (c watchedClient) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	return c.note(ctx, "update", o, c.Client.Patch(ctx, o, p, opts...))
}

func (c watchedClient) Delete(ctx context.Context, o client.Object, opts ...client.DeleteOption) error {
	return c.note(ctx, "delete", o, c.Client.Delete(ctx, o, opts...))
}

func (c watchedClient) Status() client.SubResourceWriter { return watchedStatus{c.Client.Status(), c} }

type watchedStatus struct {
	client.SubResourceWriter
	of watchedClient
}

func (s watchedStatus) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
	return s.of.note(ctx, "update the status of", o, s.SubResourceWriter.Patch(ctx, o, p, opts...))
}
