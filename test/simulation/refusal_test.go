package simulation

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// limitMemory returns a check for new objects that simulates a quota: it rejects Pods of members that request more memory than the given
// amount.
func limitMemory(most string) func(client.Object) error {
	limit := apiresource.MustParse(most)
	return func(o client.Object) error {
		pod, is := o.(*corev1.Pod)
		if !is || resource.IsStartupCheck(pod) || pod.Spec.Containers[0].Resources.Requests.Memory().Cmp(limit) <= 0 {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, o.GetName(), errors.New(
			"exceeded quota: tenant, requested: requests.memory=8Gi, used: requests.memory=3Gi, limited: requests.memory="+most))
	}
}

func requestMemory(amount string) func(*v1alpha2.EtcdClusterSpec) {
	return func(s *v1alpha2.EtcdClusterSpec) {
		s.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse(amount)}
	}
}

func TestSettingsRefusedByKubernetesStopNoMember(t *testing.T) {
	for _, n := range []int32{1, 3} {
		w := newWorld(t, 1)
		w.createAndSettle(n, "")
		w.validate = limitMemory("2Gi")
		w.change(requestMemory("8Gi"))
		w.waitFor("the settings are rolled back", func() bool {
			if w.countServing() < int(n) {
				t.Fatalf("%d of %d members serve: one was stopped although its next Pod is rejected", w.countServing(), n)
			}
			return w.reason() == "RolloutFailed" && w.cluster().Status.ReadyMembers == n
		})
		if message := w.message(); !strings.Contains(message, "exceeded quota: tenant") {
			t.Errorf("the status does not quote the error of the API server: %s", message)
		}
		w.change(requestMemory("1Gi"))
		w.waitFor("accepted settings are rolled out", w.ready)
		w.verify()
	}
}

// A policy requires a request of 1Gi for every Pod. The old settings request less, and the new ones exceed a quota. So a deleted Pod is
// refused with either. Once the quota is raised, the member must start with the new settings.
func TestMemberStartsOnceKubernetesAcceptsItsNewSettings(t *testing.T) {
	for _, n := range []int32{1, 3} {
		w := newWorld(t, 1)
		w.createAndSettle(n, "")
		least, limit := apiresource.MustParse("1Gi"), "2Gi"
		w.validate = func(o client.Object) error {
			if pod, is := o.(*corev1.Pod); is && pod.Spec.Containers[0].Resources.Requests.Memory().Cmp(least) < 0 {
				return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, o.GetName(), errors.New("must ask for 1Gi"))
			}
			return limitMemory(limit)(o)
		}
		w.change(requestMemory("8Gi"))
		w.waitFor("the settings are rolled back", func() bool { return w.reason() == "RolloutFailed" })
		w.deletePod(w.randomMember().Name)
		for range 400 {
			w.turn()
		}
		if w.countServing() != int(n)-1 {
			t.Fatalf("%d of %d members serve", w.countServing(), n)
		}
		limit = "10Gi"
		w.waitFor("the new settings are rolled out", w.ready)
		w.verify()
	}
}

// Only rejections after a member got its new settings count against these settings.
func TestNewSettingsDoNotFailForAnEarlierRefusal(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(1, "")
	w.validate = limitMemory("0")
	w.deletePod(w.randomMember().Name)
	for range 400 {
		w.turn()
	}
	w.change(requestMemory("1Gi"))
	for begun := w.clock.Now(); w.clock.Since(begun) < 10*time.Second; w.turn() {
		if r := w.cluster().Status.Rollout; r != nil && r.Failed != nil {
			t.Fatalf("the new settings are recorded as failed: %+v", r.Failed)
		}
	}
	w.validate = nil
	w.waitFor("the member serves", w.ready)
	w.verify()
}

// The operator retries rejected settings without a change of the spec.
func TestSettingsRefusedByKubernetesAreRetried(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.validate = limitMemory("2Gi")
	w.change(requestMemory("8Gi"))
	w.waitFor("the settings are rolled back", func() bool { return w.reason() == "RolloutFailed" })
	w.validate = nil
	w.waitFor("the settings are rolled out", w.ready)
	w.verify()
}

// The quota permits as many Pods as there are. So it also rejects the dry run that asks whether another Pod would be accepted.
func TestMembersRestartWithinAFullQuota(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.validate = func(o client.Object) error {
		if pod, is := o.(*corev1.Pod); is && !resource.IsStartupCheck(pod) && w.countPods() >= 3 {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, o.GetName(), errors.New(
				"exceeded quota: tenant, requested: pods=1,requests.memory=1Gi, used: pods=3,requests.memory=0, limited: pods=3,requests.memory=1Gi"))
		}
		return nil
	}
	w.change(requestMemory("1Gi"))
	w.waitFor("all members are restarted", w.ready)
	w.verify()
}

// The quota permits as many Pods as there are, and a member is replaced on request. The old member has to be removed before the Pod of its
// replacement is accepted.
func TestReplacementWithinAFullQuotaJoinsAtItsFirstStart(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.validate = func(o client.Object) error {
		if pod, is := o.(*corev1.Pod); is && !resource.IsStartupCheck(pod) && w.countPods() >= 3 {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	m := w.randomMember()
	m.Annotations = map[string]string{v1alpha2.AnnotationReplace: "true"}
	w.must(w.store.Update(t.Context(), m))
	w.waitFor("the member is replaced", func() bool {
		return w.ready() && !slices.ContainsFunc(w.members(), func(o v1alpha2.EtcdMember) bool { return o.Name == m.Name })
	})
	if all := len(w.watchdog.memberUIDs); all != 4 {
		t.Errorf("there were %d members, want 4: the first replacement had to be replaced, too", all)
	}
	w.verify()
}

// A broken webhook rejects the PodDisruptionBudget with an internal error. That must not block the replacement of a member.
func TestUnavailableWebhookDoesNotPreventReplacements(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.validate = func(o client.Object) error {
		if _, budget := o.(*policyv1.PodDisruptionBudget); budget {
			return apierrors.NewInternalError(errors.New(`failed calling webhook "validate.example.com": connection refused`))
		}
		return nil
	}
	var budgets policyv1.PodDisruptionBudgetList
	w.must(w.store.List(t.Context(), &budgets))
	w.must(w.store.Delete(t.Context(), &budgets.Items[0]))
	loseVolume(w)
	w.waitFor("the member is replaced", func() bool { return w.cluster().Status.ReadyMembers == 3 && len(w.watchdog.memberUIDs) == 4 })
	w.validate = nil
	w.waitFor("the spec is fulfilled", w.ready)
	w.verify()
}

// An EtcdMember loses its cluster label. The operator no longer lists it and cannot create another with its name, so it restores the label.
func TestLabelsOfAnEtcdMemberAreRestored(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.recordIdentities()
	m := w.randomMember()
	delete(m.Labels, v1alpha2.LabelCluster)
	w.must(w.store.Update(t.Context(), m))
	for range 20 {
		w.turn()
	}
	w.waitFor("the EtcdMember is a member again", w.ready)
	w.verifySameMembers()
}

// A cluster in memory is changed to volumes and paused at once. The pause has to wait until all data is on volumes. Meanwhile the operator
// must still replace a member that is lost.
func TestClusterThatCannotPauseIsRepaired(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, v1alpha2.StorageMediumMemory)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Medium = "" }) // before that, the API rejects replicas: 0
	w.scale(0)
	w.waitFor("one member is replaced by one with a volume", func() bool { return len(w.watchdog.memberUIDs) == 4 })
	for _, p := range w.kubelet.processes {
		if m := w.podByUID(p.pod); w.kubelet.markers[p.pod] != (marker{}) { // its data is in memory
			w.must(w.store.Delete(t.Context(), m))
			break
		}
	}
	w.waitFor("the cluster pauses once all data is on volumes", w.ready)
	w.clock.Step(time.Hour)
	w.scale(3)
	w.waitFor("the cluster resumes", w.ready)
	w.verify()
}

func TestLostMemberIsReportedDuringAPause(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	w.scale(0)
	w.waitFor("the cluster is paused", func() bool { return w.reason() == "Paused" })
	all := w.members()
	w.deleteUnusedPVCOf(all[0].Name)
	w.waitFor("the status reports the lost volume", func() bool {
		return w.reason() == "Paused" && strings.Contains(w.message(), "1 without data will be replaced")
	})
	w.scale(3)
	w.waitFor("the member is replaced", w.ready)
	w.scale(0)
	w.waitFor("the cluster is paused again", func() bool { return w.reason() == "Paused" && w.countPods() == 0 })
	for _, m := range w.members()[:2] {
		w.deleteUnusedPVCOf(m.Name)
	}
	w.waitFor("the status reports that the quorum is lost", func() bool { return w.reason() == "QuorumLost" })
}

// With the new settings, a member cannot reach the others. The cause may be a network policy that selects labels, or the firewall of
// another node.
func TestSettingsThatDisconnectMembersAreRolledBack(t *testing.T) {
	for _, n := range []int32{2, 3} {
		w := newWorld(t, 1)
		w.createAndSettle(n, "")
		w.setPullSecret("astray")
		w.waitFor("the settings are rolled back", func() bool {
			w.etcd.Heal()
			for _, p := range w.kubelet.processes {
				if pod := w.podByUID(p.pod); len(pod.Spec.ImagePullSecrets) == 0 {
					continue
				}
				for _, m := range w.members() {
					if own := w.podByUID(p.pod).Name; m.Name != own {
						w.etcd.Cut(w.peerURL(own), m.Spec.PeerURL)
					}
				}
			}
			return w.reason() == "RolloutFailed" && w.cluster().Status.ReadyMembers == n
		})
		w.verify()
	}
}

func (w *world) peerURL(member string) string {
	for _, m := range w.members() {
		if m.Name == member {
			return m.Spec.PeerURL
		}
	}
	return ""
}

func TestARefusedVolumeGetsTheCorrectedSize(t *testing.T) {
	w := newWorld(t, 1)
	limit := apiresource.MustParse("500Mi")
	w.validate = func(o client.Object) error {
		claim, is := o.(*corev1.PersistentVolumeClaim)
		if !is || claim.Spec.Resources.Requests.Storage().Cmp(limit) <= 0 {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, o.GetName(), errors.New(
			"maximum storage usage per PersistentVolumeClaim is 500Mi, but request is 1Gi"))
	}
	w.create(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("1Gi") })
	w.waitFor("the error is reported", func() bool { return strings.Contains(w.message(), "maximum storage usage") })
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("400Mi") })
	w.waitFor("the cluster forms on smaller volumes", w.ready)
}

// The quota permits as many volumes as there are members, and the old volume of a replaced member counts too. That volume is empty, so the
// operator deletes it once a comparison has shown that the other members have the same data.
func TestEmptiedVolumeIsDeletedToMakeRoomInAFullQuota(t *testing.T) {
	w := newWorld(t, 1)
	running(3, "")(w)
	count := func() int {
		var claims corev1.PersistentVolumeClaimList
		w.must(w.store.List(t.Context(), &claims))
		return len(claims.Items)
	}
	w.validate = func(o client.Object) error {
		if _, is := o.(*corev1.PersistentVolumeClaim); is && count() >= 3 {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, o.GetName(), errors.New(
				"exceeded quota: tenant, requested: persistentvolumeclaims=1, used: persistentvolumeclaims=3, limited: persistentvolumeclaims=3"))
		}
		return nil
	}
	wipeVolume(w)
	w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
	if count() != 3 {
		t.Errorf("%d volumes exist", count())
	}
	w.verify()
}

// The quota permits as many volumes as there are members, and a member is replaced on request. Removing that member first would not make
// room, because its volume is kept. So it has to keep serving.
func TestMemberStaysWhileAQuotaRefusesTheVolumeOfItsReplacement(t *testing.T) {
	w := newWorld(t, 1)
	running(3, "")(w)
	hard := 3
	w.validate = func(o client.Object) error {
		if _, is := o.(*corev1.PersistentVolumeClaim); is && len(w.claims()) >= hard {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	m := w.randomMember()
	m.Annotations = map[string]string{v1alpha2.AnnotationReplace: "true"}
	w.must(w.store.Update(t.Context(), m))
	w.waitFor("the volume is refused", func() bool { return strings.Contains(w.message(), "exceeded quota") })
	for range 400 {
		w.turn()
	}
	if n := w.countServing(); n != 3 {
		t.Fatalf("%d of 3 members serve", n)
	}
	hard = 4
	w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
	w.verify()
}
