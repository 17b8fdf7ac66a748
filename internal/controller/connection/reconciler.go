package connection

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// conflictRequeue is the delay after a name conflict. The cache holds only the operator's ConfigMaps, so the deletion of a user's ConfigMap
// does not start a reconcile.
const conflictRequeue = 30 * time.Second

// Reconciler writes the ConfigMap of a cluster, at most once per reconcile.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server instead of the cache.
	APIReader client.Reader
	Recorder  events.EventRecorder
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=configmaps,verbs=get;list;watch;create;update
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile creates or corrects the ConfigMap. It writes only if a live read confirms the state in the cache.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := r.readState(ctx, r.Client, req.NamespacedName)
	if err != nil || s.isCurrent() {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if s, err = r.readState(ctx, r.APIReader, req.NamespacedName); err != nil || s.isCurrent() {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if s.have != nil && !s.isOurs() {
		if !s.isOfPreviousCluster() {
			r.Recorder.Eventf(s.cluster, nil, corev1.EventTypeWarning, v1alpha2.ReasonNameTaken, "Connect",
				"ConfigMap %s exists and does not belong to this cluster, so the operator cannot publish the client endpoints: "+
					"delete the ConfigMap",
				s.want.Name)
		}
		return reconcile.Result{RequeueAfter: conflictRequeue}, nil
	}
	err = r.write(ctx, s)
	if apierrors.IsAlreadyExists(err) {
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("write ConfigMap %s: %w", s.want.Name, err)
	}
	log.FromContext(ctx).Info("updated the connection ConfigMap", "endpoints", s.want.Data[resource.ConnectionEndpoints])
	return reconcile.Result{}, nil
}

func (r *Reconciler) write(ctx context.Context, s *connectionState) error {
	if s.have == nil {
		return r.Client.Create(ctx, s.want)
	}
	corrected, _ := resource.ApplyDesired(s.want, s.have).(*corev1.ConfigMap)
	return r.Client.Update(ctx, corrected)
}

// connectionState has the existing ConfigMap and the desired one.
type connectionState struct {
	cluster *v1alpha2.EtcdCluster
	have    *corev1.ConfigMap // nil if there is none
	want    *corev1.ConfigMap // nil if nothing has to be written
}

// isCurrent reports whether there is nothing to write.
func (s *connectionState) isCurrent() bool {
	if s.want == nil {
		return true
	}
	return s.have != nil && s.isOurs() && resource.IsCurrent(s.want, s.have)
}

// isOurs reports whether the ConfigMap belongs to this cluster, and not to a previous one of the same name or to something else. A
// ConfigMap that a previous cluster has left behind without an owner belongs to this cluster from now on.
func (s *connectionState) isOurs() bool {
	return identity.ControlledBy(s.have, s.cluster.UID) || identity.IsPreviousOrphan(s.have, s.cluster.Name, s.cluster.UID)
}

// isOfPreviousCluster reports whether the ConfigMap belongs to a previous cluster of the same name. It is deleted together with that one.
func (s *connectionState) isOfPreviousCluster() bool {
	uid := s.have.Labels[v1alpha2.LabelClusterUID]
	return uid != "" && uid != string(s.cluster.UID)
}

func (r *Reconciler) readState(ctx context.Context, from client.Reader, key types.NamespacedName) (*connectionState, error) {
	s := &connectionState{cluster: &v1alpha2.EtcdCluster{}}
	if err := from.Get(ctx, key, s.cluster); err != nil {
		return nil, err
	}
	c := s.cluster
	if !c.DeletionTimestamp.IsZero() || c.Status.ClusterID == "" {
		return s, nil
	}
	var members v1alpha2.EtcdMemberList
	ours := client.MatchingLabels{v1alpha2.LabelCluster: c.Name, v1alpha2.LabelClusterUID: string(c.UID)}
	if err := from.List(ctx, &members, client.InNamespace(c.Namespace), ours); err != nil {
		return nil, fmt.Errorf("list EtcdMembers: %w", err)
	}
	have, err := r.getConfigMap(ctx, from, c, identity.ConnectionName(c.Name))
	if err != nil {
		return nil, err
	}
	s.have = have
	trust, err := r.trustedCAs(ctx, from, s)
	if err != nil {
		return nil, err
	}
	s.want = resource.Connection(c, members.Items, trust)
	if s.want.Data[resource.ConnectionEndpoints] == "" {
		s.want = nil // no member is recorded as a voter yet
	}
	return s, nil
}

// trustedCAs returns the CAs for the ConfigMap, or "" if TLS is off. CAs that are already in the ConfigMap stay, because the certificate
// controller updates them. A ConfigMap without CAs gets those that members are started with.
func (r *Reconciler) trustedCAs(ctx context.Context, from client.Reader, s *connectionState) (string, error) {
	bundle := intent.BundleOf(s.cluster, identity.ClientPlane)
	wanted, _ := intent.WantsTLS(s.cluster, identity.ClientPlane)
	if bundle == "" && !wanted {
		return "", nil
	}
	if s.have != nil && identity.ControlledBy(s.have, s.cluster.UID) && s.have.Data[resource.ConnectionTrust] != "" {
		return s.have.Data[resource.ConnectionTrust], nil
	}
	if bundle == "" {
		return "", nil // the certificate controller has not published any yet
	}
	m, err := r.getConfigMap(ctx, from, s.cluster, identity.TrustName(s.cluster.Name, identity.ClientPlane, bundle))
	if err != nil || m == nil {
		return "", err
	}
	return withoutClientCAs(s.cluster, m.Data[resource.ConnectionTrust])
}

// withoutClientCAs removes the CAs that only sign client certificates from the members' bundle.
func withoutClientCAs(c *v1alpha2.EtcdCluster, text string) (string, error) {
	clientsOnly := intent.ClientsOnlyCAs(c, identity.ClientPlane)
	if len(clientsOnly) == 0 {
		return text, nil
	}
	bundle, err := pki.ParseBundle([]byte(text))
	if err != nil {
		return "", fmt.Errorf("read the members' CA bundle: %w", err)
	}
	return string(bundle.Without(clientsOnly).PEM()), nil
}

func (r *Reconciler) getConfigMap(
	ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, name string,
) (*corev1.ConfigMap, error) {
	m := &corev1.ConfigMap{}
	err := from.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: name}, m)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("get ConfigMap %s: %w", name, err)
	}
	return m, nil
}
