// Package operator wires the controllers. The manager, the simulation and the robustness suite all call New, so tests run the
// operator that ships. Only the choice of a shard's clusters is left to the manager, because it depends on the Lease.
package operator

import (
	"context"
	"strings"

	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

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
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

// Operator has the reconcilers of one process. To run them, use Register or Controllers.
type Operator struct {
	Observer *observe.Observer

	Cluster      *cluster.Reconciler
	Member       *member.Reconciler
	Consistency  *consistency.Reconciler
	Defrag       *defrag.Reconciler
	DefragPolicy *defrag.PolicyReconciler
	Definition   *crdprotection.Reconciler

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
}

// New returns an operator that remembers nothing. It makes no call and starts no goroutine.
func New(s Settings, a Dependencies) *Operator {
	a.APIReader = &disablingReader{a.APIReader}
	o := &Operator{Observer: newObserver(s, a), settings: s, deps: a}
	o.wireMembers(s, a)
	o.wireAccess(s, a)
	o.wireBackups(s, a)
	return o
}

func newObserver(s Settings, a Dependencies) *observe.Observer {
	observer := &observe.Observer{
		Cached: a.Client, APIReader: a.APIReader, Recent: utilcache.NewExpiringWithClock(a.Clock), Now: a.Clock.Now,
		Dialer: a.Dialer, Peers: a.Peers, Certificates: a.Certificates, Locator: a.Locator, ReadFetch: a.ReadFetch,
		Histories: observe.NewHistories(a.Clock), ClientURL: observe.ClientURL, AllowCustomization: s.AllowCustomization,
	}
	if s.CanWatchNodes() {
		observer.Global = a.Client
	}
	return observer
}

func (o *Operator) wireMembers(s Settings, a Dependencies) {
	o.Cluster = &cluster.Reconciler{
		Client: a.Client, Observer: o.Observer, Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		Replacements: o.newLine(s.Limits.Replacements, cluster.RunningReplacements),
		Rollouts:     o.newLine(s.Limits.Rollouts, cluster.RunningRollouts),
		Moves:        o.newLine(plan.MaxMoves, cluster.RunningMoves),
	}
	o.Member = &member.Reconciler{
		Client: a.Client, APIReader: a.APIReader, ObserveCluster: o.Observer.ObserveCluster, Recorder: a.Recorder, Now: a.Clock.Now,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		WatchNodes: s.CanWatchNodes(), AllowCustomization: s.AllowCustomization, FetchProgress: a.ReadProgress,
	}
	o.Consistency = &consistency.Reconciler{
		Client: a.Client, Observer: o.Observer, Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now, Period: s.ConsistencyInterval,
	}
	o.Defrag = &defrag.Reconciler{Client: a.Client, ObserveCluster: o.Observer.ObserveCluster, Recorder: a.Recorder, Now: a.Clock.Now}
	o.DefragPolicy = &defrag.PolicyReconciler{Client: a.Client, ObserveCluster: o.Observer.ObserveCluster, Now: a.Clock.Now}
	o.Definition = &crdprotection.Reconciler{Client: a.Client}
}

func (o *Operator) wireAccess(s Settings, a Dependencies) {
	o.Certificate = &certificate.Reconciler{
		Client: a.Client, APIReader: a.APIReader, Names: a.SecretNames, Certificates: a.Certificates,
		Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now, Random: a.Random,
		ClientURL: observe.ClientURL, ClusterDomain: strings.Trim(s.ClusterDomain, "."), Grace: certificate.DefaultGrace,
	}
	o.Authentication = &authentication.Reconciler{
		Client: a.Client, APIReader: a.APIReader, Names: a.SecretNames, Observer: o.Observer, Dialer: a.Dialer,
		Recorder: a.Recorder, Now: a.Clock.Now, Random: a.Random,
	}
	o.TokenKey = &tokenkey.Reconciler{Client: a.Client, APIReader: a.APIReader, Recorder: a.Recorder}
	o.Connection = &connection.Reconciler{Client: a.Client, APIReader: a.APIReader, Recorder: a.Recorder}
	o.Leftover = &leftover.Reconciler{Client: a.Client, APIReader: a.APIReader}
	o.Network = &network.Reconciler{Client: a.Client, APIReader: a.APIReader, Recorder: a.Recorder, Now: a.Clock.Now, Operator: s.OperatorPods}
}

func (o *Operator) wireBackups(s Settings, a Dependencies) {
	o.Snapshot = &snapshot.Reconciler{
		Client: a.Client, APIReader: a.APIReader, Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now, Progress: a.ReadProgress,
		OperatorImage: s.OperatorImage, EtcdRepository: s.EtcdImageRepository, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy,
		Agents: o.newLine(s.Limits.Snapshots, snapshot.RunningAgents),
	}
	o.LastSnapshot = &snapshot.LastSnapshotReconciler{Client: a.Client, APIReader: a.APIReader, Metrics: a.Metrics}
	o.Schedule = &schedule.Reconciler{
		Client: a.Client, APIReader: a.APIReader, Names: a.SecretNames, Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now,
	}
	o.Archive = &schedule.ArchiveReconciler{
		Reconciler: o.Schedule, Hear: a.HearArchivers,
		Agent: resource.AgentIntent{OperatorImage: s.OperatorImage, PlatformUserIDs: s.PlatformChoosesIDs, Proxy: s.Proxy},
	}
	o.SplitBrainDetector = &splitbrain.Reconciler{
		Client: a.Client, Recorder: a.Recorder, Metrics: a.Metrics, Now: a.Clock.Now, Ask: a.ReadFetch, Agent: o.Archive.Agent,
	}
}

func (o *Operator) newLine(places int, running func(context.Context, client.Reader, string) (slot.Work, error)) *slot.Limiter {
	return &slot.Limiter{
		MaxConcurrent: places, MaxSlot: o.settings.Limits.MaxTurn, Now: o.deps.Clock.Now,
		Running: func(ctx context.Context) (slot.Work, error) {
			return running(ctx, o.deps.Cache, o.settings.ShardName)
		},
	}
}
