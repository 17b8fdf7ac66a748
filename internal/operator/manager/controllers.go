package manager

import (
	"cmp"
	"context"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator"
)

func addControllers(ctx context.Context, mgr ctrl.Manager, o Options, leaseNamespace string) error {
	settings, err := o.resolve(ctx, mgr)
	if err != nil {
		return err
	}
	process := operator.Process{Manager: mgr, Metrics: metrics.New(ctrlmetrics.Registry)}
	if process.Shard, err = newShardReconciler(mgr, o, leaseNamespace); err != nil {
		return err
	}
	if process.JoinRules, err = joinRules(o.JoinAllow); err != nil {
		return err
	}
	if process.SecretNames, err = addSecretNameCache(mgr, o.WatchNamespaces); err != nil {
		return err
	}
	if settings.OperatorPods != nil {
		if process.Policies, err = watchNetworkPolicies(ctx, mgr, o.WatchNamespaces); err != nil {
			return fmt.Errorf("watch NetworkPolicies: %w", err)
		}
	}
	return operator.New(settings, process.Dependencies()).Register(ctx)
}

// resolve returns the settings, including those that are derived from flags or from the platform.
func (o *Options) resolve(ctx context.Context, mgr ctrl.Manager) (operator.Settings, error) {
	s := o.Settings
	s.ShardName = o.Shard.name()
	platformIDs, err := resolveUserIDs(mgr.GetRESTMapper(), o.PlatformUserIDs)
	if err != nil {
		return s, err
	}
	if s.OperatorImage, err = o.ownImage(ctx, mgr.GetAPIReader()); err != nil {
		return s, err
	}
	s.PlatformChoosesIDs = platformIDs == "true"
	s.AllowNetworkPolicies = o.NetworkPolicyOperator != ""
	s.OperatorPods, err = operatorPeer(cmp.Or(o.NetworkPolicyOperator, o.PodSelector))
	return s, err
}

func joinRules(texts []string) ([]egress.Rule, error) {
	rules, err := egress.Parse(texts)
	if err != nil {
		return nil, fmt.Errorf("--join-allow: %w", err)
	}
	return rules, nil
}
