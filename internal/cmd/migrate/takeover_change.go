package migrate

import (
	"context"
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kube"
)

// fieldOwner is the field manager that the operator's admission policy allows to change the old Services of a join.
const fieldOwner = client.FieldOwner("etcd-migrate")

// change reads the current state of o, applies edit, and writes the difference, if there is one. It retries after a conflict.
func change[T client.Object](ctx context.Context, c client.Client, o T, edit func(T)) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if err := c.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return err
		}
		before, _ := o.DeepCopyObject().(client.Object)
		edit(o)
		if equality.Semantic.DeepEqual(before, o) {
			return nil
		}
		return kube.Patch(ctx, c, before, o, fieldOwner)
	})
	if err != nil {
		return fmt.Errorf("change %T %s: %w", o, o.GetName(), err)
	}
	return nil
}

// changeStatus reads the current state of o, calls edit, which changes the status of o, and writes the difference.
func (m *migration) changeStatus(ctx context.Context, o client.Object, edit func()) error {
	if err := m.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
		return fmt.Errorf("get %s: %w", o.GetName(), err)
	}
	before, _ := o.DeepCopyObject().(client.Object)
	edit()
	if err := m.Status().Patch(ctx, o, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("write the status of %s: %w", o.GetName(), err)
	}
	return nil
}

func merged(have, more map[string]string) map[string]string {
	all := maps.Clone(have)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, more)
	return all
}
