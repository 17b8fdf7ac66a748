package simulation

import (
	"fmt"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// A learner cannot reach the only voter between the change of its peer URL in etcd and its restart. Each cause for a new member arrives
// at each moment of that time.
func TestAMemberJoinsTheOnlyVoterWhilePeerTLSChanges(t *testing.T) {
	replace := func(h *history) { h.requestReplacement(&h.members()[0]) }
	for name, cause := range map[string]func(*history){
		"replacement":            replace,
		"replacement and growth": func(h *history) { replace(h); h.scale(3) },
		"cordon":                 func(h *history) { h.cordonNodeOf(&h.members()[0]) },
		"cordon and growth":      func(h *history) { h.cordonNodeOf(&h.members()[0]); h.scale(3) },
		"another StorageClass": func(h *history) {
			h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Storage.StorageClassName = new("other") })
		},
	} {
		for turns := range 4 {
			t.Run(fmt.Sprintf("%s after %d turns", name, turns), func(t *testing.T) {
				w := newWorld(t, uint64(turns+1))
				w.simulateTLS()
				w.addNodes()
				w.createWithPlaintextPeers(1)
				w.change(func(s *v1alpha2.EtcdClusterSpec) {
					s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
				})
				w.waitFor("etcd lists the new URL", func() bool { return w.reason() == "ChangingPeerURL" })
				w.runTurns(turns)
				cause(&history{world: w})
				if turns > 0 {
					w.uncordonAll() // the restart may have begun, and needs the node
				}
				w.waitFor("the cluster is ready", w.ready)
				w.verify()
			})
		}
	}
}

// The only member gets TLS between members, and its replacement is requested just after etcd has listed its new URL.
func TestSingleMemberIsReplacedWhilePeerTLSChanges(t *testing.T) {
	w := newWorld(t, 1)
	w.simulateTLS()
	w.createWithPlaintextPeers(1)
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
	})
	w.waitFor("etcd lists the new URL", func() bool { return w.reason() == "ChangingPeerURL" })
	(&history{world: w}).requestReplacement(&w.members()[0])
	w.waitFor("the member is replaced", func() bool { return isOnlyMemberReplaced(w) })
	w.verify()
}
