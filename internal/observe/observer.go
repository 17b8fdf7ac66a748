package observe

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Observer reads the state of clusters.
type Observer struct {
	// Cached may be stale; APIReader must not be. Without a cache both are the same.
	Cached, APIReader client.Reader
	Dialer            etcd.Dialer
	// Global reads Nodes, and the clusters of all namespaces. It is nil if the operator may not do that.
	Global client.Reader
	// Recent caches reads of kinds that the operator does not watch. If it is nil, each observation reads them again.
	Recent *cache.Expiring
	// Peers reads from which peers a member receives Raft messages. It is nil if the members' metrics cannot be read.
	Peers etcd.PeerReader
	// Histories keeps what was measured through Peers. If it is nil, the verdicts on slow and stuck members come from the status.
	Histories *Histories
	// ReadFetch queries the container that fetches data, at the address of its Pod. It is nil if Pods cannot be reached.
	ReadFetch func(ctx context.Context, ip string) (task.FetchState, error)
	// NewerThanStandby finds the timelines that a standby lacks. If it is nil, they come from the status. It is injected, because the
	// package that knows timelines needs the clients of all object stores.
	NewerThanStandby func(cluster string, st *v1alpha2.StandbyStatus, snapshots []v1alpha2.EtcdSnapshot) []v1alpha2.ArchivePoint
	// ClientURL returns the URL where a member is reached.
	ClientURL func(*v1alpha2.EtcdMember) string
	Now       func() time.Time
	// Timeout limits how long a member may take to respond. Zero selects the operator's own limits, which are short because
	// it runs close to the members.
	Timeout time.Duration
	// Locator applies the egress rules of a namespace to the URLs of an external etcd. Certificates reads the certificates of its peers.
	// Without Locator, the health of external members comes from the status.
	Locator      func(namespace string) egress.Locator
	Certificates etcd.CertificateReader
	// AllowCustomization lets clusters have custom images, flags and variables.
	AllowCustomization bool
	// Images is the administrator's list of etcd images. It may be empty.
	Images etcdversion.Images
}

// Observe reads the cluster through the cache. If the cluster does not exist, apierrors.IsNotFound recognizes the
// error.
func (o *Observer) Observe(ctx context.Context, key types.NamespacedName) (*State, model.Cluster, error) {
	return o.observe(ctx, o.Cached, o.unwatchedReader(false), key)
}

// ObserveLive reads the cluster without the cache, which is necessary before a write.
func (o *Observer) ObserveLive(ctx context.Context, key types.NamespacedName) (*State, model.Cluster, error) {
	return o.ObserveFrom(ctx, o.APIReader, key)
}

// ObserveFrom is ObserveLive for a caller that chooses which kinds may come from the cache.
func (o *Observer) ObserveFrom(ctx context.Context, from client.Reader, key types.NamespacedName) (*State, model.Cluster, error) {
	return o.observe(ctx, from, o.unwatchedReader(true), key)
}

// ObserveCluster reads the cluster without the cache, for callers that need no connections to its members.
func (o *Observer) ObserveCluster(ctx context.Context, key types.NamespacedName) (model.Cluster, error) {
	s, seen, err := o.ObserveLive(ctx, key)
	if err != nil {
		return model.Cluster{}, err
	}
	s.Close()
	return seen, nil
}

func (o *Observer) observe(ctx context.Context, from, unwatched client.Reader, key types.NamespacedName) (*State, model.Cluster, error) {
	s, err := readCluster(ctx, from, o.APIReader, key)
	if err != nil {
		return nil, model.Cluster{}, err
	}
	s.limitCustomization(o.AllowCustomization)
	s.useImages(o.Images)
	s.restoreLastOrdinal(o.Now())
	if err := o.findRestoreSource(ctx, from, s); err != nil {
		return nil, model.Cluster{}, err
	}
	s.readClasses(ctx, unwatched)
	o.readTopology(ctx, s)
	o.readAutoscaler(ctx, unwatched, s)
	o.readTLS(ctx, from, s)
	o.findMissingCertificates(ctx, s)
	o.readCredentials(ctx, from, s)
	s.fitness = o.earlierHistory(s.Cluster)
	s.lacksMeasurements = !o.canMeasure()
	o.queryMembers(ctx, s)
	o.measure(ctx, s)
	o.trackCompactions(ctx, from, s)
	o.readSpareTopology(ctx, unwatched, s)
	o.matchExternal(ctx, s)
	o.readStandby(ctx, s)
	if err := errors.Join(o.readNewerTimelines(ctx, from, s), o.readRecovery(ctx, from, s)); err != nil {
		s.Close()
		return nil, model.Cluster{}, err
	}
	return s, BuildCluster(s, o.Now()), nil
}

func clientURL(m *v1alpha2.EtcdMember) string {
	return identity.ClientURLOf(m, servesTLS(m))
}
