package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/test/features"
)

func TestOperatorRegainsAccessToReplaceALostVoter(t *testing.T) {
	losses := map[string]func(*history, *v1alpha2.EtcdMember){
		"volume gone":   (*history).deleteVolumeAndPod,
		"claim deleted": (*history).deletePVCUnderPod,
		"claim deleted and cut off": func(h *history, m *v1alpha2.EtcdMember) {
			h.deletePVCUnderPod(m)
			h.isolate(m)
		},
	}
	for _, with := range []features.Name{features.Spare, features.Auth} {
		for loss, lose := range losses {
			t.Run(fmt.Sprint(with, ", ", loss), func(t *testing.T) {
				t.Parallel()
				r := newRandomHistory(t, 1, features.Set{features.New, features.TLS, with})
				r.begin(features.New, 3, nil)
				r.within(time.Minute, never)
				r.loseSecret(identity.CASecretName(demo.Name, identity.ClientPlane))
				r.loseSecret(identity.OperatorClientName(demo.Name))
				lose(r.history, r.memberNamed(r.follower()))
				r.within(time.Minute, never)
				r.checkRepair(repairBound)
				r.awaitSpec()
			})
		}
	}
}

func TestCrashingMemberIsRolledBackWithoutItsCertificateAndCA(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.New, features.TLS})
	r.begin(features.New, 3, nil)
	r.crashVersion(nil)
	r.expectWithin(repairBound, "a member crashes", func() bool { return r.countAtVersion(crashingVersion) == 1 })
	r.runTurns(20)
	r.loseSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
	r.runTurns(60)
	for name, serves := range r.servingVoters() {
		if !serves {
			r.loseSecret(identity.LeafName(name, identity.PeerPlane))
		}
	}
	r.checkRepair(repairBound)
}
