package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/test/features"
)

func TestVotersLoseTheirEtcdMembersWhileTLSChanges(t *testing.T) {
	loseCA := func(p identity.Plane) func(*randomHistory) {
		return func(r *randomHistory) { r.loseSecret(identity.CASecretName(demo.Name, p)) }
	}
	askFor := func(tls *v1alpha2.EtcdClusterTLS) func(*randomHistory) {
		return func(r *randomHistory) { r.changeSpec(accessOf(clusterSpec{TLS: tls})) }
	}
	for name, c := range map[string]struct {
		before *v1alpha2.EtcdClusterTLS
		change func(*randomHistory)
	}{
		"peer CA":   {ownCAs, loseCA(identity.PeerPlane)},
		"client CA": {ownCAs, loseCA(identity.ClientPlane)},
		"user's CA": {theirCAs, func(r *randomHistory) { r.replaceCA(nil) }},
		"TLS on":    {nil, askFor(ownCAs)},
		"TLS off":   {ownCAs, askFor(nil)},
	} {
		for _, lost := range []int{1, 3} {
			for _, turns := range []int{0, 100} {
				t.Run(fmt.Sprintf("%s, %d after %d turns", name, lost, turns), func(t *testing.T) {
					t.Parallel()
					r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: c.before})
					c.change(r)
					r.runTurns(turns)
					r.requireLateReturnAt(r.deleteEtcdMembers(lost))
					r.awaitSpec()
				})
			}
		}
	}
}

func TestVotersLoseTheirEtcdMembersAndSecrets(t *testing.T) {
	for name, c := range map[string]struct {
		after   *v1alpha2.EtcdClusterTLS
		withCAs bool
	}{
		"TLS stays":           {ownCAs, false},
		"TLS stays, CAs lost": {ownCAs, true},
		"TLS off":             {nil, false},
		"TLS off, CAs lost":   {nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: ownCAs})
			r.changeSpec(accessOf(clusterSpec{TLS: c.after}))
			urls := r.deleteEtcdMembers(3)
			r.loseCertificatesOf(urls)
			if c.withCAs {
				r.loseSecret(identity.CASecretName(demo.Name, identity.ClientPlane))
				r.loseSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
			}
			r.requireLateReturnAt(urls)
			r.awaitSpec()
		})
	}
}

// Without spec.tls, nothing names the user's Secrets, so the operator cannot copy them again.
func TestVotersWithoutCertificatesReturnWithSpecTLS(t *testing.T) {
	t.Parallel()
	r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: theirCAs})
	r.changeSpec(accessOf(clusterSpec{}))
	urls := r.deleteEtcdMembers(3)
	r.loseCertificatesOf(urls)
	r.requireLateReturnAt(urls)
	r.waitFor("the status has advice", func() bool { return strings.Contains(r.cluster().Status.TLS.Peer.Message, "set spec.tls.peer again") })
	r.changeSpec(accessOf(clusterSpec{TLS: &v1alpha2.EtcdClusterTLS{Peer: theirCAs.Peer}}))
	r.awaitSpec()
	r.changeSpec(accessOf(clusterSpec{}))
	r.awaitSpec()
}

func TestClientTLSEndsWithoutCertificates(t *testing.T) {
	t.Parallel()
	r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: &v1alpha2.EtcdClusterTLS{Client: theirCAs.Client}})
	r.changeSpec(accessOf(clusterSpec{}))
	for _, m := range r.members() {
		r.loseSecret(identity.LeafName(m.Name, identity.ClientPlane))
		r.deletePodOf(&m)
	}
	r.waitFor("TLS is off", func() bool {
		status := r.cluster().Status.TLS
		if status != nil && strings.Contains(status.Client.Message, "set spec.tls") {
			t.Fatalf("needless advice: %s", status.Client.Message)
		}
		return status == nil
	})
	r.awaitSpec()
}

func TestSelfSignedVotersLoseTheirEtcdMembers(t *testing.T) {
	for name, after := range map[string]*v1alpha2.EtcdClusterTLS{"they stay so": nil, "they get certificates": ownCAs} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{})
			r.signOwnCertificates()
			r.changeSpec(accessOf(clusterSpec{TLS: after}))
			r.requireLateReturnAt(r.deleteEtcdMembers(3))
			r.waitFor("the cluster is ready", r.ready)
			r.changeSpec(accessOf(clusterSpec{TLS: ownCAs}))
			r.awaitSpec()
		})
	}
}

func TestSelfSignedVotersWaitForNoCA(t *testing.T) {
	t.Parallel()
	r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{})
	r.signOwnCertificates()
	urls := r.deleteEtcdMembers(3)
	r.refuseMembers(slices.Collect(maps.Keys(urls))...)
	r.within(20*time.Second, never)
	if c := r.conditionOf(v1alpha2.ConditionTLSReady); c != nil && c.Reason == v1alpha2.ReasonCertificatePending {
		t.Errorf("TLSReady says: %s", c.Message)
	}
}

func (h *history) loseCertificatesOf(urls map[string]string) {
	for member := range urls {
		for _, plane := range planes {
			h.loseSecret(identity.LeafName(member, plane))
		}
	}
}

// deleteEtcdMembers returns the peer URLs of the deleted members, by name.
func (h *history) deleteEtcdMembers(n int) map[string]string {
	urls := map[string]string{}
	for _, m := range h.members()[:n] {
		h.deleteEtcdMember(&m)
		urls[m.Name] = m.Spec.PeerURL
	}
	return urls
}

// requireLateReturnAt first lets the certificate controller act without these EtcdMembers.
func (r *randomHistory) requireLateReturnAt(urls map[string]string) {
	r.t.Helper()
	release := r.refuseMembers(slices.Collect(maps.Keys(urls))...)
	r.within(20*time.Second, never)
	release()
	r.requireReturnAt(urls)
}

// requireReturnAt compares the URLs, because simulated members find each other under any scheme. Real ones do not.
func (x *mixed) requireReturnAt(urls map[string]string) {
	x.t.Helper()
	x.waitFor("the EtcdMembers return", func() bool { return len(x.members()) == 3 })
	for name, want := range urls {
		if got := x.memberNamed(name).Spec.PeerURL; got != want {
			x.t.Errorf("%s returns at %s, want %s", name, got, want)
		}
	}
}

// refuseMembers lets a quota refuse these EtcdMembers.
func (w *world) refuseMembers(names ...string) (release func()) {
	usual := w.validate
	w.validate = func(o client.Object) error {
		if _, isMember := o.(*v1alpha2.EtcdMember); isMember && slices.Contains(names, o.GetName()) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "etcdmembers"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	return func() { w.validate = usual }
}
