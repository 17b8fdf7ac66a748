package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/features"
)

var (
	ownCAs = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
	theirCAs = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs"), OperatorClientSecretRef: secretRef("theirs-operator")},
		Peer:   &v1alpha2.PeerTLS{SecretRef: secretRef("theirs-peer")},
	}
)

// A source in memory is gone by then. So its successor has the only copy, and can neither restart nor be replaced for the new settings.
func TestAccessChangesLateInARecovery(t *testing.T) {
	serverOnly := &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs")}}
	auth := &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef("root")}
	holds := map[string]func(*mixed) func(){"Replacing": (*mixed).holdReplacing, "Forming": (*mixed).holdForming}
	for name, c := range map[string]struct{ before, after clusterSpec }{
		"other CAs":               {clusterSpec{TLS: ownCAs}, clusterSpec{TLS: theirCAs}},
		"TLS on":                  {clusterSpec{}, clusterSpec{TLS: ownCAs}},
		"TLS off":                 {clusterSpec{TLS: ownCAs}, clusterSpec{}},
		"client certificates on":  {clusterSpec{TLS: serverOnly}, clusterSpec{TLS: ownCAs}},
		"client certificates off": {clusterSpec{TLS: ownCAs}, clusterSpec{TLS: serverOnly}},
		"TLS for clients off":     {clusterSpec{TLS: serverOnly}, clusterSpec{}},
		"authentication on":       {clusterSpec{TLS: ownCAs}, clusterSpec{TLS: ownCAs, Auth: auth}},
		"authentication off":      {clusterSpec{TLS: ownCAs, Auth: auth}, clusterSpec{TLS: ownCAs}},
	} {
		for _, set := range []features.Set{{features.TLS}, {features.TLS, features.InMemory}} {
			for phase, hold := range holds {
				t.Run(fmt.Sprint(name, " ", set, " ", phase), func(t *testing.T) {
					t.Parallel()
					r := newHistoryWith(t, set, c.before)
					acked := slices.Clone(r.writer.acked)
					r.loseQuorumBehind(r.follower())
					r.waitFor("a recovery is offered", r.acceptLoss)
					release := hold(r.mixed)
					r.changeSpec(accessOf(c.after))
					r.within(20*time.Second, never)
					release()
					r.requireRecovered(acked)
					r.requirePeerCertificates()
					r.awaitSpec()
				})
			}
		}
	}
}

// For a while, the successor is a Pod without an EtcdMember, and no other member is left whose CAs would count.
func TestOperatorKeepsACertificateThatTheSuccessorAccepts(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.TLS, features.Auth})
	r.begin(features.New, 2, nil)
	r.restorePresent(nil)
	release := r.holdForming()
	r.user.deleteSecret(identity.CASecretName(demo.Name, identity.ClientPlane))
	r.within(time.Minute, never)
	release()
	r.awaitSpec()
}

// requirePeerCertificates requires that new members listen with TLS only if the present ones can connect to them, to send them the data.
func (x *mixed) requirePeerCertificates() {
	x.t.Helper()
	for _, m := range x.members() {
		_, isPrepared := intent.MemberTrust(&m, identity.PeerPlane)
		if !isPrepared && intent.StageOf(x.cluster(), identity.PeerPlane) == v1alpha2.TLSSecured {
			x.t.Errorf("new members listen with TLS, but %s has no certificate for peers", m.Name)
		}
	}
}

// accessOf sets TLS and authentication. Without tls.peer, it turns TLS between members off.
func accessOf(from clusterSpec) func(*clusterSpec) {
	return func(s *clusterSpec) {
		s.TLS = cmp.Or(from.TLS.DeepCopy(), noTLS())
		s.TLS.PlaintextPeers = s.TLS.Peer == nil
		s.Auth = from.Auth.DeepCopy()
	}
}

// holdReplacing keeps a recovery in that phase: the EtcdMember of a previous member stays.
func (x *mixed) holdReplacing() (release func()) {
	const finalizer = "example.com/slow"
	x.awaitPhase(v1alpha2.RecoveryReplacing)
	m := &x.members()[0]
	m.Finalizers = append(m.Finalizers, finalizer)
	x.must(x.store.Update(x.t.Context(), m))
	return func() {
		m = x.memberNamed(m.Name)
		m.Finalizers = slices.DeleteFunc(m.Finalizers, func(f string) bool { return f == finalizer })
		x.must(x.store.Update(x.t.Context(), m))
	}
}

// holdForming keeps a recovery in that phase: a quota refuses the EtcdMember of the successor.
func (x *mixed) holdForming() (release func()) {
	x.awaitPhase(v1alpha2.RecoveryReplacing)
	release = x.refuseMembers(intent.SuccessorName(x.cluster()))
	x.awaitPhase(v1alpha2.RecoveryForming)
	return release
}

// Until the last member has restarted, members need certificates, although the spec no longer names a source for them.
func TestDeletedCAIsReplacedWhileTLSIsTurnedOff(t *testing.T) {
	for name, needCertificate := range map[string]func(*randomHistory){
		"running member": func(r *randomHistory) { r.loseSecret(identity.LeafName(r.follower(), identity.PeerPlane)) },
		"successor": func(r *randomHistory) {
			acked := slices.Clone(r.writer.acked)
			r.loseQuorumBehind(r.follower())
			r.waitFor("a recovery is offered", r.acceptLoss)
			r.requireRecovered(acked)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: ownCAs})
			r.changeSpec(accessOf(clusterSpec{TLS: &v1alpha2.EtcdClusterTLS{Client: theirCAs.Client}}))
			r.loseSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
			needCertificate(r)
			r.awaitSpec()
		})
	}
}

// newHistoryWith starts three members with the TLS and the authentication of access.
func newHistoryWith(t *testing.T, set features.Set, access clusterSpec) *randomHistory {
	t.Helper()
	r := newRandomHistory(t, 1, set)
	r.create(3, "")
	r.turnOn(set)
	r.changeSpec(accessOf(access))
	r.awaitSpec()
	return r
}
