package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// deployment returns the Deployment that a flag names, or nil if there is none.
func (c *command) deployment(ctx context.Context, flag, value string) (*appsv1.Deployment, error) {
	namespace, name, found := strings.Cut(value, "/")
	if !found {
		return nil, fmt.Errorf("--%s %q has no namespace: use NAMESPACE/NAME", flag, value)
	}
	deployment := &appsv1.Deployment{}
	if err := c.api.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, deployment); err != nil {
		if client.IgnoreNotFound(err) == nil {
			return nil, nil
		}
		return nil, fmt.Errorf("get Deployment %s: %w", name, err)
	}
	return deployment, nil
}

// checkSourceOperatorStopped returns an error if the operator that the cluster is migrated from still runs, because it would undo the
// changes.
func (c *command) checkSourceOperatorStopped(ctx context.Context) error {
	if c.skipCheck {
		return nil
	}
	earlier, err := c.deployment(ctx, "legacy-controller", c.sourceDeployment)
	if err != nil {
		return err
	}
	if earlier != nil && earlier.Status.Replicas > 0 {
		if ptr.Deref(earlier.Spec.Replicas, 1) == 0 {
			return fmt.Errorf("a Pod of Deployment %s %w: wait until it has terminated", earlier.Name, errLeaseHeld)
		}
		return fmt.Errorf("the earlier operator is running, and would undo every change: stop it with "+
			"\"kubectl scale deployment %s -n %s --replicas=0\"", earlier.Name, earlier.Namespace)
	}
	for _, from := range sourceOperators { // its Deployment may have another name
		var leases coordinationv1.LeaseList
		if err := c.api.List(ctx, &leases, client.MatchingFields{"metadata.name": from.lease}); err != nil {
			return fmt.Errorf("list the Leases of the earlier operator: %w", err)
		}
		for _, lease := range leases.Items {
			if renewed := lease.Spec.RenewTime; renewed != nil && c.now().Sub(renewed.Time) < leaseDuration {
				return fmt.Errorf("an earlier operator in namespace %s %w: stop it", lease.Namespace, errLeaseHeld)
			}
		}
	}
	return nil
}

// leaseDuration is how long after its last renewal the source operator's Lease counts as expired.
const leaseDuration = 30 * time.Second

var errLeaseHeld = errors.New("still holds its Lease")

// awaitSourceOperatorStopped is like checkSourceOperatorStopped, but gives an operator that was just stopped the time to lose its Lease.
func (c *command) awaitSourceOperatorStopped(ctx context.Context) error {
	deadline := c.now().Add(2 * leaseDuration)
	return everySecond.Await(ctx, func() (bool, error) {
		err := c.checkSourceOperatorStopped(ctx)
		if errors.Is(err, errLeaseHeld) && c.now().Before(deadline) {
			c.report("waiting until the Lease of the earlier operator expires")
			return false, nil
		}
		return true, err
	})
}

// isOperatorStopped reports whether the new operator (--new-controller) is installed, but scaled to 0.
func (c *command) isOperatorStopped(ctx context.Context) bool {
	operator, err := c.deployment(ctx, "new-controller", c.operator)
	return err == nil && operator != nil && ptr.Deref(operator.Spec.Replicas, 1) == 0
}
