package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// newOrphans returns three voters after "kubectl delete --cascade=orphan", beside a new EtcdCluster with the same manifest.
func newOrphans(t *testing.T) (x *mixed, voters []string) {
	x = newSequence(t, zonalFirstConsumer)
	return x, x.orphanThree()
}

func (x *mixed) orphanThree() []string {
	t := x.t
	x.startThree()
	x.runTurns(50)
	voters, old := x.stayingVoters(), x.cluster()
	x.watchdog.disabled = true
	for _, list := range newLists()[1:] {
		kind, err := itemType(list)
		x.must(err)
		all, err := x.objects.current()
		x.must(err)
		for _, o := range slices.Clone(all[kind]) {
			o = o.DeepCopyObject().(client.Object)
			o.SetOwnerReferences(slices.DeleteFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == old.UID }))
			x.must(x.store.Update(t.Context(), o))
		}
	}
	x.must(x.store.Delete(t.Context(), x.cluster()))
	again := &v1alpha2.EtcdCluster{Namespace: namespace, Name: demo.Name, Spec: old.Spec}
	x.must(x.store.Create(t.Context(), again))
	x.syncCache()
	return voters
}

// chooseVolumes does what "kubectl etcd restore --from volume/PVC,PVC --apply" does.
func (x *mixed) chooseVolumes(members ...string) {
	var names []string
	for _, m := range members {
		names = append(names, identity.PVCName(m))
	}
	c := x.cluster()
	choice := intent.InitialDataRequest(c, &v1alpha2.RestoreSpec{Volumes: &names}, "")
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationStartWith, choice)
	x.must(x.store.Update(x.t.Context(), c))
}

func (x *mixed) requireOrphansServe(n int, advice string) {
	x.t.Helper()
	_, isAdvised := x.within(5*time.Minute, func() bool { return strings.Contains(x.message(), advice) })
	x.within(5*time.Minute, never)
	if x.countServing() != n || x.status().ClusterID != "" || !isAdvised {
		x.t.Fatalf("%d members serve, want %d orphans and %q: %s", x.countServing(), n, advice, x.message())
	}
}

func (x *mixed) awaitRestoredOrphans() {
	x.t.Helper()
	x.expectWithin(10*time.Minute, "the new cluster serves", func() bool { return x.status().ClusterID != "" && x.countServing() > 0 })
	x.writer.verify(x.world)
}

// The operator does not repair orphans, so a dead node is a likely reason to restore them. The user follows each advice.
func TestOrphansAreRestoredBesideADeadNode(t *testing.T) {
	x, voters := newOrphans(t)
	x.powerOffNodeOf(voters[0])
	x.chooseVolumes(voters...)
	x.requireOrphansServe(2, "to go on without data-"+voters[0])
	x.chooseVolumes(voters[1:]...)
	x.requireOrphansServe(2, "delete etcdmember "+voters[0])
	x.must(x.store.Delete(t.Context(), &v1alpha2.EtcdMember{Namespace: namespace, Name: voters[0]}))
	x.awaitRestoredOrphans()
}

func TestOrphansAreRestoredFromCordonedNodes(t *testing.T) {
	x, voters := newOrphans(t)
	for _, voter := range voters {
		for _, node := range x.nodesInZoneOf(voter) {
			x.cordon(node, true)
		}
	}
	x.chooseVolumes(voters...)
	x.requireOrphansServe(3, "the new member")
	x.addNode("node-d", "zone-d")
	x.awaitRestoredOrphans()
}

func TestOrphansServeWhileTheNewClusterCannotStart(t *testing.T) {
	gone := &corev1.LocalObjectReference{Name: "gone"}
	for advice, hinder := range map[string]func(*mixed){
		"raise the quota": func(x *mixed) { x.storage.claimQuota = 3 },
		"etcd does not start": func(x *mixed) {
			x.change(func(s *clusterSpec) { s.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: invalidRetention} })
		},
		"TLSReady": func(x *mixed) {
			x.change(func(s *clusterSpec) { s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{SecretRef: gone}} })
		},
		"authentication": func(x *mixed) {
			x.change(func(s *clusterSpec) { s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: gone} })
		},
	} {
		t.Run(advice, func(t *testing.T) {
			t.Parallel()
			x, voters := newOrphans(t)
			before := x.cluster().Spec
			hinder(x)
			x.chooseVolumes(voters...)
			x.requireOrphansServe(3, advice)
			x.storage.claimQuota = 0
			x.change(func(s *clusterSpec) { *s = before })
			x.awaitRestoredOrphans()
		})
	}
}

// The policy of the orphans does not apply to the new cluster, and a quota leaves no room for a second one.
func TestOrphansAreNotCopiedIntoAClusterWithoutANetworkPolicy(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.enableDefaultPolicy()
	stranger := corev1.Pod{Namespace: "elsewhere", Status: corev1.PodStatus{PodIP: "192.0.2.1"}}
	x.eachTurn = func() {
		var policies networkingv1.NetworkPolicyList
		x.must(x.store.List(t.Context(), &policies))
		for _, p := range x.kubelet.processes {
			pod := x.podByUID(p.pod).DeepCopy()
			pod.Status.PodIP = "192.0.2.2"
			network := firewall.Network{Policies: policies.Items, Pods: []corev1.Pod{stranger, *pod}}
			if pod.UID != "" && network.Allows(&stranger, pod, identity.ClientPort) {
				t.Fatalf("a stranger reaches %s: %s", pod.Name, x.message())
			}
		}
		x.runIfDue("network", demo)
	}
	voters := x.orphanThree()
	x.refusePolicies()
	x.chooseVolumes(voters...)
	x.requireOrphansServe(3, "members cannot start without a NetworkPolicy")
	x.validate = nil
	x.awaitRestoredOrphans()
}

// revisionBump concerns only the first data of a cluster.
func TestRecoveryIsPreparedAfterARestoreThatKeptTheRevisions(t *testing.T) {
	x, voters := newOrphans(t)
	c := x.cluster()
	names := []string{identity.PVCName(voters[0]), identity.PVCName(voters[1]), identity.PVCName(voters[2])}
	choice := intent.InitialDataRequest(c, &v1alpha2.RestoreSpec{Volumes: &names, RevisionBump: new(int64)}, "")
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationStartWith, choice)
	x.must(x.store.Update(t.Context(), c))
	x.expectWithin(10*time.Minute, "the cluster is restored", func() bool { return isRecovered(x.world) })
	x.runTurns(100)
	x.prepare()
	x.insistOnRecovery()
}

func TestNoOrphanStopsAfterAMistypedChoice(t *testing.T) {
	x, voters := newOrphans(t)
	x.chooseVolumes(voters...)
	x.awaitPhase(v1alpha2.RecoveryStopping)
	x.chooseVolumes(append(voters, "mistyped")...)
	x.requireOrphansServe(3, "data-mistyped: it does not exist")
	x.chooseVolumes(voters...)
	x.awaitRestoredOrphans()
}

func TestOrphansServeWhileAWrongOneIsOutOfReach(t *testing.T) {
	x, voters := newOrphans(t)
	pvc := x.claimNamed(identity.PVCName(voters[0]))
	storage.SetDataRecord(pvc, storage.DataRecord{Trust: v1alpha2.TrustOutvoted, Group: voters[0]})
	x.must(x.store.Update(t.Context(), pvc))
	x.powerOffNodeOf(voters[0])
	x.chooseVolumes(voters...)
	x.requireOrphansServe(2, "to go on without data-"+voters[0])
}
