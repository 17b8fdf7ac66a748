package remote

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// firstConnectTimeout is the timeout of the first connection to a member. It has to cover a distant API server and the
// port forwarding. Later requests use the operator's own timeout.
const firstConnectTimeout = 5 * time.Second

// Observer observes clusters in the same way as the operator.
type Observer struct {
	Reader client.Reader
	Dialer etcd.Dialer
	// Credentials is the name of a Secret with an etcd user; empty means the operator's own credentials.
	Credentials string
	// AnyUser accepts a user who may log in, but not read the status of members.
	AnyUser bool
	Failure func(pod string) error // why a Pod could not be reached through the API server; nil if it was reached
	Now     func() time.Time

	last *observe.State // its connections are closed after the next observation

	mu        sync.Mutex
	connected map[string]bool // members with an earlier attempt to connect
}

// Observe observes a cluster, and closes the connections of the previous observation. Missing RBAC permissions yield a partial
// observation, not an error.
func (obs *Observer) Observe(ctx context.Context, key types.NamespacedName) (*Observation, error) {
	c, err := GetCluster(ctx, obs.Reader, key)
	if err != nil {
		return nil, err
	}
	o := &Observation{At: obs.Now(), Cluster: c, Failures: map[string]error{}}
	dialer, err := obs.memberDialer(ctx, o.Cluster)
	if err != nil {
		return nil, err
	}
	if intent.MissingConsent(c, c.Spec.Version) != "" {
		o.WithheldVersion = c.Spec.Version
	}
	o.Cluster.Spec.Version = intent.WantedVersion(o.Cluster)
	o.OperatorAbsentFor = OperatorAbsence(ctx, obs.Reader, c, o.At)
	lenient := &lenientReader{Reader: obs.Reader}
	observer := &observe.Observer{
		Cached: lenient, APIReader: lenient, Dialer: dialer, ClientURL: observe.ClientURL, Now: obs.Now, Timeout: obs.extraTimeout(ctx, key),
		AllowCustomization: allowsCustomization(c), Images: intent.RecordedImages(c),
	}
	state, observed, err := observer.Observe(ctx, key)
	switch {
	case apierrors.IsForbidden(err):
		o.Unreachable = err
		return o, nil
	case apierrors.IsNotFound(err):
		return nil, ClusterNotFound(ctx, obs.Reader, key)
	case err != nil:
		return nil, fmt.Errorf("observe %s: %w", key.Name, err)
	}
	obs.Close()
	obs.last = state
	o.Unreadable = lenient.unreadable
	o.AssumeUnreadableValid(&observed)
	observed.NoSlot = queuedSlots(c)
	o.State = state
	if err := obs.checkUser(dialer, o); err != nil {
		return nil, err
	}
	o.Cluster = state.Cluster
	o.PlannerInput = observed
	o.Decision = plan.Next(observed)
	o.Unreachable = obs.unreachableReason(o)
	return o, nil
}

// Fork returns an Observer with the same settings, for another goroutine.
func (obs *Observer) Fork() *Observer {
	return &Observer{
		Reader: obs.Reader, Dialer: obs.Dialer, Credentials: obs.Credentials, AnyUser: obs.AnyUser, Failure: obs.Failure, Now: obs.Now,
	}
}

// Close closes the connections of the last observation.
func (obs *Observer) Close() {
	if obs.last != nil {
		obs.last.Close()
	}
	obs.last = nil
}

// unreachableReason returns why no member could be reached, although some are running. It returns nil if at least one
// was reached, regardless of etcd's response.
func (obs *Observer) unreachableReason(o *Observation) error {
	if o.PlannerInput.Join != nil && !o.PlannerInput.HasMemberList {
		return errors.New("the cluster is joining an external etcd, and none of its own members is serving yet")
	}
	blocked := o.State.TLSError()
	if apierrors.IsForbidden(blocked) {
		blocked = fmt.Errorf("the members use TLS, and you lack permission to read the certificates: %w", blocked)
	}
	reached := false
	for i, m := range o.State.Members {
		if m.Probe.Client == nil { // not running
			continue
		}
		err := obs.Failure(m.Object.Name)
		if loginErr := o.State.LoginError(); loginErr != nil && o.PlannerInput.Members[i].AccessDenied() {
			blocked = fmt.Errorf("authentication is enabled, and the root password cannot be read: %w", loginErr)
			continue
		}
		if o.PlannerInput.Members[i].Responded() || err == nil {
			reached = true
			continue
		}
		o.Failures[m.Object.Name] = err
		blocked = err
	}
	if reached {
		return nil
	}
	return blocked
}

// extraTimeout returns firstConnectTimeout if the plugin is about to connect to a member for the first time. Otherwise it returns 0, which
// means the operator's own timeout.
func (obs *Observer) extraTimeout(ctx context.Context, key types.NamespacedName) (extra time.Duration) {
	var members v1alpha2.EtcdMemberList
	err := obs.Reader.List(ctx, &members, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: key.Name})
	if err != nil {
		return 0 // the observation that follows reports the same error
	}
	for i := range members.Items {
		if m := &members.Items[i]; !m.Spec.Dormant && obs.isFirstConnect(m.Name) {
			extra = firstConnectTimeout
		}
	}
	return extra
}

func (obs *Observer) isFirstConnect(member string) bool {
	obs.mu.Lock()
	defer obs.mu.Unlock()
	if obs.connected == nil {
		obs.connected = map[string]bool{}
	}
	before := obs.connected[member]
	obs.connected[member] = true
	return !before
}

// DialVoter connects to a healthy voter of a cluster, with the operator's own credentials.
func DialVoter(
	ctx context.Context, reader client.Reader, forwarder *Forwarder, key types.NamespacedName, now func() time.Time,
) (etcd.Client, error) {
	obs := &Observer{Reader: reader, Dialer: forwarder.Adapter(), Failure: forwarder.Failure, Now: now}
	o, err := obs.Observe(ctx, key)
	if err != nil {
		return nil, err
	}
	if o.Unreachable != nil {
		return nil, fmt.Errorf("reach the members: %w", o.Unreachable)
	}
	member := o.State.VoterClient()
	if member == nil {
		return nil, fmt.Errorf("no member of %s is healthy", key.Name)
	}
	return member, nil
}

// allowsCustomization infers from the status whether the operator allows custom images and flags. Users cannot see the operator's flags.
func allowsCustomization(c *v1alpha2.EtcdCluster) bool {
	ignored := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionCustomizationIgnored)
	return ignored == nil || ignored.Reason != v1alpha2.ReasonCustomizationNotAllowed
}
