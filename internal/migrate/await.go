package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/outage"
)

// patience is how long the migration waits for Kubernetes, or for the operator.
const patience = 5 * time.Minute

// await calls isDone every second until it returns true or a lasting error. Errors that only mean an outage of the API
// server do not end the wait; if ctx ends during an outage, the result includes the last of them.
func await(ctx context.Context, isDone func(context.Context) (bool, error)) error {
	var last error
	err := wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (done bool, err error) {
		if done, last = isDone(ctx); outage.MayPass(last) {
			return false, nil
		}
		return done, last
	})
	if outage.MayPass(last) {
		return fmt.Errorf("%w: %w", err, last)
	}
	return err
}

// awaitGone waits until the object with this UID is deleted. A new object with the same name does not prolong the wait.
func (m *migration) awaitGone(ctx context.Context, o client.Object, uid types.UID) error {
	limited, end := context.WithTimeout(ctx, patience)
	defer end()
	err := await(limited, func(ctx context.Context) (bool, error) {
		err := m.Get(ctx, client.ObjectKeyFromObject(o), o)
		return apierrors.IsNotFound(err) || err == nil && o.GetUID() != uid, client.IgnoreNotFound(err)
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

// awaitTakeOver waits until the operator reports that it has taken the cluster over.
func (m *migration) awaitTakeOver(ctx context.Context) error {
	ctx, end := context.WithTimeout(ctx, patience)
	defer end()
	c := m.target.Cluster.DeepCopy()
	err := await(ctx, func(ctx context.Context) (bool, error) {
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
