package operator

import (
	"context"
	"crypto/rand"
	"io"
	"net"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/schedule"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	// idleConnectionTimeout is how long an unused connection to a member stays open. It is longer than the time between
	// two reconciles of an idle cluster.
	idleConnectionTimeout = 2 * time.Minute
	// dialTimeout limits one attempt to connect to a member.
	dialTimeout = 2 * time.Second
)

// Dependencies are all that the controllers use for I/O. Tests replace them with fakes.
type Dependencies struct {
	Client      client.Client // reads from the cache, and writes to the API server
	Cache       client.Reader // the bare cache, which also returns objects that cannot be decoded
	APIReader   client.Reader // reads from the API server
	SecretNames client.Reader // gets and lists all Secrets as PartialObjectMetadata

	Clock    clock.Clock
	Random   io.Reader
	Recorder events.EventRecorder
	Metrics  *metrics.Metrics

	Dialer       etcd.Dialer
	Peers        etcd.PeerReader
	Certificates etcd.CertificateReader
	// Locator applies the egress allowlist of a namespace to the external members of a join. Each observation gets a new one.
	Locator func(namespace string) egress.Locator

	// ReadProgress and ReadFetch query the agent in a Pod. If they are nil, agents are not queried.
	ReadProgress func(ctx context.Context, ip string) (*v1alpha2.SnapshotProgress, error)
	ReadFetch    func(ctx context.Context, ip string) (task.FetchState, error)
	// ObserveArchivers returns the latest responses of a schedule's archivers, by Pod name.
	ObserveArchivers func(types.NamespacedName, []schedule.Target) map[string]schedule.Observation

	process   Process       // empty in the simulation
	archivers source.Source // only for Register
}

// Process holds the parts of a running operator that the real Dependencies are built from.
type Process struct {
	Manager     ctrl.Manager
	Shard       *shard.Reconciler // nil only in tests, which then own all clusters
	SecretNames cache.Cache       // has the metadata of all Secrets
	Policies    cache.Informer    // reports changes of NetworkPolicies; may be nil
	Metrics     *metrics.Metrics
	JoinRules   []egress.Rule
}

// Dependencies returns the real dependencies. They reach Kubernetes through the manager, and members and agents over the network.
func (p Process) Dependencies() Dependencies {
	now := clock.RealClock{}
	pods := &podDialer{pods: p.Manager.GetClient(), tcp: net.Dialer{Timeout: dialTimeout}}
	members := etcd.Adapter{ConnectPod: pods.connectPod, Connect: pods.connectAddress, SmallWindow: true}
	allowlist := &egress.Allowlist{Rules: p.JoinRules, APIReader: p.Manager.GetAPIReader(), Resolver: net.DefaultResolver}
	archivers := &schedule.Monitor{Clock: now, Query: helperpod.QueryArchiver}
	return Dependencies{
		Client:           p.Manager.GetClient(),
		Cache:            p.Manager.GetCache(),
		APIReader:        p.Manager.GetAPIReader(),
		SecretNames:      p.SecretNames,
		Clock:            now,
		Random:           rand.Reader,
		Recorder:         NewRecorder(p.Manager),
		Metrics:          p.Metrics,
		Dialer:           etcd.NewPool(members, now, idleConnectionTimeout),
		Peers:            etcd.NewMetrics(members),
		Certificates:     members,
		Locator:          allowlist.For,
		ReadProgress:     helperpod.QueryProgress,
		ReadFetch:        helperpod.QueryState,
		ObserveArchivers: archivers.Observe,
		process:          p,
		archivers:        archivers,
	}
}
