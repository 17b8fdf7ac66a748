// Package operator wires the controllers. The manager, the simulation and the robustness suite all call New, so tests run the
// operator that ships. reconciler_chain.go has all wrappers around Reconcile, and client_chain.go all wrappers around the clients.
package operator

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/authentication"
	"github.com/cozystack/etcd-operator/internal/controller/certificate"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/controller/connection"
	"github.com/cozystack/etcd-operator/internal/controller/consistency"
	"github.com/cozystack/etcd-operator/internal/controller/crdprotection"
	"github.com/cozystack/etcd-operator/internal/controller/defrag"
	"github.com/cozystack/etcd-operator/internal/controller/leftover"
	"github.com/cozystack/etcd-operator/internal/controller/member"
	"github.com/cozystack/etcd-operator/internal/controller/network"
	"github.com/cozystack/etcd-operator/internal/controller/schedule"
	"github.com/cozystack/etcd-operator/internal/controller/snapshot"
	"github.com/cozystack/etcd-operator/internal/controller/splitbrain"
	"github.com/cozystack/etcd-operator/internal/controller/tokenkey"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/refusal"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// Operator has the reconcilers of one process. To run them, use Register or Controllers.
type Operator struct {
	Observer *observe.Observer

	Cluster       *cluster.Reconciler
	Member        *member.Reconciler
	Consistency   *consistency.Reconciler
	Defrag        *defrag.Reconciler
	DefragPolicy  *defrag.PolicyReconciler
	CRDProtection *crdprotection.Reconciler

	Certificate    *certificate.Reconciler
	Authentication *authentication.Reconciler
	TokenKey       *tokenkey.Reconciler
	Connection     *connection.Reconciler
	Leftover       *leftover.Reconciler
	Network        *network.Reconciler

	Snapshot           *snapshot.Reconciler
	LastSnapshot       *snapshot.LastSnapshotReconciler
	Schedule           *schedule.Reconciler
	Archive            *schedule.ArchiveReconciler
	SplitBrainDetector *splitbrain.Reconciler

	settings Settings
	deps     Dependencies
	refusals *refusal.Tracker
}

// New returns an operator with empty in-memory state. It does no I/O and starts no goroutine.
func New(s Settings, d Dependencies) *Operator {
	var proxySecret *corev1.Secret
	s.Proxy, proxySecret = resource.HideProxyCredentials(s.Proxy)
	d = d.withClientChain(proxySecret)
	o := &Operator{Observer: newObserver(s, d), settings: s, deps: d}
	o.refusals = &refusal.Tracker{Cache: d.Client, Recorder: d.Recorder, Now: d.Clock.Now}
	o.wireMembers(s, d)
	o.wireAccess(s, d)
	o.wireBackups(s, d)
	return o
}

func newObserver(s Settings, d Dependencies) *observe.Observer {
	observer := &observe.Observer{
		Cached: d.Client, APIReader: d.APIReader, Recent: utilcache.NewExpiringWithClock(d.Clock), Now: d.Clock.Now,
		Dialer: d.Dialer, Peers: d.Peers, Certificates: d.Certificates, Locator: d.Locator, ReadFetch: d.ReadFetch,
		Histories: observe.NewHistories(d.Clock), ClientURL: observe.ClientURL, AllowCustomization: s.AllowCustomization,
		Images: s.EtcdImages,
		NewerThanStandby: func(name string, st *v1alpha2.StandbyStatus, snapshots []v1alpha2.EtcdSnapshot) []v1alpha2.ArchivePoint {
			return archive.NewerThanStandby(name, st, snapshots, nil)
		},
	}
	if s.CanWatchNodes() {
		observer.Global = d.Client
	}
	return observer
}

func (o *Operator) wireMembers(s Settings, d Dependencies) {
	o.Cluster = &cluster.Reconciler{
		Client: d.Client, Cache: d.Cache, Observer: o.Observer, Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		EtcdImages:   s.EtcdImages,
		Replacements: o.newLimiter(s.Limits.Replacements, cluster.RunningReplacements),
		Rollouts:     o.newLimiter(s.Limits.Rollouts, cluster.RunningRollouts),
		Moves:        o.newLimiter(lifecycle.MaxMoves, cluster.RunningMoves),

		ShutdownDelay: s.ShutdownDelay, DefaultNetworkPolicy: s.OperatorPods != nil, Refusals: o.refusals,
	}
	o.Member = &member.Reconciler{
		Client: d.Client, APIReader: d.APIReader, ObserveCluster: o.Observer.ObserveCluster, Recorder: d.Recorder, Now: d.Clock.Now,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		EtcdImages: s.EtcdImages,
		WatchNodes: s.CanWatchNodes(), AllowCustomization: s.AllowCustomization, FetchProgress: d.ReadProgress, ShutdownDelay: s.ShutdownDelay,
	}
	o.Consistency = &consistency.Reconciler{
		Client: d.Client, Observer: o.Observer, Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now, Period: s.ConsistencyInterval,
	}
	o.Defrag = &defrag.Reconciler{Client: d.Client, ObserveCluster: o.Observer.ObserveCluster, Recorder: d.Recorder, Now: d.Clock.Now}
	o.DefragPolicy = &defrag.PolicyReconciler{
		Client: d.Client, ObserveCluster: o.Observer.ObserveCluster, Recorder: d.Recorder, Now: d.Clock.Now,
	}
	o.CRDProtection = &crdprotection.Reconciler{Client: d.Client}
}

func (o *Operator) wireAccess(s Settings, d Dependencies) {
	o.Certificate = &certificate.Reconciler{
		Client: d.Client, APIReader: d.APIReader, SecretNames: d.SecretNames, CertificateReader: d.Certificates,
		Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now, Random: d.Random,
		ClientURL: observe.ClientURL, ClusterDomain: strings.Trim(s.ClusterDomain, "."), Grace: certificate.DefaultGrace,
	}
	o.Authentication = &authentication.Reconciler{
		Client: d.Client, APIReader: d.APIReader, Names: d.SecretNames, Observer: o.Observer, Dialer: d.Dialer,
		Recorder: d.Recorder, Now: d.Clock.Now, Random: d.Random,
	}
	o.TokenKey = &tokenkey.Reconciler{Client: d.Client, APIReader: d.APIReader, Recorder: d.Recorder}
	o.Connection = &connection.Reconciler{Client: d.Client, APIReader: d.APIReader, Recorder: d.Recorder}
	o.Leftover = &leftover.Reconciler{Client: d.Client, APIReader: d.APIReader}
	o.Network = &network.Reconciler{
		Client: d.Client, APIReader: d.APIReader, Recorder: d.Recorder, Now: d.Clock.Now,
		Operator: s.OperatorPods, AllowSpec: s.AllowNetworkPolicies,
	}
}

func (o *Operator) wireBackups(s Settings, d Dependencies) {
	o.Snapshot = &snapshot.Reconciler{
		Client: d.Client, APIReader: d.APIReader, Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now, Progress: d.ReadProgress,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		EtcdImages: s.EtcdImages,
		Agents:     o.newLimiter(s.Limits.Snapshots, snapshot.RunningAgents),
	}
	o.LastSnapshot = &snapshot.LastSnapshotReconciler{Client: d.Client, APIReader: d.APIReader, Metrics: d.Metrics}
	o.Schedule = &schedule.Reconciler{
		Client: d.Client, APIReader: d.APIReader, Names: d.SecretNames, Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now,
	}
	o.Archive = &schedule.ArchiveReconciler{
		Reconciler: o.Schedule, ObserveArchivers: d.ObserveArchivers,
		Agent: resource.AgentIntent{OperatorImage: s.OperatorImage, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy},
	}
	o.SplitBrainDetector = &splitbrain.Reconciler{
		Client: d.Client, Recorder: d.Recorder, Metrics: d.Metrics, Now: d.Clock.Now, Query: d.ReadFetch, Agent: o.Archive.Agent,
	}
}

func (o *Operator) newLimiter(slots int, running func(context.Context, client.Reader, string) (slot.Work, error)) *slot.Limiter {
	return &slot.Limiter{
		MaxConcurrent: slots, MaxDuration: o.settings.Limits.MaxTurn, Now: o.deps.Clock.Now,
		Running: func(ctx context.Context) (slot.Work, error) {
			return running(ctx, o.deps.Cache, o.settings.ShardName)
		},
	}
}
