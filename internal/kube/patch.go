package kube

import (
	"context"
	"fmt"
	"reflect"

	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Patch writes after, a changed copy of before, and reads the API server's response into after. The write fails with a conflict if the
// object has changed since before was read, so it is never based on a stale object.
func Patch(ctx context.Context, c client.Writer, before, after client.Object, options ...client.PatchOption) error {
	return c.Patch(ctx, after, lockedTo(before), options...)
}

func lockedTo(before client.Object) client.Patch {
	return client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
}

// PatchStatus writes the status of after, a changed copy of before, and reads the API server's response into after. Several controllers
// share a status, so the write fails with a conflict if the object has changed since before was read.
func PatchStatus(ctx context.Context, c client.StatusClient, before, after client.Object) error {
	if err := c.Status().Patch(ctx, after, lockedTo(before)); err != nil {
		return fmt.Errorf("update the status of %s: %w", describe(before), err)
	}
	return nil
}

// ChangeStatus reads the object again, calls change, and writes the status. It retries after a conflict, so use it only for changes
// that are valid regardless of concurrent writes. It does nothing if the object was recreated with a new UID.
func ChangeStatus[T any, P interface {
	*T
	client.Object
}](ctx context.Context, c client.StatusClient, apiReader client.Reader, seen P, change func(P)) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		before := P(new(T))
		if err := apiReader.Get(ctx, client.ObjectKeyFromObject(seen), before); err != nil {
			return fmt.Errorf("get %s: %w", describe(seen), err)
		}
		if before.GetUID() != seen.GetUID() {
			return nil
		}
		after := before.DeepCopyObject().(P)
		change(after)
		return PatchStatus(ctx, c, before, after)
	})
}

// describe returns a text such as "EtcdCluster demo". It uses the Go type, because clients clear the field Kind.
func describe(o client.Object) string { return reflect.TypeOf(o).Elem().Name() + " " + o.GetName() }
