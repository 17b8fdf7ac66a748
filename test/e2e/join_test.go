//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// TestRunningEtcdIsJoined moves each kind of etcd under the operator, while clients write, watch and hold a lease. Run one source with
// -run TestRunningEtcdIsJoined/machines.
func TestRunningEtcdIsJoined(t *testing.T) {
	// Only these two get an administrator's consent.
	ofMachines, from, to := testbed.Namespace(t), testbed.Namespace(t), testbed.Namespace(t)
	allowJoins(t, ofMachines+"="+hostAddress+"/32,"+to+"="+from)
	for name, test := range map[string]func(*testing.T){
		"single": joinSingleMember, "killed": joinWithKills, "undone": undoEachStage, "certificates": joinUnderAPIServer, "pods": joinBarePods,
		"subchart":    joinSubchart,
		"unprotected": joinWithoutPolicy,
		"remedy":      joinAfterRemedy,
		"lost":        recoverFromLearner,
		"machines":    func(t *testing.T) { joinMachines(newMove(t, ofMachines)) },
		"namespace":   func(t *testing.T) { joinOwnCluster(newMove(t, to), from) },
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t, 4) // they all run only for a short time
			test(t)
		})
	}
}

func joinSingleMember(t *testing.T) {
	m := newScriptedMove(t, 1, "preUpgradeJob.enabled=true")
	m.run()
	m.expectUpgradesRefused()
	m.Expect(m.helm("uninstall", "old")).To(gomega.HaveOccurred())
	m.awaitOldPods(1)
	m.run("--finish")
	m.runPrinted("helm uninstall")
	m.expectReachable(m.podNames(1)...)
	m.Expect(m.helm("install", "old", m.chart, "--take-ownership", "--set=image="+scriptedImage)).
		To(gomega.MatchError(gomega.ContainSubstring("would start the etcd again")))
	m.expectManaged()
}

func joinWithKills(t *testing.T) {
	m := newScriptedMove(t, 3)
	m.runKilled(nil)
	m.runKilled(nil, "--finish", noDNSWait)
	m.Expect(m.killedIn).To(gomega.Equal([]v1alpha2.JoinStage{v1alpha2.JoinLearn, v1alpha2.JoinVote, v1alpha2.JoinOwn}))
	m.uninstall(3)
	m.expectManaged()
}

// undoEachStage uses members that remove themselves when they stop, as those of the Bitnami chart before version 11 do.
func undoEachStage(t *testing.T) {
	m := newScriptedMove(t, 3, "removeMemberOnContainerTermination=true")
	m.expectObstacle("--set removeMemberOnContainerTermination=false")
	before, set := m.oldService().Spec, &appsv1.StatefulSet{}
	size := func() int32 {
		m.Expect(testbed.Get(m.ctx, client.ObjectKey{Namespace: m.namespace, Name: "etcd"}, set)).To(gomega.Succeed())
		return *set.Spec.Replicas
	}
	m.killedIn = []v1alpha2.JoinStage{v1alpha2.JoinLearn, v1alpha2.JoinVote, v1alpha2.JoinOwn} // joinWithKills has these
	for _, isFarEnough := range []func() bool{
		func() bool { return true },
		func() bool { return !maps.Equal(m.oldService().Spec.Selector, before.Selector) },
		func() bool { return size() == 2 },
	} {
		m.run("--force")
		m.runKilled(isFarEnough, "--finish")
		t.Logf("undoing the stage %s", m.get().Spec.Join.Stage)
		m.runKilled(nil, "--undo")
		m.Expect(m.oldService().Spec).To(gomega.Equal(before))
		m.Expect(m.helm("upgrade", "old", m.chart, "--reuse-values", "--dry-run=server")).To(gomega.Succeed())
		m.await("the new volumes are gone", func() { m.Expect(m.claims()).To(gomega.BeEmpty()) })
		m.expectMembers(int(size()))
		m.expectClientsUnharmed()
	}
}

// recoverFromLearner follows the manual after the old members are lost in the stage Learn. One of them runs on at first.
func recoverFromLearner(t *testing.T) {
	m := newScriptedMove(t, 3)
	m.run()
	m.awaitAcks(m.load, 10)
	m.Expect(m.load.Stop()).To(gomega.Succeed())
	kubectl := func(args ...string) {
		m.Expect(testbed.Kubectl(t, append(args, "--namespace="+m.namespace)...)).Error().NotTo(gomega.HaveOccurred())
	}
	kubectl("scale", "statefulset", "etcd", "--replicas=1")
	m.await("the loss is recorded", func() { m.Expect(m.get().Status.QuorumLoss).NotTo(gomega.BeNil()) })
	m.Expect(m.try(m.ctx, testbed.Kubeconfig(), "--undo")).To(gomega.MatchError(gomega.ContainSubstring("If the quorum is lost")))
	m.Expect(m.tryPlugin("recover", m.name, "--force")).Error().To(gomega.MatchError(gomega.ContainSubstring(`"join":null`)))

	kubectl("scale", "statefulset", "etcd", "--replicas=0")
	kubectl("patch", "etcdclusters.etcd-operator.cozystack.io", m.name, "--type=merge", "-p", `{"spec":{"join":null}}`)
	m.await("the learner is offered", func() { m.Expect(m.get().Status.QuorumLoss.Data).NotTo(gomega.BeNil()) })
	t.Log(m.runPlugin("recover", m.name, "--force", "--yes"))
	m.awaitReady(3)
	m.run("--finish")
	m.uninstall(3)
	m.await("the old Service has every write", func() { m.failOnVerdict(m.load.Verify(m.ctx, (*m.addresses.Load())[0]), "journal") })
}

func joinUnderAPIServer(t *testing.T) {
	m := newMove(t, testbed.Namespace(t))
	files := m.installWithCertificates()
	k, tenant := &kamaji{cluster: m.cluster}, &kamajiTenant{name: "tenant"}
	k.store.Spec.Endpoints = m.podNames(3)
	program, api := k.startTenant(tenant.name, files)
	tenant.api.Store(api)
	tenant.keepWriting(t)
	m.run()
	m.run("--finish")
	m.Expect(*m.get().Spec.Options.QuotaBackendBytes).To(gomega.BeEquivalentTo(3 << 30))
	m.Expect(testbed.Delete(m.ctx, &corev1.Secret{ObjectMeta: m.objectNamed("etcd-certs")})).To(gomega.Succeed()) // as kamaji-etcd's hook does
	m.uninstall(3)
	m.expectManaged()
	want := tenant.written.Load() + 2
	m.await("the API server writes", func() { m.Expect(tenant.written.Load()).To(gomega.BeNumerically(">=", want)) })
	expectNoRejectedCertificate(t, program)
	listed := fmt.Sprint(api.expect(m.cluster, http.StatusOK, tenantObjects, nil))
	for n := range want {
		m.Expect(listed).To(gomega.ContainSubstring("name:tenant-%d ", n))
	}
	t.Logf("slowest write of the API server: %s", time.Duration(tenant.longest.Load()))
}

func joinBarePods(t *testing.T) {
	m := newMove(t, testbed.Namespace(t))
	owner := m.createBarePods()
	m.expectObstacle(`{"spec":{"paused":true}}`)
	m.Expect(testbed.Patch(m.ctx, owner, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":true}}`)))).To(gomega.Succeed())
	m.run()
	m.run("--finish", noDNSWait)
	m.Expect(testbed.Delete(m.ctx, owner)).To(gomega.Succeed())
	m.expectManaged()
	m.expectReachable("etcd-a.etcd." + m.namespace + ".svc:2379")
}

func joinMachines(m *move) {
	machines := m.startMachines()
	m.run()
	m.onOutput = func(text string) {
		if strings.Contains(text, "give the clients") {
			all := append([]string{m.clientService().Spec.ClusterIP + ":2379"}, *m.addresses.Load()...)
			m.addresses.Store(&all)
			m.holder.SetEndpoints(all...)
		}
		for name, program := range machines {
			if strings.Contains(text, "STOP NOW") && strings.Contains(text, name) {
				program.Kill()
			}
		}
	}
	m.run("--finish")
	m.expectManaged()
}

func joinOwnCluster(m *move, from string) {
	old := &cluster{Gomega: m.Gomega, t: m.t, ctx: m.ctx, namespace: from, name: "old"}
	old.create(autoTLS)
	old.awaitReady(3)
	old.runPlugin("certificate", old.name, "shop")
	var secret corev1.Secret
	m.Expect(testbed.Get(m.ctx, client.ObjectKey{Namespace: from, Name: "old-client-shop"}, &secret)).To(gomega.Succeed())
	host := "old-client." + from + ".svc"
	m.useCertificate(secret.Data, host)
	m.source = from + "/etcdcluster/old"
	m.startClients(host + ":2379")
	others := []string{old.clientService().Spec.ClusterIP + ":2379", old.memberNames()[0] + ".old." + from + ".svc:2379"}
	m.run()
	m.deleteAndRestoreCA(identity.PeerPlane)
	m.deleteAndRestoreCA(identity.ClientPlane)
	m.run("--finish", noDNSWait)
	m.Expect(testbed.Delete(m.ctx, old.get())).To(gomega.Succeed())
	m.expectManaged()
	m.expectReachable(others...)
}

// deleteAndRestoreCA deletes the copy of an old CA, and runs the commands that the status prints.
func (m *move) deleteAndRestoreCA(plane identity.Plane) {
	m.t.Helper()
	ca := &corev1.Secret{ObjectMeta: m.objectNamed(identity.CASecretName(m.name, plane))}
	m.Expect(testbed.Get(m.ctx, client.ObjectKeyFromObject(ca), ca)).To(gomega.Succeed())
	m.Expect(testbed.Delete(m.ctx, ca)).To(gomega.Succeed())
	o := m.awaitCondition(v1alpha2.ConditionTLSReady, "False "+v1alpha2.ReasonSecretMissing)
	_, advice, _ := strings.Cut(meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionTLSReady).Message, "run: ")

	files := m.t.TempDir()
	m.Expect(os.WriteFile(filepath.Join(files, "ca.crt"), ca.Data[corev1.TLSCertKey], 0o600)).To(gomega.Succeed())
	m.Expect(os.WriteFile(filepath.Join(files, "ca.key"), ca.Data[corev1.TLSPrivateKeyKey], 0o600)).To(gomega.Succeed())
	programs, err := filepath.Abs("../../.testbed/bin")
	m.Expect(err).NotTo(gomega.HaveOccurred())
	shell(m.t, `cd "$1"; export KUBECONFIG=$2 PATH=$3:$PATH; `+advice, files, testbed.Kubeconfig(), programs)
	m.awaitCondition(v1alpha2.ConditionTLSReady, "True")
}

// allowJoins restarts the operator with an administrator's consent, until the test ends.
func allowJoins(t *testing.T, entries string) {
	t.Helper()
	flag, g := "--join-allow="+entries, gomega.NewWithT(t)
	edit := func(more ...string) {
		before := &appsv1.Deployment{}
		key := client.ObjectKey{Namespace: operatorNamespace, Name: "etcd-operator"}
		g.Expect(testbed.Get(context.Background(), key, before)).To(gomega.Succeed())
		after := before.DeepCopy()
		args := &after.Spec.Template.Spec.Containers[0].Args
		*args = append(slices.DeleteFunc(*args, func(arg string) bool { return strings.HasPrefix(arg, "--join-allow=") }), more...)
		g.Expect(testbed.Patch(context.Background(), after, client.MergeFrom(before))).To(gomega.Succeed())
		g.Expect(testbed.Kubectl(t, "rollout", "status", "deployment/etcd-operator", "--namespace="+operatorNamespace,
			"--timeout="+waitLimit.String())).Error().NotTo(gomega.HaveOccurred())
	}
	t.Cleanup(func() { edit() })
	edit(flag)
}
