package certificate

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// bothPlanes are the two kinds of connections, each with its own certificates and CAs, in the order in which messages mention them.
var bothPlanes = []identity.Plane{identity.ClientPlane, identity.PeerPlane}

// clusterState is what one reconcile has read about a cluster.
type clusterState struct {
	now     time.Time
	cluster *v1alpha2.EtcdCluster
	members []*member // ordered by name
	pods    []corev1.Pod

	secrets      map[string]*corev1.Secret                       // Secrets with the cluster's labels, by name
	bundles      map[identity.Plane]map[string]*corev1.ConfigMap // ConfigMaps with CA bundles, by the hash in their name
	specSecrets  map[string]*corev1.Secret                       // Secrets that the spec names or cert-manager writes; without missing ones
	certManager  certManagerState                                // the cluster's Certificates
	applications []*application                                  // ordered by the names of their Secrets
	connection   *corev1.ConfigMap                               // <cluster>-connection, where clients read the CAs; nil if it is missing

	balancerAddresses  []string // names and IP addresses that a load balancer has given the client Service
	hasOrphans         bool     // members of a previous cluster with this name still serve
	hasRetainedVolumes bool     // a PVC of this cluster, or of a previous one with its name, outlives its cluster
}

// member is one etcd member. Its EtcdMember may not exist yet.
type member struct {
	name                  string
	object                *v1alpha2.EtcdMember                 // nil if it is not created yet
	pod                   *corev1.Pod                          // nil if there is none
	returnsWithTLS        bool                                 // it has lost its EtcdMember, and will listen for peers with TLS again
	presentedCertificates map[identity.Plane]*x509.Certificate // from handshakes in this reconcile; absent if the member did not respond
}

// readState reads the objects of a cluster through from, which is the cache or the API server. names lists the metadata of all Secrets.
// The content of Secrets without the cluster's labels always comes from the API server, because no cache has it.
func (r *Reconciler) readState(ctx context.Context, from, names client.Reader, key types.NamespacedName) (*clusterState, error) {
	s := &clusterState{now: r.Now(), cluster: &v1alpha2.EtcdCluster{}}
	if err := from.Get(ctx, key, s.cluster); err != nil {
		return nil, fmt.Errorf("get EtcdCluster: %w", err)
	}
	if s.isIdle() {
		return s, nil
	}
	return s, errors.Join(s.readOwnObjects(ctx, from), s.readMembers(ctx, from), s.readSpecSecrets(ctx, r.APIReader),
		s.readCertificates(ctx, r.APIReader), s.readApplications(ctx, names, r.SecretNames, r.APIReader), s.readBalancer(ctx, from),
		s.readOrphans(ctx, from), s.readRetainedVolumes(ctx, from))
}

// isIdle reports whether there is nothing to do: the cluster is being deleted, or neither has nor should have TLS.
func (s *clusterState) isIdle() bool {
	hasNoTLS := s.cluster.Spec.TLS == nil && s.cluster.Status.TLS == nil && intent.PeerTLSOf(s.cluster) == nil
	return hasNoTLS || !s.cluster.DeletionTimestamp.IsZero()
}

func (s *clusterState) list(ctx context.Context, from client.Reader, into client.ObjectList) error {
	ours := client.MatchingLabels{v1alpha2.LabelCluster: s.cluster.Name, v1alpha2.LabelClusterUID: string(s.cluster.UID)}
	if err := from.List(ctx, into, client.InNamespace(s.cluster.Namespace), ours); err != nil {
		return fmt.Errorf("list %T: %w", into, err)
	}
	return nil
}

func (s *clusterState) readMembers(ctx context.Context, from client.Reader) error {
	var members v1alpha2.EtcdMemberList
	var pods corev1.PodList
	if err := errors.Join(s.list(ctx, from, &members), s.list(ctx, from, &pods)); err != nil {
		return err
	}
	s.pods = pods.Items
	for i := range members.Items {
		s.members = append(s.members, &member{name: members.Items[i].Name, object: &members.Items[i]})
	}
	// Initial members get certificates before their EtcdMembers exist. Once the cluster has formed, an initial member without an EtcdMember
	// has left the cluster.
	if s.cluster.Status.ClusterID == "" || s.isPreparingAdoption() {
		for _, name := range s.cluster.Status.InitialMembers {
			if s.findMember(name) == nil {
				s.members = append(s.members, &member{name: name})
			}
		}
	}
	if name := intent.SuccessorName(s.cluster); name != "" && s.findMember(name) == nil { // likewise the first new member of a recovery
		s.members = append(s.members, &member{name: name})
	}
	if err := s.addAdoptable(ctx, from); err != nil {
		return err
	}
	for i := range s.pods {
		if m := s.findMember(s.pods[i].Name); m != nil {
			m.pod = &s.pods[i]
		}
	}
	slices.SortFunc(s.members, func(a, b *member) int { return strings.Compare(a.name, b.name) })
	return s.readSuccessor(ctx, from)
}

// addAdoptable adds the members that have lost their EtcdMember, but may return with their volume. They need their certificates then:
// during a CA rotation, the others would reject new ones.
func (s *clusterState) addAdoptable(ctx context.Context, from client.Reader) error {
	if s.cluster.Status.ClusterID == "" {
		return nil
	}
	var pvcs corev1.PersistentVolumeClaimList
	if err := s.list(ctx, from, &pvcs); err != nil {
		return err
	}
	for i := range pvcs.Items {
		pvc := &pvcs.Items[i]
		name := pvc.Labels[v1alpha2.LabelMember]
		isKept := !storage.IsSetAside(pvc) && pvc.DeletionTimestamp == nil
		if storage.IsPVCOf(name, pvc) && isKept && s.findMember(name) == nil {
			s.members = append(s.members, &member{name: name, returnsWithTLS: storage.HadPeerTLS(pvc)})
		}
	}
	return nil
}

// readSuccessor adds the Pod of the first new member of a recovery. It lacks the labels of a member, but its Secrets must stay.
func (s *clusterState) readSuccessor(ctx context.Context, from client.Reader) error {
	m := s.findMember(intent.SuccessorName(s.cluster))
	if m == nil || m.pod != nil {
		return nil
	}
	var pod corev1.Pod
	switch err := from.Get(ctx, types.NamespacedName{Namespace: s.cluster.Namespace, Name: m.name}, &pod); {
	case err == nil:
		s.pods = append(s.pods, pod)
		if isSuccessorIrreplaceable(s.cluster) { // otherwise, a successor with outdated CAs is simply replaced
			m.pod = &pod
		}
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("get Pod %s: %w", m.name, err)
	}
	return nil
}

// isSuccessorIrreplaceable reports whether the successor may have the last copy of the data.
func isSuccessorIrreplaceable(c *v1alpha2.EtcdCluster) bool {
	isOwnVolume := func(source *v1alpha2.RecoveryData) bool {
		return source != nil && source.Name == identity.PVCName(intent.SuccessorName(c))
	}
	if r := intent.ActiveRecovery(c); r != nil {
		return intent.IsIrreversible(r) || isOwnVolume(r.Data)
	}
	return c.Status.QuorumLoss != nil && isOwnVolume(c.Status.QuorumLoss.Data)
}

func (s *clusterState) findMember(name string) *member {
	i := slices.IndexFunc(s.members, func(m *member) bool { return m.name == name })
	if i < 0 {
		return nil
	}
	return s.members[i]
}

// readOwnObjects reads the Secrets and ConfigMaps that carry the cluster's labels.
func (s *clusterState) readOwnObjects(ctx context.Context, from client.Reader) error {
	var secrets corev1.SecretList
	var maps corev1.ConfigMapList
	if err := errors.Join(s.list(ctx, from, &secrets), s.list(ctx, from, &maps)); err != nil {
		return err
	}
	s.secrets = map[string]*corev1.Secret{}
	for i := range secrets.Items {
		s.secrets[secrets.Items[i].Name] = &secrets.Items[i]
	}
	s.bundles = map[identity.Plane]map[string]*corev1.ConfigMap{identity.ClientPlane: {}, identity.PeerPlane: {}}
	for i := range maps.Items {
		if kind, hash, _, ok := resource.TrustOf(s.cluster.Name, &maps.Items[i]); ok {
			s.bundles[kind][hash] = &maps.Items[i]
		}
		if maps.Items[i].Name == identity.ConnectionName(s.cluster.Name) {
			s.connection = &maps.Items[i]
		}
	}
	return nil
}

// readBalancer reads the Service, because the cluster's status lists the load balancer's addresses only if the spec has no hosts.
func (s *clusterState) readBalancer(ctx context.Context, from client.Reader) error {
	if want := s.cluster.Spec.ClientService; want == nil || want.Type != corev1.ServiceTypeLoadBalancer {
		return nil
	}
	var services corev1.ServiceList
	err := s.list(ctx, from, &services)
	for i := range services.Items {
		if services.Items[i].Name == identity.ClientServiceName(s.cluster.Name) {
			s.balancerAddresses = resource.BalancerAddresses(&services.Items[i])
		}
	}
	return err
}

func (s *clusterState) readSpecSecrets(ctx context.Context, apiReader client.Reader) error {
	s.specSecrets = map[string]*corev1.Secret{}
	for _, name := range referencedSecrets(s.cluster) {
		secret := &corev1.Secret{}
		err := apiReader.Get(ctx, types.NamespacedName{Namespace: s.cluster.Namespace, Name: name}, secret)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return fmt.Errorf("get Secret %s: %w", name, err)
		}
		s.specSecrets[name] = secret
	}
	return nil
}

// readBundle returns the CA bundle with this hash. It returns false if there is none, or if its content does not match the hash.
func (s *clusterState) readBundle(kind identity.Plane, hash string) (pki.Bundle, bool) {
	m := s.bundles[kind][hash]
	if m == nil {
		return pki.Bundle{}, false
	}
	_, _, text, _ := resource.TrustOf(s.cluster.Name, m)
	bundle, err := pki.ParseBundle([]byte(text))
	return bundle, err == nil && bundle.Hash() == hash
}

// recordedStatus returns the published status of a plane. It is empty, but never nil, if there is none.
func (s *clusterState) recordedStatus(kind identity.Plane) *v1alpha2.PlaneTLSStatus {
	var status *v1alpha2.PlaneTLSStatus
	switch tls := s.cluster.Status.TLS; {
	case tls == nil:
	case kind == identity.ClientPlane:
		status = tls.Client
	default:
		status = tls.Peer
	}
	if status == nil {
		return &v1alpha2.PlaneTLSStatus{}
	}
	return status
}

// isPlaneInUse reports whether a member uses TLS on the plane, or will with its next start. The spec may already say otherwise.
func (s *clusterState) isPlaneInUse(kind identity.Plane) bool {
	certifiesPeers := kind == identity.PeerPlane && intent.StageOf(s.cluster, kind) != v1alpha2.TLSSelfSigned
	for _, m := range s.members {
		_, secured := intent.MemberTrust(m.object, kind)
		if secured || (m.returnsWithTLS && certifiesPeers) {
			return true
		}
	}
	return slices.ContainsFunc(s.pods, func(p corev1.Pod) bool {
		_, secured := memberpod.PodTrust(&p, s.cluster.Name, kind)
		return secured
	})
}
