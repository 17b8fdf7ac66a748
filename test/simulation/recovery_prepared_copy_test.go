package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/features"
)

// prepare loses the majority, and waits until the data of the survivor is restored.
func (w *world) prepare() (survivor string) {
	w.t.Helper()
	loseMajority(w)
	w.awaitPreparation(v1alpha2.PreparationComplete)
	return strings.TrimPrefix(w.status().QuorumLoss.Data.Name, "data-")
}

// loseOriginal leaves the prepared PVC as the last copy.
func (w *world) loseOriginal(survivor string) {
	w.t.Helper()
	prepared := intent.SuccessorName(w.cluster())
	w.loseVolumeOf(survivor)
	w.deletePod(resource.PreviewPodName(w.cluster(), identity.PVCName(survivor))) // it holds the PVC
	w.awaitOfferOfCopy(prepared)
}

func (w *world) awaitOfferOfCopy(successor string) {
	w.t.Helper()
	name := identity.PVCName(successor)
	w.waitFor(name+" is offered", func() bool {
		loss := w.status().QuorumLoss
		return loss != nil && loss.Data != nil && loss.Data.Name == name
	})
}

// insistOnRecovery accepts each offer until the cluster is recovered.
func (w *world) insistOnRecovery() {
	w.t.Helper()
	w.waitFor("the cluster is recovered", func() bool { return !w.acceptLoss() && isRecovered(w) })
	w.verify()
}

func TestLastCopyOutlivesAnAbortedRecovery(t *testing.T) {
	for _, phase := range []v1alpha2.RecoveryPhase{v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping} {
		t.Run(fmt.Sprint("canceled in ", phase), func(t *testing.T) {
			w := runningOn(t, networkDisks)
			w.loseOriginal(w.prepare())
			w.acceptLoss()
			w.awaitPhase(phase)
			w.change(func(s *clusterSpec) { s.Recovery.Cancel = true })
			w.awaitPhase(v1alpha2.RecoveryFailed)
			w.runTurns(100)
			w.insistOnRecovery()
		})
		t.Run(fmt.Sprint("the original is lost in ", phase), func(t *testing.T) {
			w := runningOn(t, networkDisks)
			survivor := w.prepare()
			w.acceptLoss()
			w.awaitPhase(phase)
			w.loseVolumeOf(survivor)
			w.insistOnRecovery()
		})
	}
}

func TestPreparedRecoveryOfEachOrigin(t *testing.T) {
	for _, origin := range []features.Name{features.Joined, features.Standby} {
		t.Run(string(origin), func(t *testing.T) {
			r := newRandomHistory(t, 1, features.Set{origin})
			r.begin(origin, 3, func([]event) {})
			r.prepare()
			r.verifyPreparedRecovery()
		})
	}
}

func TestOriginalReturnsWithWritesThatThePreparedCopyLacks(t *testing.T) {
	for _, phase := range []v1alpha2.RecoveryPhase{"", v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping} {
		t.Run(string(phase), func(t *testing.T) {
			x := newSequence(t, localDisks)
			x.startThree(manual)
			x.addNode("node-d", "zone-d")
			x.shutDown("node-b", "node-c")
			x.awaitPreparation(v1alpha2.PreparationComplete)
			x.stopClusterController()
			before, prepared := len(x.writer.acked), intent.SuccessorName(x.cluster())
			x.powerOn("node-b", "node-c")
			x.waitFor("the cluster takes writes", func() bool { return len(x.writer.acked) > before+20 })
			acked := slices.Clone(x.writer.acked)
			x.runTurns(20)
			x.addNode("node-e", "zone-e")
			x.shutDown("node", "node-b", "node-c")
			x.runFor(time.Minute)
			x.startOperator()
			x.awaitOfferOfCopy(prepared)
			if phase != "" {
				x.acceptLoss()
				x.awaitPhase(phase)
			}
			x.stopClusterController()
			x.powerOn("node")
			x.runFor(time.Minute)
			x.startOperator()
			x.waitFor("a recovery ends", func() bool { return !x.acceptLoss() && x.countServing() > 0 })
			x.requireRecovered(acked)
		})
	}
}

func TestLastCopyOutlivesChangesOfTLSAndAuthentication(t *testing.T) {
	plain := clusterSpec{}
	secured := clusterSpec{TLS: ownCAs}
	signed := clusterSpec{
		TLS:  &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs")}},
		Auth: &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef("root"), SignedTokens: &v1alpha2.SignedTokens{}},
	}
	to := func(s clusterSpec) func(*randomHistory) { return func(r *randomHistory) { r.changeSpec(accessOf(s)) } }
	for name, tc := range map[string]struct {
		before clusterSpec
		change func(*randomHistory)
	}{
		"TLS on":             {plain, to(secured)},
		"TLS off":            {secured, to(plain)},
		"other CAs":          {secured, to(clusterSpec{TLS: theirCAs})},
		"new client CA":      {secured, func(r *randomHistory) { r.loseSecret(identity.CASecretName(demo.Name, identity.ClientPlane)) }},
		"new peer CA":        {secured, func(r *randomHistory) { r.loseSecret(identity.CASecretName(demo.Name, identity.PeerPlane)) }},
		"authentication on":  {clusterSpec{TLS: signed.TLS}, to(signed)},
		"authentication off": {signed, to(clusterSpec{TLS: signed.TLS})},
		"root password":      {signed, func(r *randomHistory) { r.user.setPassword("root") }},
		"token key":          {signed, func(r *randomHistory) { r.rotateKey(nil) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newHistoryWith(t, features.Set{features.TLS}, tc.before)
			r.loseOriginal(r.prepare())
			tc.change(r)
			r.within(3*time.Minute, never) // an outdated successor would be replaced by now
			r.expectWithin(time.Minute, "a recovery is offered", r.acceptLoss)
			r.awaitSpec()
			r.verifyAccess()
		})
	}
}

func TestBackupOfAPreparationBringsNoPodBack(t *testing.T) {
	w := runningOn(t, networkDisks)
	w.prepare()
	copies := slices.DeleteFunc(w.backUp(), func(o client.Object) bool { return o.GetLabels()["velero.io/exclude-from-backup"] == "true" })
	w.verifyPreparedRecovery()
	w.watchdog.membersDeleted = true
	w.restoreBackup(copies)
	w.verifyRecovery()
}
