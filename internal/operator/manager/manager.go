package manager

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator"
	"github.com/cozystack/etcd-operator/internal/version"
)

const (
	// A leader that exits normally releases the Lease at once. After a crash, another replica waits for leaseDuration. A leader stops
	// renewDeadline after its last successful renewal began. Two renewals, of two requests each, must fit into that time with
	// retryPeriod between them: each request may take almost 12 s.
	leaseDuration = 60 * time.Second
	renewDeadline = 50 * time.Second
	retryPeriod   = 2 * time.Second
	// cacheFillTimeout makes the process exit if its caches do not sync. It is long, because a restart would list everything again.
	cacheFillTimeout = 10 * time.Minute
	// reconcileTimeout limits one reconcile. Each request to etcd and to the API server also has its own timeout.
	reconcileTimeout = 30 * time.Second
	// syncTimeout limits one readiness probe.
	syncTimeout = time.Second
)

// Run runs the controllers until ctx ends. It does not change cfg.
func Run(ctx context.Context, cfg *rest.Config, o Options) error {
	built := version.Get()
	ctrl.Log.Info("Starting the operator", "version", built.Version, "commit", built.Commit, "date", built.Date)
	metrics.AddBuildInfo(ctrlmetrics.Registry, built)
	mgr, err := build(ctx, cfg, o)
	if err != nil {
		return err
	}
	if err := mgr.Start(ctx); err != nil {
		return fmt.Errorf("run the manager: %w", err)
	}
	return nil
}

func build(ctx context.Context, cfg *rest.Config, o Options) (ctrl.Manager, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, err
	}
	caches, err := cacheOptions(o.WatchNamespaces)
	if err != nil {
		return nil, err
	}
	leases := &bothLeases{}
	mgr, err := ctrl.NewManager(operator.WrapTransports(cfg, scheme), ctrl.Options{
		Scheme:                              scheme,
		Client:                              clientOptions(o),
		Cache:                               caches,
		NewCache:                            newIndexedCache,
		PprofBindAddress:                    o.ProfilingAddress,
		Metrics:                             metricsOptions(o.MetricsAddress),
		HealthProbeBindAddress:              o.ProbeAddress,
		LeaderElection:                      o.LeaderElect,
		LeaderElectionID:                    kube.LeaseOf(o.Shard.name()), // only for metrics: the next field provides the lock
		LeaderElectionResourceLockInterface: leases,
		LeaderElectionReleaseOnCancel:       true, // safe, because the process exits when Run returns
		LeaseDuration:                       new(leaseDuration),
		RenewDeadline:                       new(renewDeadline),
		RetryPeriod:                         new(retryPeriod),
		Controller: ctrlconfig.Controller{
			EnableWarmup:          new(true), // standby replicas fill their caches, so that they can lead at once
			CacheSyncTimeout:      cacheFillTimeout,
			ReconciliationTimeout: reconcileTimeout,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("set up the manager: %w", err)
	}
	if o.LeaderElect {
		if err := leases.connect(mgr, o.LeaderElectionNamespace, o.Shard.name()); err != nil {
			return nil, err
		}
	}
	return mgr, errors.Join(addControllers(ctx, mgr, o, leases.namespace), addProbes(mgr), labelLeader(mgr, o))
}

func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha2.AddToScheme(scheme), cmv1.AddToScheme(scheme)); err != nil {
		return nil, fmt.Errorf("register types: %w", err)
	}
	return scheme, nil
}

// clientOptions makes the client read Nodes from the API server if they are not watched.
func clientOptions(o Options) client.Options {
	if o.CanWatchNodes() {
		return client.Options{}
	}
	return client.Options{Cache: &client.CacheOptions{DisableFor: []client.Object{&corev1.Node{}}}}
}

func metricsOptions(address string) metricsserver.Options {
	return metricsserver.Options{
		BindAddress:    address,
		SecureServing:  true,
		FilterProvider: filters.WithAuthenticationAndAuthorization,
	}
}

// addProbes adds the probes. The process is live while it responds, and ready once its caches have synced.
func addProbes(mgr ctrl.Manager) error {
	synced := func(r *http.Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), syncTimeout)
		defer cancel()
		if !mgr.GetCache().WaitForCacheSync(ctx) {
			return errors.New("the operator has not loaded all Kubernetes objects into its caches yet")
		}
		return nil
	}
	return errors.Join(mgr.AddHealthzCheck("ping", healthz.Ping), mgr.AddReadyzCheck("caches", synced))
}
