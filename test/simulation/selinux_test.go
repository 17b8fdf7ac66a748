package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func seLinuxNodes(a *admin) {
	for _, node := range a.nodes() {
		node.Status.NodeInfo.OSImage = "Bottlerocket OS 1.40.0 (aws-k8s-1.33)"
		a.must(a.store.Status().Update(a.t.Context(), &node))
	}
}

// membersWithLevel starts a cluster whose first Pods have this SELinux level, or none, as if another operator had created them.
func membersWithLevel(level string) action {
	return func(a *admin) {
		before := a.validate
		a.validate = func(o client.Object) error {
			if pod, isPod := o.(*corev1.Pod); isPod {
				pod.Spec.SecurityContext.SELinuxOptions = &corev1.SELinuxOptions{Level: level}
			}
			return nil
		}
		given("")(a)
		a.validate = before
	}
}

func leaveUnusedData(a *admin) {
	claim := a.claimOf(a.follower())
	storage.SetUnusedData(claim, []storage.UnusedData{{Directory: storage.SharedDirectory(9)}})
	a.must(a.store.Update(a.t.Context(), claim))
}

func (a *admin) isCleanedUp() bool {
	hasUnused := func(claim *corev1.PersistentVolumeClaim) bool { return len(storage.UnusedDataOf(claim)) > 0 }
	return !slices.ContainsFunc(stored[*corev1.PersistentVolumeClaim](a.world), hasUnused)
}

func seLinuxLevelOf(pod *corev1.Pod) string {
	if options := pod.Spec.SecurityContext.SELinuxOptions; options != nil {
		return options.Level
	}
	return ""
}

// forbidRelabeling fails the test if a recovery Pod would take a volume from a member that runs.
func forbidRelabeling(a *admin) {
	a.validate = func(o client.Object) error {
		pod, isPod := o.(*corev1.Pod)
		if !isPod || !resource.IsRecoveryPod(pod) {
			return nil
		}
		for _, other := range stored[*corev1.Pod](a.world) {
			etcd := memberpod.EtcdStatus(other)
			sharesVolume := etcd != nil && etcd.State.Running != nil && slices.Equal(memberpod.PVCsOf(pod), memberpod.PVCsOf(other))
			if level := seLinuxLevelOf(pod); sharesVolume && (level == "" || level != seLinuxLevelOf(other)) {
				a.t.Errorf("%s with the level %q takes the volume of %s with %q", pod.Name, level, other.Name, seLinuxLevelOf(other))
			}
		}
		return nil
	}
}

func refuseSELinuxLevels(a *admin) {
	a.validate = func(o client.Object) error {
		if pod, isPod := o.(*corev1.Pod); isPod && seLinuxLevelOf(pod) != "" {
			return kubetest.Forbidden("pods", "denied by a policy")
		}
		return nil
	}
}

func TestRecoveryPodsHaveTheSELinuxLevelOfTheirMember(t *testing.T) {
	for name, start := range map[string]action{"own level": given(""), "foreign level": membersWithLevel("s0:c1,c2")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAdmin(t)
			inOrder(seLinuxNodes, start, forbidRelabeling, leaveUnusedData, quotaOfPVCs(3))(a)
			a.expectWithin(time.Minute, "the unused data is deleted", a.isCleanedUp)
			a.expectSELinuxWarning("restore demo --in-place --from present", "")
			restoreInPlace(a.world)
			a.verifyRecovery()
		})
	}
}

func TestCleanupWaitsUntilTheMemberHasAnSELinuxLevel(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(seLinuxNodes, membersWithLevel(""), forbidRelabeling, leaveUnusedData, (*admin).wait)(a)
	if risks := a.status().Risks; a.isCleanedUp() || !slices.Contains(risks, "CleanupDeferred") {
		t.Fatalf("the cleanup is not deferred; the risks are %v", risks)
	}
	for _, m := range a.members() {
		if seLinuxLevelOf(a.podOf(m.Name)) != "" {
			t.Errorf("%s was restarted for its level", m.Name)
		}
	}
	a.expectSELinuxWarning("restore demo --in-place --from pvc://backups/demo.db", "only if it gets no new volume")
	warning := a.expectSELinuxWarning("restore demo --in-place --from present", "is verified. To give them a level")
	_, advice, _ := strings.Cut(warning, "kubectl etcd ")
	kubectlEtcd(advice)(a)
	a.wait()
	a.expectWithin(time.Minute, "the unused data is deleted", a.isCleanedUp)
	a.expectSELinuxWarning("restore demo --in-place --from present", "")
	a.verify()
}

func TestMembersNeedNoLevelOnNodesWithoutSELinux(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(membersWithLevel(""), leaveUnusedData)(a)
	a.expectWithin(time.Minute, "the unused data is deleted", a.isCleanedUp)
	a.expectSELinuxWarning("restore demo --in-place --from present", "")
}

func TestSurvivorWithoutAnSELinuxLevelIsReadOnlyOnRequest(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(seLinuxNodes, membersWithLevel(""), forbidRelabeling)(a)
	survivor := a.follower()
	acked := slices.Clone(a.writer.acked)
	a.loseQuorumBehind(survivor)
	a.wait()
	a.expectSELinuxWarning("recover demo -o json", survivor)
	a.validate = nil
	a.expectSELinuxWarning("recover demo --yes", survivor)
	a.requireRecovered(acked)
}

func TestRestoreWarnsAboutOrphanedMembersWithoutAnSELinuxLevel(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(seLinuxNodes, membersWithLevel(""), (*admin).wait)(a)
	for _, m := range a.members() {
		m.OwnerReferences = nil
		a.must(a.store.Update(t.Context(), &m))
	}
	c := a.cluster()
	c.Finalizers = nil
	a.must(a.store.Update(t.Context(), c))
	a.must(a.store.Delete(t.Context(), c))
	a.expectSELinuxWarning("restore demo --from volumes --version "+c.Spec.Version, a.members()[0].Name)
}

func TestCleanupPodNeverOmitsTheSELinuxLevelOfItsMember(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(given(""), refuseSELinuxLevels, leaveUnusedData, (*admin).wait)(a)
	if a.isCleanedUp() || !strings.Contains(a.message(), "denied by a policy") {
		t.Fatalf("the cleanup does not wait for the policy: %s", a.message())
	}
	inOrder(kubectlEtcd("restart demo"), (*admin).wait)(a)
	a.expectWithin(time.Minute, "a restart ends the wait", func() bool { return a.ready() && a.isCleanedUp() })
}

func TestMembersRestartUnderAPolicyAgainstSELinuxLevels(t *testing.T) {
	t.Parallel()
	a := newAdmin(t)
	inOrder(given(""), refuseSELinuxLevels, kubectlEtcd("restart demo"), (*admin).wait, leaveUnusedData)(a)
	a.expectWithin(time.Minute, "the members serve without unused data", func() bool { return a.ready() && a.isCleanedUp() })
	restoreInPlace(a.world)
	a.verifyRecovery()
}

// expectSELinuxWarning runs a command, and returns its warning. An empty text means that there must be none.
func (a *admin) expectSELinuxWarning(args, text string) string {
	a.t.Helper()
	var stderr strings.Builder
	_, err := a.runPluginWith(&stderr, args)
	a.must(err)
	warning, _, _ := strings.Cut(stderr.String(), "\n")
	if strings.Contains(warning, "SELinux") != (text != "") || !strings.Contains(warning, text) {
		a.t.Fatalf("kubectl etcd %s prints %q, want a warning with %q", args, stderr.String(), text)
	}
	return warning
}
