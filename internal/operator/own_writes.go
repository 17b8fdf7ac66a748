package operator

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// ownWriteTimeout limits how long a write waits for the cache.
const ownWriteTimeout = 50 * time.Millisecond

// waitingClient waits until its cache shows a write to an EtcdCluster or EtcdMember. Otherwise the next reconcile would choose the same
// step again, and find out only from the API server. This saves requests; no safety rule relies on it.
type waitingClient struct {
	client.Client
	timeout time.Duration
}

func (c waitingClient) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	return c.write(ctx, o, func() error { return c.Client.Create(ctx, o, opts...) })
}

func (c waitingClient) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	return c.write(ctx, o, func() error { return c.Client.Patch(ctx, o, p, opts...) })
}

func (c waitingClient) Status() client.SubResourceWriter { return waitingStatus{c.Client.Status(), c} }

type waitingStatus struct {
	client.SubResourceWriter
	of waitingClient
}

func (s waitingStatus) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
	return s.of.write(ctx, o, func() error { return s.SubResourceWriter.Patch(ctx, o, p, opts...) })
}

func (c waitingClient) write(ctx context.Context, o client.Object, send func() error) error {
	var cached client.Object
	switch o.(type) {
	case *v1alpha2.EtcdCluster:
		cached = &v1alpha2.EtcdCluster{}
	case *v1alpha2.EtcdMember:
		cached = &v1alpha2.EtcdMember{}
	default:
		return send()
	}
	before := o.GetResourceVersion()
	if err := send(); err != nil || o.GetResourceVersion() == before {
		return err
	}
	_ = wait.PollUntilContextTimeout(ctx, 2*time.Millisecond, c.timeout, true, func(ctx context.Context) (bool, error) {
		return c.Get(ctx, client.ObjectKeyFromObject(o), cached) == nil && cached.GetResourceVersion() != before, nil
	})
	return nil
}
