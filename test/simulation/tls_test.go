package simulation

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// planes are the two kinds of connections that have their own certificates: from clients, and between members.
var planes = []identity.Plane{identity.ClientPlane, identity.PeerPlane}

// tlsState has the certificates of a world in which members may use TLS. As in etcd, a new certificate is used from the next handshake on,
// but trusted CAs are read only at the start. Members that do not accept each other are disconnected.
type tlsState struct {
	w                *world
	members          map[types.UID]*tlsMember // by Pod
	clientBundle     pki.Bundle               // CA bundle that clients have
	clientsUpdatedAt time.Time                // when clients read it

	rootPasswords []string // all passwords that the user ever gave to root

	cutPairs  map[[2]string]bool // peer URLs of members that do not accept each other
	checkedAt time.Time          // when cutPairs was updated
	changed   bool               // a certificate has changed, or a member has started or stopped
	broken    bool               // trust was broken by a jump of the clock, and is not repaired yet
	accepted  sync.Map           // handshakes, because signatures take long to check; the operator dials members at the same time
	deleted   map[string]bool    // Secrets that the user deleted; their new certificates may be rejected for a while
}

// tlsMember is a running member.
type tlsMember struct {
	name, peerURL, clientURL string
	selfSigned               bool // with a certificate for peers that etcd created

	trusted        map[identity.Plane]pki.Bundle // empty if clients need no certificate
	presented      map[identity.Plane]pki.Material
	secretVersions map[identity.Plane]string // of the Secrets with the presented certificates
}

func (h *tlsMember) hasClientTLS() bool {
	_, secured := h.presented[identity.ClientPlane]
	return secured
}

// mount returns the certificates and CAs that a Pod starts with. It returns nil if a Secret or ConfigMap is missing, because a kubelet
// would wait for it.
func (k *tlsState) mount(pod *corev1.Pod) *tlsMember {
	args := parseArgs(pod)
	h := &tlsMember{
		name: pod.Name, peerURL: args["initial-advertise-peer-urls"], clientURL: args["advertise-client-urls"],
		selfSigned: memberpod.IsSelfSigned(pod),
		trusted:    map[identity.Plane]pki.Bundle{}, presented: map[identity.Plane]pki.Material{}, secretVersions: map[identity.Plane]string{},
	}
	for _, plane := range planes {
		hash, secured := memberpod.PodTrust(pod, demo.Name, plane)
		if !secured {
			continue
		}
		if k.loadSecret(h, plane); h.secretVersions[plane] == "" {
			return nil
		}
		if hash != "" {
			trust := &corev1.ConfigMap{}
			key := types.NamespacedName{Namespace: namespace, Name: identity.TrustName(demo.Name, plane, hash)}
			if k.w.store.Get(context.Background(), key, trust) != nil {
				return nil
			}
			bundle, err := pki.ParseBundle([]byte(trust.Data[pki.BundleEntry]))
			k.w.must(err)
			h.trusted[plane] = bundle
		}
	}
	return h
}

// loadSecret copies a certificate Secret into the Pod of its member.
func (k *tlsState) loadSecret(h *tlsMember, plane identity.Plane) {
	secret := k.w.secret(identity.LeafName(h.name, plane))
	if secret == nil || h.secretVersions[plane] == string(secret.UID)+secret.ResourceVersion {
		return
	}
	m, err := pki.ParsePair(secret.Name, secret.Data)
	if err != nil {
		return
	}
	h.secretVersions[plane], h.presented[plane], k.changed = string(secret.UID)+secret.ResourceVersion, m, true
	at := h.clientURL
	if plane == identity.PeerPlane {
		at = h.peerURL
	}
	k.w.etcd.PresentCertificate(at, m.Leaf())
}

// sync updates mounted Secrets, as kubelets do, and then the connections between members.
func (k *tlsState) sync() {
	for pod, h := range k.members {
		if k.w.kubelet.find(pod) == nil {
			delete(k.members, pod)
			k.changed = true
			continue
		}
		for plane := range h.presented {
			k.loadSecret(h, plane)
		}
	}
	if running := k.runningMembers(); len(running) > 0 && !slices.ContainsFunc(running, (*tlsMember).hasClientTLS) {
		k.clientBundle = pki.Bundle{} // clients had to stop using TLS, too
	}
	if now := k.w.clock.Now(); now.Sub(k.clientsUpdatedAt).Abs() > grace/2 {
		k.clientsUpdatedAt, k.clientBundle = now, k.publishedBundle()
	}
	if k.changed || k.w.clock.Since(k.checkedAt).Abs() > time.Minute {
		k.cutConnections()
	}
}

// cutConnections disconnects members that do not accept each other.
func (k *tlsState) cutConnections() {
	k.changed, k.checkedAt = false, k.w.clock.Now()
	parted := map[[2]string]bool{}
	running := k.runningMembers()
	for _, a := range running {
		for _, b := range running {
			if a.peerURL < b.peerURL && !k.canConnect(a, b) && !k.canConnect(b, a) {
				parted[[2]string{a.peerURL, b.peerURL}] = true
			}
		}
	}
	if maps.Equal(parted, k.cutPairs) {
		return
	}
	k.cutPairs = parted
	k.w.etcd.Heal()
	for pair := range parted {
		k.w.etcd.Cut(pair[0], pair[1])
	}
}

// runningMembers returns the members that have a Pod. Here, processes can run for a moment longer than their Pods.
func (k *tlsState) runningMembers() (all []*tlsMember) {
	for _, pod := range stored[*corev1.Pod](k.w) {
		if h := k.members[pod.UID]; h != nil {
			all = append(all, h)
		}
	}
	return all
}

// canConnect reports whether a can connect to b. If b listens with TLS, a needs a certificate, and both have to accept each other.
func (k *tlsState) canConnect(a, b *tlsMember) bool {
	switch {
	case !identity.IsSecure(b.peerURL):
		return true
	case a.selfSigned || b.selfSigned:
		return a.selfSigned && b.selfSigned
	}
	certificate, found := a.presented[identity.PeerPlane]
	return found && k.accepts(a.trusted[identity.PeerPlane], b.presented[identity.PeerPlane], b.peerURL, x509.ExtKeyUsageServerAuth) &&
		k.accepts(b.trusted[identity.PeerPlane], certificate, "", x509.ExtKeyUsageClientAuth)
}

// accepts reports whether a certificate is valid for a CA bundle. Certificates of servers also have to match the URL.
func (k *tlsState) accepts(trust pki.Bundle, m pki.Material, at string, usage x509.ExtKeyUsage) bool {
	if len(m.Chain) == 0 {
		return false
	}
	if at != "" && m.Leaf().VerifyHostname(hostOf(at)) != nil {
		return false
	}
	key := handshake{trust.Hash(), string(m.Leaf().Signature), usage, k.w.clock.Now().Truncate(time.Minute)}
	if _, ok := k.accepted.Load(key); ok {
		return true
	}
	if len(pki.TrustedBy(m.Chain, trust, []x509.ExtKeyUsage{usage}, k.w.clock.Now())) == 0 {
		return false
	}
	k.accepted.Store(key, nil)
	return true
}

type handshake struct {
	bundle, signature string
	usage             x509.ExtKeyUsage
	minute            time.Time
}

// publishedBundle returns the CA bundle that clients have to trust.
func (k *tlsState) publishedBundle() pki.Bundle {
	trust := &corev1.ConfigMap{}
	hash := intent.BundleOf(k.w.cluster(), identity.ClientPlane)
	key := types.NamespacedName{Namespace: namespace, Name: identity.TrustName(demo.Name, identity.ClientPlane, hash)}
	if hash == "" {
		return pki.Bundle{} // clients use no TLS
	}
	if k.w.store.Get(context.Background(), key, trust) != nil {
		return k.clientBundle
	}
	bundle, err := pki.ParseBundle([]byte(trust.Data[pki.BundleEntry]))
	k.w.must(err)
	return bundle
}

// findRejections returns which members, clients and operators should accept each other, but do not.
func (k *tlsState) findRejections() (rejections []string) {
	if k.changed || k.w.clock.Since(k.checkedAt).Abs() > time.Minute {
		k.cutConnections()
	}
	rejected := map[string]bool{} // Secrets with rejected certificates
	add := func(text string, secrets ...string) {
		if !slices.ContainsFunc(secrets, func(name string) bool { return k.deleted[name] }) {
			rejections = append(rejections, text)
		}
		for _, name := range secrets {
			rejected[name] = true
		}
	}
	for pair := range k.cutPairs {
		for _, url := range pair {
			if k.deleted[identity.CASecretName(demo.Name, identity.PeerPlane)] && k.isLearner(url) {
				k.deleted[peerSecret(url)] = true // its certificate is from the new CA, which the others trust only after a restart
			}
		}
		add(fmt.Sprintf("%s and %s do not accept each other", pair[0], pair[1]), peerSecret(pair[0]), peerSecret(pair[1]))
	}
	operator, found := k.operatorCertificate()
	for _, h := range k.runningMembers() {
		trust := h.trusted[identity.ClientPlane]
		if found && trust.Len() > 0 && !k.accepts(trust, operator, "", x509.ExtKeyUsageClientAuth) {
			add(h.name+" does not accept the certificate of the operator", identity.OperatorClientName(demo.Name))
		}
		m, secured := h.presented[identity.ClientPlane]
		if secured && k.clientBundle.Len() > 0 && !k.accepts(k.clientBundle, m, h.clientURL, x509.ExtKeyUsageServerAuth) {
			add("clients do not accept "+h.name, identity.LeafName(h.name, identity.ClientPlane))
		}
	}
	maps.DeleteFunc(k.deleted, func(name string, _ bool) bool { return !rejected[name] && k.isPresented(name) })
	slices.Sort(rejections)
	return rejections
}

// isPresented reports whether a deleted Secret is back in use: a running member presents its certificate, or, if the Secret belongs to no
// member, it exists. For the CA of the peers it is always false, so that findRejections remembers that deletion.
func (k *tlsState) isPresented(name string) bool {
	secret := k.w.secret(name)
	switch {
	case secret == nil:
		return false
	case name == identity.CASecretName(demo.Name, identity.PeerPlane):
		return false
	case secret.Labels[v1alpha2.LabelMember] == "":
		return true
	}
	return slices.ContainsFunc(k.runningMembers(), func(h *tlsMember) bool {
		return slices.Contains(slices.Collect(maps.Values(h.secretVersions)), string(secret.UID)+secret.ResourceVersion)
	})
}

func (k *tlsState) isLearner(peerURL string) bool {
	return slices.ContainsFunc(k.w.members(), func(m v1alpha2.EtcdMember) bool { return m.Spec.PeerURL == peerURL && !m.Status.IsVoter })
}

// peerSecret returns the name of the Secret with the certificate that a member presents at its peer URL.
func peerSecret(peerURL string) string {
	member, _, _ := strings.Cut(hostOf(peerURL), ".")
	return identity.LeafName(member, identity.PeerPlane)
}

// operatorCertificate returns the certificate that the operator presents to members.
func (k *tlsState) operatorCertificate() (pki.Material, bool) {
	secret := k.w.secret(identity.OperatorClientName(demo.Name))
	if secret == nil {
		return pki.Material{}, false
	}
	m, err := pki.ParsePair(secret.Name, secret.Data)
	return m, err == nil
}

// checkTrust requires that the operator never breaks trust: members, clients and the operator must keep accepting each other's
// certificates. Only an expiry or a Secret that the user deleted excuses a rejection.
func (k *tlsState) checkTrust() {
	k.w.t.Helper()
	rejections := k.findRejections()
	if len(rejections) > 0 && !k.broken {
		writes := k.w.faults.writeNames
		k.w.t.Fatalf("%s: %q after %q", k.w.clock.Now().Format(time.DateTime), rejections, writes[max(0, len(writes)-8):])
	}
	k.broken = len(rejections) > 0
}

// acceptExpiry runs after a jump of the clock. If certificates have expired in the jump, checkTrust does not blame the operator for that.
func (k *tlsState) acceptExpiry() {
	k.clientsUpdatedAt, k.clientBundle = k.w.clock.Now(), k.publishedBundle()
	k.broken = k.broken || len(k.findRejections()) > 0
}

// secret returns the Secret with this name, or nil if it does not exist.
func (w *world) secret(name string) *corev1.Secret {
	s := &corev1.Secret{}
	if w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: name}, s) != nil {
		return nil
	}
	return s
}

// possibleRootPasswords returns the passwords that root may have: those recorded by the operator, and those set by the user.
func (k *tlsState) possibleRootPasswords() []string {
	all := resource.ParseRoot(k.w.secret(identity.OperatorRootName(demo.Name))).Passwords()
	return append(all, k.rootPasswords...)
}
