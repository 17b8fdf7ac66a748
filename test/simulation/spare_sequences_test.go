package simulation

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// askForSpare waits until a spare has a Pod, and returns its name.
func (w *world) askForSpare() string {
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Spare = true })
	w.waitFor("the spare has a Pod", func() bool { return w.cluster().Status.Spare != nil && w.countPods() == 4 })
	return w.cluster().Status.Spare.Name
}

func TestSpareGivesItsNodeToAVoterThatTheQuorumNeeds(t *testing.T) {
	w := newWorld(t, 1)
	w.useStorage(networkDisks)
	w.addNode("node-d", "zone-d")
	w.create(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		apart := corev1.PodAffinityTerm{TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{}}
		s.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{apart},
		}}
	})
	w.askForSpare()
	w.waitFor("the spare is ready", w.hasReadySpare)
	voters := w.stayingVoters()
	w.destroyNodes(w.podOf(voters[0]).Spec.NodeName, w.podOf(voters[1]).Spec.NodeName)
	w.waitFor("the quorum is lost", func() bool { return w.cluster().Status.ReadyMembers == 0 })
	w.waitFor("the quorum is back", func() bool { return w.cluster().Status.ReadyMembers == 2 })
}

func TestSpareFollowsTheRetentionPolicy(t *testing.T) {
	w := newWorld(t, 1)
	runningWithSpare(w)
	w.deleteVolumesWithCluster()
	for _, retained := range []bool{true, false} {
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.DeletionProtection = retained })
		if w.waitFor("the cluster is ready", w.ready); storage.OutlivesCluster(w.claimOf(w.cluster().Status.Spare.Name)) != retained {
			t.Errorf("its volume should be retained: %t", retained)
		}
	}
}

func TestSpareThatIsLostBeforeItsFirstStartIsReplaced(t *testing.T) {
	w := newWorld(t, 1)
	w.useStorage(networkDisks)
	w.addNode("node-d", "zone-d")
	running(3, v1alpha2.StorageMediumMemory)(w)
	w.kubelet.startDelay = 20 * time.Second
	spare := w.askForSpare()
	w.waitFor("it has a node", func() bool { return w.podOf(spare).Spec.NodeName != "" })
	w.deletePod(spare)
	w.waitFor("a spare is ready", w.hasReadySpare)
}

func TestSpareDelaysNoNewCAAndNoNewKey(t *testing.T) {
	for name, hasNode := range map[string]bool{"with a node": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			w, u := createSigning(t, 3, "")
			if w.addNodes(); hasNode {
				w.addNode("node-d", "zone-d")
			}
			w.askForSpare()
			settle := func() {
				w.runTurns(100)
				w.waitFor("all is well", func() bool { return w.readyWithTLS() && w.hasReadySpare() == hasNode })
			}
			settle()
			u.deleteSecret(identity.CASecretName(demo.Name, identity.ClientPlane))
			settle()
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.SignedTokens.KeyVersion++ })
			settle()
			w.verify()
		})
	}
}
