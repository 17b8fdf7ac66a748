package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// awaitTimeout is how long the migration waits for Kubernetes, or for the operator.
const awaitTimeout = 5 * time.Minute

// awaitGone waits until the object with this UID is deleted. A new object with the same name does not prolong the wait.
func (m *migration) awaitGone(ctx context.Context, o client.Object, uid types.UID) error {
	limited, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	err := everySecond.Await(limited, func() (bool, error) {
		err := m.Get(limited, client.ObjectKeyFromObject(o), o)
		recreated := err == nil && o.GetUID() != uid
		return apierrors.IsNotFound(err) || recreated, client.IgnoreNotFound(err)
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("wait until %s is deleted: %w; if a webhook of the earlier operator blocks this, delete its configuration",
			o.GetName(), err)
	}
	return nil
}

// awaitAdoption waits until the operator reports that it has adopted the cluster (status.takeOver).
func (m *migration) awaitAdoption(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	c := m.target.Cluster.DeepCopy()
	err := everySecond.Await(ctx, func() (bool, error) {
		if err := m.Get(ctx, client.ObjectKeyFromObject(c), c); err != nil {
			return false, err
		}
		return c.Status.TakeOver != nil && c.Status.TakeOver.Phase == v1alpha2.TakeOverComplete, nil
	})
	if err == nil {
		return nil
	}
	for _, condition := range c.Status.Conditions {
		if condition.Type == v1alpha2.ConditionReady {
			err = errors.Join(err, errors.New(condition.Message))
		}
	}
	return fmt.Errorf("wait until the operator has taken the cluster over (check that the operator runs): %w", err)
}
