package manager

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/authentication"
	"github.com/cozystack/etcd-operator/internal/controller/certificate"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/controller/connection"
	"github.com/cozystack/etcd-operator/internal/controller/consistency"
	"github.com/cozystack/etcd-operator/internal/controller/definition"
	"github.com/cozystack/etcd-operator/internal/controller/defrag"
	"github.com/cozystack/etcd-operator/internal/controller/member"
	"github.com/cozystack/etcd-operator/internal/controller/schedule"
	"github.com/cozystack/etcd-operator/internal/controller/shard"
	"github.com/cozystack/etcd-operator/internal/controller/snapshot"
	"github.com/cozystack/etcd-operator/internal/controller/tokenkey"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/unreadable"
	"github.com/cozystack/etcd-operator/internal/version"
)

const (
	// A leader that exits normally releases the Lease at once. After a crash, another replica waits for leaseDuration. A leader stops
	// renewDeadline after its last successful renewal began. Two renewals, of two requests each, must fit into that time with
	// retryPeriod between them: each request may take almost 12 s.
	leaseDuration = 60 * time.Second
	renewDeadline = 50 * time.Second
	retryPeriod   = 2 * time.Second
	// cacheFillTimeout ends a process that cannot fill its caches. It is long, because the next process would list everything again.
	cacheFillTimeout = 10 * time.Minute
	// reconcileTimeout limits one reconcile pass. Each request to etcd and to the API server also has its own limit.
	reconcileTimeout = 30 * time.Second
	// idleConnectionTimeout is how long an unused connection to a member stays open. It is longer than the time between
	// two passes of an idle cluster.
	idleConnectionTimeout = 2 * time.Minute
	// dialTimeout limits one attempt to connect to a member.
	dialTimeout = 2 * time.Second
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
	mgr, err := ctrl.NewManager(unreadable.Config(shard.Config(cfg), scheme), ctrl.Options{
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
		LeaderElectionReleaseOnCancel:       true, // safe, because the process ends when Run returns
		LeaseDuration:                       ptr.To(leaseDuration),
		RenewDeadline:                       ptr.To(renewDeadline),
		RetryPeriod:                         ptr.To(retryPeriod),
		Controller: ctrlconfig.Controller{
			EnableWarmup:          ptr.To(true), // standby replicas fill their caches, so that they can lead at once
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
	if mgr, err = guardManager(mgr, o, leases.namespace); err != nil {
		return nil, err
	}
	if o.PlatformUserIDs, err = resolveUserIDs(mgr.GetRESTMapper(), o.PlatformUserIDs); err != nil {
		return nil, err
	}
	return mgr, errors.Join(addControllers(ctx, mgr, o), addDefinitionGuard(mgr, o), addProbes(mgr), labelLeader(mgr, o))
}

func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha2.AddToScheme(scheme), cmv1.AddToScheme(scheme)); err != nil {
		return nil, fmt.Errorf("register types: %w", err)
	}
	return scheme, nil
}

// canWatchNodes reports whether the operator can watch Nodes. If it is installed for some namespaces only, it may
// lack the permission, and then a cache of Nodes would never become ready.
func canWatchNodes(o Options) bool { return len(o.WatchNamespaces) == 0 }

// clientOptions makes the client read Nodes from the API server if they are not watched.
func clientOptions(o Options) client.Options {
	if canWatchNodes(o) {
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

func newObserver(mgr ctrl.Manager, o Options, members *podDialer, now clock.Clock) *observe.Observer {
	observer := &observe.Observer{
		Cached:    mgr.GetClient(),
		Live:      mgr.GetAPIReader(),
		Dialer:    etcd.NewPool(etcd.Adapter{Connect: members.connect, Lean: true}, now, idleConnectionTimeout),
		Recent:    utilcache.NewExpiring(),
		Peers:     etcd.NewMetrics(members.connect),
		ReadFetch: snapshot.ReadFetchState,
		ClientURL: observe.ClientURL,
		Now:       now.Now,

		Locate:             newGate(mgr.GetAPIReader(), o).Locate,
		Certificates:       etcd.Adapter{},
		AllowCustomization: o.AllowCustomization,
	}
	if canWatchNodes(o) {
		observer.Global = mgr.GetClient()
	}
	return observer
}

func addControllers(ctx context.Context, mgr ctrl.Manager, o Options) error {
	now := clock.RealClock{}
	recorder := shortNotes{mgr.GetEventRecorder("etcd-operator")}
	meter := metrics.New(ctrlmetrics.Registry)
	dialer := &podDialer{pods: mgr.GetClient(), tcp: net.Dialer{Timeout: dialTimeout}}
	observer := newObserver(mgr, o, dialer, now)
	clusters := &cluster.Reconciler{
		Client: mgr.GetClient(), Observer: observer, Recorder: recorder, Meter: meter, Now: now.Now,
		OperatorImage: o.OperatorImage, EtcdRepository: o.EtcdImageRepository, PlatformUserIDs: o.usesPlatformIDs(), Proxy: o.Proxy,
		Replacements: newLine(mgr, o, o.Limits.Replacements, cluster.RunningReplacements),
		Rollouts:     newLine(mgr, o, o.Limits.Rollouts, cluster.RunningRollouts),
	}
	comparisons := &consistency.Reconciler{
		Client: mgr.GetClient(), Observer: observer, Recorder: recorder, Meter: meter, Now: now.Now, Period: o.ConsistencyInterval,
	}
	members := &member.Reconciler{
		Client:             mgr.GetClient(),
		Live:               mgr.GetAPIReader(),
		ObserveCluster:     observer.ObserveCluster,
		Recorder:           recorder,
		Now:                now.Now,
		OperatorImage:      o.OperatorImage,
		EtcdRepository:     o.EtcdImageRepository,
		PlatformUserIDs:    o.usesPlatformIDs(),
		Proxy:              o.Proxy,
		WatchNodes:         canWatchNodes(o),
		AllowCustomization: o.AllowCustomization,
		FetchProgress:      snapshot.ReadAgentProgress,
	}
	secretNames, err := addSecretNameCache(mgr, o.WatchNamespaces)
	certificates := &certificate.Reconciler{
		Client:        mgr.GetClient(),
		Live:          mgr.GetAPIReader(),
		Names:         secretNames,
		Certificates:  etcd.Adapter{Connect: dialer.connect},
		Recorder:      recorder,
		Meter:         meter,
		Now:           now.Now,
		Random:        rand.Reader,
		ClientURL:     observe.ClientURL,
		ClusterDomain: strings.Trim(o.ClusterDomain, "."),
		Grace:         certificate.DefaultGrace,
	}
	connections := &connection.Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Recorder: recorder}
	authentications := &authentication.Reconciler{
		Client:   mgr.GetClient(),
		Live:     mgr.GetAPIReader(),
		Observer: observer,
		Dialer:   observer.Dialer,
		Recorder: recorder,
		Now:      now.Now,
		Random:   rand.Reader,
	}
	schedules := &schedule.Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Recorder: recorder, Meter: meter, Now: now.Now}
	defrags := &defrag.Reconciler{Client: mgr.GetClient(), ObserveCluster: observer.ObserveCluster, Recorder: recorder, Now: now.Now}
	return errors.Join(err, clusters.SetupWithManager(mgr, o.Workers), members.SetupWithManager(mgr, o.Workers),
		comparisons.SetupWithManager(mgr, o.Workers), connections.SetupWithManager(mgr, o.Workers),
		certificates.SetupWithManager(mgr, o.Workers, secretNames), authentications.SetupWithManager(mgr, o.Workers, secretNames),
		addSchedules(mgr, o, schedules, secretNames), defrag.SetupWithManager(ctx, mgr, defrags, o.Workers, o.WatchNamespaces),
		addTokenKeys(mgr, o, recorder), addSnapshots(mgr, o, meter, recorder), addNetworkPolicies(ctx, mgr, o, recorder))
}

func addSchedules(mgr ctrl.Manager, o Options, schedules *schedule.Reconciler, secretNames client.Reader) error {
	archives := &schedule.ArchiveReconciler{
		Reconciler: schedules, Names: secretNames,
		Agent: resource.AgentIntent{OperatorImage: o.OperatorImage, PlatformUserIDs: o.usesPlatformIDs(), Proxy: o.Proxy},
	}
	monitor := &schedule.Monitor{Clock: clock.RealClock{}, Ask: schedule.AskArchiver}
	return errors.Join(schedules.SetupWithManager(mgr, o.Workers), archives.SetupWithManager(mgr, o.Workers, monitor))
}

func addTokenKeys(mgr ctrl.Manager, o Options, recorder events.EventRecorder) error {
	keys := &tokenkey.Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Recorder: recorder}
	return keys.SetupWithManager(mgr, o.Workers)
}

func addSnapshots(mgr ctrl.Manager, o Options, meter *metrics.Meter, recorder events.EventRecorder) error {
	snapshots := &snapshot.Reconciler{
		Client:          mgr.GetClient(),
		Live:            mgr.GetAPIReader(),
		Recorder:        recorder,
		Meter:           meter,
		Now:             clock.RealClock{}.Now,
		Progress:        snapshot.ReadAgentProgress,
		OperatorImage:   o.OperatorImage,
		EtcdRepository:  o.EtcdImageRepository,
		PlatformUserIDs: o.usesPlatformIDs(),
		Proxy:           o.Proxy,
		Agents:          newLine(mgr, o, o.Limits.Snapshots, snapshot.RunningAgents),
	}
	last := &snapshot.LastSnapshotReconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Meter: meter}
	return errors.Join(snapshots.SetupWithManager(mgr, o.Workers), last.SetupWithManager(mgr, o.Workers))
}

// addDefinitionGuard protects the CustomResourceDefinitions from deletion if the option is set.
func addDefinitionGuard(mgr ctrl.Manager, o Options) error {
	if !o.ProtectDefinitions {
		return nil
	}
	return (&definition.Reconciler{Client: mgr.GetClient()}).SetupWithManager(mgr)
}

// addProbes adds the probes. The process is healthy while it answers, and ready once its caches are filled.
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
