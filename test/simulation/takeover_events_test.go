package simulation

import (
	"context"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Somebody deletes an EtcdMember while the cluster is taken over.
func TestTakeOverSurvivesADeletedEtcdMember(t *testing.T) {
	phaseIs := func(phase v1alpha2.TakeOverPhase) func(*world) bool {
		return func(w *world) bool { r := w.cluster().Status.TakeOver; return r != nil && r.Phase == phase }
	}
	isConverted := func(w *world) bool {
		return slices.ContainsFunc(w.members(), func(m v1alpha2.EtcdMember) bool { return m.Spec.PeerURL != "" })
	}
	for name, when := range map[string]func(*world) bool{
		"before it begins":            func(*world) bool { return true },
		"after a member is converted": isConverted,
		"while Services settle":       phaseIs(v1alpha2.TakeOverSettling),
	} {
		for _, n := range []int32{1, 3} {
			t.Run(fmt.Sprintf("%s, %d members", name, n), func(t *testing.T) {
				w := newWorld(t, 1)
				w.createAndSettle(n, "")
				inheritCluster(w)
				w.waitFor(name, func() bool { return when(w) })
				w.watchdog.membersDeleted = true
				members := w.members()
				i := max(0, slices.IndexFunc(members, func(m v1alpha2.EtcdMember) bool { return m.Spec.PeerURL != "" }))
				w.must(w.store.Delete(t.Context(), &members[i]))
				w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
				w.verify()
			})
		}
	}
}

// Version 0.5 of the operator was replaced after it had created the first EtcdMember, and before its Pod.
func TestClusterThatVersion05DidNotStartIsStarted(t *testing.T) {
	w := newWorld(t, 1)
	w.create(3, "")
	w.addUnstartedMember("demo-first", true)
	w.waitFor("the cluster is ready", w.ready)
	w.verify()
}

// addUnstartedMember creates an EtcdMember as version 0.5 does.
func (w *world) addUnstartedMember(name string, bootstraps bool) *v1alpha2.EtcdMember {
	m := &v1alpha2.EtcdMember{
		Namespace: namespace, Name: name, Labels: inheritedLabels(name), Finalizers: []string{inheritedFinalizer},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(w.cluster(), v1alpha2.GroupVersion.WithKind("EtcdCluster"))},
		Spec:            v1alpha2.EtcdMemberSpec{ClusterName: demo.Name, Version: "3.6.16", Bootstrap: bootstraps},
	}
	w.must(w.store.Create(w.t.Context(), m))
	w.syncCache()
	return m
}

func TestVolumeOfAnInheritedMemberThatNeverJoinedIsSetAside(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	inheritCluster(w)
	m := w.addUnstartedMember("demo-late", false)
	claim := barePVC(identity.PVCName(m.Name))
	claim.Labels = inheritedLabels(m.Name)
	claim.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(m, v1alpha2.GroupVersion.WithKind("EtcdMember"))}
	w.must(w.store.Create(t.Context(), claim))
	w.syncCache()
	w.waitFor("the volume is set aside", func() bool { return isTakenOver(w) && storage.IsSetAside(w.claimOf(m.Name)) })
	w.verify()
}

// The status is lost after the take-over, while the cluster is paused.
func TestPausedInheritedClusterResumesWithoutItsStatus(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	inheritCluster(w)
	w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
	w.scale(0)
	w.waitFor("the cluster is paused", w.ready)
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.scale(3)
	w.waitFor("the cluster resumes", w.ready)
	w.verifySameMembers()
}

// A user changes spec.tls and upgrades the operator at the same time. The take-over has to wait, or it would record settings that the
// members do not run with.
func TestTakeOverWaitsIfTLSHasChanged(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	inheritCluster(w)
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	})
	w.waitFor("the status reports the change", func() bool { return w.reason() == "MadeByEarlierOperator" })
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = nil })
	w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
	w.verifySameMembers()
}

// The members of version 0.5 use self-signed peer certificates that etcd has created. They keep them after the take-over, and new members
// do the same, until the spec asks for certificates from the operator.
func TestSelfSignedMembersGoOnUntilTheyGetCertificates(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	stageIs := func(stage v1alpha2.TLSStage) func() bool {
		return func() bool {
			return w.ready() && intent.StageOf(w.cluster(), identity.PeerPlane) == stage && !slices.ContainsFunc(w.members(),
				func(m v1alpha2.EtcdMember) bool {
					return identity.IsSecure(m.Spec.PeerURL) != (stage != v1alpha2.TLSPlain)
				})
		}
	}
	w.signOwnCertificates()
	inheritCluster(w)
	w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
	w.simulateTLS()
	w.verifyInheritedMembers()
	w.scale(4)
	w.waitFor("a member joins", func() bool { return len(w.members()) == 4 && stageIs(v1alpha2.TLSSelfSigned)() })
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
	})
	w.waitFor("the members have certificates", stageIs(v1alpha2.TLSSecured))
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = noTLS() })
	w.waitFor("the members use no TLS", stageIs(v1alpha2.TLSPlain))
	w.verify()
}

func (w *world) signOwnCertificates() {
	w.forgetPeerDefault()
	c := w.cluster()
	c.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSelfSigned}}
	w.must(w.store.Status().Update(w.t.Context(), c))
	w.waitFor("the members sign their own certificates", func() bool {
		return w.ready() && !slices.ContainsFunc(w.members(), func(m v1alpha2.EtcdMember) bool { return !identity.IsSecure(m.Spec.PeerURL) })
	})
}

// The status of a cluster with self-signed members is lost, as after a restore of its objects from a backup.
func TestSelfSignedMembersGoOnWithoutTheStatus(t *testing.T) {
	for _, paused := range []bool{false, true} {
		w := newWorld(t, 1)
		w.createAndSettle(3, "")
		w.signOwnCertificates()
		inheritCluster(w)
		w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
		w.simulateTLS()
		if paused {
			w.scale(0)
			w.waitFor("the cluster is paused", w.ready)
		}
		c := w.cluster()
		c.Status = v1alpha2.EtcdClusterStatus{}
		w.must(w.store.Status().Update(t.Context(), c))
		w.scale(3)
		w.waitFor("the status is back", func() bool { return isTakenOver(w) })
		if stage := intent.StageOf(w.cluster(), identity.PeerPlane); stage != v1alpha2.TLSSelfSigned {
			t.Errorf("paused %t: the stage is %s", paused, stage)
		}
		w.verify()
	}
}

// A Service with the name of the cluster exists already, for clients of an earlier operator. With spec.headlessService, members get their
// DNS names from another Service, and the existing one stays unchanged.
func TestMembersGetDNSNamesFromTheHeadlessServiceInTheSpec(t *testing.T) {
	w := newWorld(t, 1)
	clients := &corev1.Service{Namespace: namespace, Name: demo.Name}
	w.must(w.store.Create(t.Context(), clients))
	w.create(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.HeadlessService = "demo-headless" })
	w.waitFor("the cluster is ready", w.ready)
	for _, m := range w.members() {
		if want := "http://" + m.Name + ".demo-headless.sim.svc:2380"; m.Spec.PeerURL != want {
			t.Errorf("%s has the peer URL %s, want %s", m.Name, m.Spec.PeerURL, want)
		}
	}
	w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(clients), clients))
	if len(clients.Labels)+len(clients.Spec.Selector) > 0 {
		t.Errorf("the other Service was changed: %+v", clients)
	}
	w.scale(4)
	w.waitFor("a member joins", func() bool { return len(w.members()) == 4 && w.ready() })
	w.verify()
}

// A cluster that cannot be taken over is deleted.
func TestVolumesOutliveAClusterThatIsNotTakenOver(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	inheritCluster(w)
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	})
	w.waitFor("the status reports the problem", func() bool { return w.reason() == "MadeByEarlierOperator" })
	w.watchdog.disabled = true
	w.must(w.store.Delete(t.Context(), w.cluster()))
	w.waitFor("the members are gone", func() bool { return len(w.members())+w.countPods() == 0 })
	var claims corev1.PersistentVolumeClaimList
	if w.must(w.store.List(context.Background(), &claims)); len(claims.Items) != 3 {
		t.Errorf("%d volumes are left, want 3", len(claims.Items))
	}
}
