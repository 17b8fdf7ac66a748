package observe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readTLS reads the trusted CAs and the operator's certificate for the members' client ports. Without them the operator cannot
// query members with TLS, but the rest of the observation continues.
func (o *Observer) readTLS(ctx context.Context, from client.Reader, s *State) {
	bundle := intent.BundleOf(s.Cluster, identity.ClientPlane)
	if bundle == "" {
		return
	}
	mutual := slices.ContainsFunc(s.Members, requiresClientCertificates) ||
		(intent.IsJoining(s.Cluster) && intent.StageOf(s.Cluster, identity.ClientPlane) == v1alpha2.TLSMutual)
	s.ClientTLS, s.tlsError = o.clientTLS(ctx, from, s, bundle, mutual)
}

// isTrustUnknown reports whether status.tls does not say yet how members have to start: before the first ones exist, and after a loss of
// the status. Members that have certificates would then restart without them.
func (s *State) isTrustUnknown() bool {
	c := s.Cluster
	if c.Status.ClusterID == "" {
		return len(s.Members) == 0 && !intent.HasReachedTLSStage(c)
	}
	isUnrecorded := func(p identity.Plane) bool {
		wanted, _ := intent.WantsTLS(c, p)
		return wanted && intent.StageOf(c, p) == v1alpha2.TLSPlain && s.HasCertificates(p)
	}
	mayBeLost := c.Status.Template == nil && !intent.IsJoining(c) // the stage cannot change during a join
	return mayBeLost && (isUnrecorded(identity.ClientPlane) || isUnrecorded(identity.PeerPlane))
}

// HasCertificates reports whether a member starts with a certificate on a plane.
func (s *State) HasCertificates(p identity.Plane) bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool {
		_, secured := intent.MemberTrust(m.Object, p)
		return secured
	})
}

// findMissingCertificates finds members whose next Pod needs a certificate that was deleted. It checks only during a change of
// certificates, because all of them exist while their phase is Settled.
func (o *Observer) findMissingCertificates(ctx context.Context, s *State) {
	settled := func(p *v1alpha2.PlaneTLSStatus) bool {
		return p == nil || p.Phase == v1alpha2.TLSPhase(trust.PhaseSettled)
	}
	if recorded := s.Cluster.Status.TLS; recorded == nil || (settled(recorded.Client) && settled(recorded.Peer)) {
		return
	}
	for _, m := range s.Members {
		next := m.Object.DeepCopy()
		intent.UpdateForRestart(s.Cluster, next, next.Spec.PeerURL, false) // it may no longer need the certificates that it has
		for _, mount := range resource.Mounts(next) {
			m.lacksCertificate = m.lacksCertificate || apierrors.IsNotFound(o.Cached.Get(ctx, client.ObjectKeyFromObject(mount), mount))
		}
	}
}

// errOperatorDistrusted means that none of the CAs that the member was started with issued the operator's certificate.
var errOperatorDistrusted = errors.New("it rejects the operator's client certificate")

// errNoOperatorCertificate means that the operator has no certificate, and members would reject a connection without one.
var errNoOperatorCertificate = errors.New("the operator's client certificate is missing")

// rejectsOperatorCertificate reports whether none of the CAs in the Pod of m has issued the operator's certificate.
func (o *Observer) rejectsOperatorCertificate(ctx context.Context, s *State, m *Member) bool {
	hash, _ := memberpod.PodTrust(m.Pod, s.Cluster.Name, identity.ClientPlane)
	if hash == "" || s.ClientTLS == nil || len(s.ClientTLS.Certificates) == 0 {
		return false
	}
	trusted, err := readTrust(ctx, o.Cached, s.Cluster, hash)
	return err == nil && len(pki.TrustedBy(s.operatorCertificate.Chain, trusted, pki.ClientUsages(), o.Now())) == 0
}

// rejectsAllPeers reports whether all CAs for peers in the Pod of m have expired.
func (o *Observer) rejectsAllPeers(ctx context.Context, s *State, m *Member) bool {
	hash, _ := memberpod.PodTrust(m.Pod, s.Cluster.Name, identity.PeerPlane)
	if hash == "" {
		return false
	}
	trusted, err := readPlaneTrust(ctx, o.Cached, s.Cluster, identity.PeerPlane, hash)
	isValid := func(ca *x509.Certificate) bool { return o.Now().Before(ca.NotAfter) }
	return err == nil && !slices.ContainsFunc(trusted.Certificates(), isValid)
}

// readTrust reads the CA bundle with this hash, which members trust on their client ports.
func readTrust(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, hash string) (pki.Bundle, error) {
	return readPlaneTrust(ctx, from, c, identity.ClientPlane, hash)
}

func readPlaneTrust(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, p identity.Plane, hash string) (pki.Bundle, error) {
	var config corev1.ConfigMap
	name := identity.TrustName(c.Name, p, hash)
	if err := from.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: name}, &config); err != nil {
		return pki.Bundle{}, fmt.Errorf("get the members' CA bundle: %w", err)
	}
	bundle, err := pki.ParseBundle([]byte(config.Data[pki.BundleEntry]))
	if err != nil {
		return pki.Bundle{}, fmt.Errorf("read the members' CA bundle in ConfigMap %s: %w", name, err)
	}
	return bundle, nil
}

// requiresClientCertificates reports whether a member requires client certificates, now or after its next start.
func requiresClientCertificates(m *Member) bool {
	hash, _ := memberpod.PodTrust(m.Pod, m.Object.Spec.ClusterName, identity.ClientPlane)
	return hash != "" || (m.Object.Spec.TLS != nil && m.Object.Spec.TLS.ClientMTLS)
}

// memberTarget returns how to connect to a member.
func (o *Observer) memberTarget(s *State, m *Member) (etcd.Target, error) {
	object := asRunning(m)
	t := etcd.Target{Endpoint: o.ClientURL(object), Pod: PodOf(object), MinPingInterval: intent.MinPingInterval(object.Spec.Options)}
	t.Limits = limitsOf(object.Spec.Options, m)
	if !servesTLS(object) {
		return t, nil
	}
	t.TLS = s.ClientTLS
	if t.TLS == nil {
		return t, cmp.Or(s.tlsError, errNoCertificates)
	}
	return t, nil
}

// asRunning returns the EtcdMember of m with the TLS settings for clients that its Pod was created with. The EtcdMember
// itself may already describe the next start.
func asRunning(m *Member) *v1alpha2.EtcdMember {
	_, runs := memberpod.PodTrust(m.Pod, m.Object.Spec.ClusterName, identity.ClientPlane)
	if m.Pod == nil || runs == servesTLS(m.Object) {
		return m.Object
	}
	object := m.Object.DeepCopy()
	object.Spec.TLS = nil
	if runs {
		object.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{}}
	}
	return object
}

func servesTLS(m *v1alpha2.EtcdMember) bool {
	return m.Spec.TLS != nil && m.Spec.TLS.ClientServerSecretRef != nil
}

// HasPlainClients reports whether a member serves clients without TLS, now or after its next start.
func (s *State) HasPlainClients() bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool { return !servesTLS(m.Object) || !servesTLS(asRunning(m)) })
}

// AllRequireCertificates reports whether every member rejects clients without a certificate, now and after its next start.
func (s *State) AllRequireCertificates() bool {
	return !slices.ContainsFunc(s.Members, func(m *Member) bool {
		return !intent.RequiresCertificates(m.Object) || memberpod.AdmitsWithoutCertificate(m.Pod)
	})
}

// tlsProblem returns the message of the condition TLSReady if it reports a problem that a user has to fix, or an empty string.
func (s *State) tlsProblem() string {
	c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionTLSReady)
	if c == nil {
		return ""
	}
	switch c.Reason {
	case v1alpha2.ReasonSecretMissing, v1alpha2.ReasonCertificateInvalid, v1alpha2.ReasonNameTaken, v1alpha2.ReasonCertManagerMissing:
		return c.Message
	}
	return ""
}

// TLSError returns why members with TLS could not be queried. It returns nil if they could, or if there are none.
func (s *State) TLSError() error {
	if s.ClientTLS != nil || !slices.ContainsFunc(s.Members, func(m *Member) bool { return servesTLS(asRunning(m)) }) {
		return nil
	}
	return cmp.Or(s.tlsError, errNoCertificates)
}

var errNoCertificates = errors.New("the CAs that verify the members' server certificates are not known yet")

func (o *Observer) clientTLS(ctx context.Context, from client.Reader, s *State, bundle string, mutual bool) (*tls.Config, error) {
	trusted, err := readTrust(ctx, from, s.Cluster, bundle)
	if err != nil {
		return nil, err
	}
	trusted = trusted.Without(intent.ClientsOnlyCAs(s.Cluster, identity.ClientPlane))
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted.Pool()}
	if !mutual {
		return config, nil
	}
	name := identity.OperatorClientName(s.Cluster.Name) // if the user provides the certificate, this Secret holds a checked copy
	var secret corev1.Secret
	err = from.Get(ctx, types.NamespacedName{Namespace: s.Cluster.Namespace, Name: name}, &secret)
	if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("%w: Secret %s", errNoOperatorCertificate, name)
	}
	if err != nil {
		return nil, fmt.Errorf("get the operator's client certificate: %w", err)
	}
	material, err := pki.Parse(secret.Data)
	if err != nil {
		return nil, fmt.Errorf("read the operator's client certificate in Secret %s: %w", name, err)
	}
	config.Certificates = []tls.Certificate{material.TLS()}
	s.operatorCertificate = material
	return config, nil
}
