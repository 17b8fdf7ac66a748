//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// joinSubchart upgrades the application in each stage. Its etcd has the Job that removes other members, and would restart.
func joinSubchart(t *testing.T) {
	m := newMove(t, testbed.Namespace(t))
	m.chart = parentChart
	m.installScripted(3, "preUpgradeJob.enabled=true")
	written := m.writeOnNewConnections()
	upgrade := func() {
		m.expectUpgradesRefused()
		before := written.Load()
		m.await("a new connection writes", func() { m.Expect(written.Load()).To(gomega.BeNumerically(">", before+1)) })
	}

	m.run()
	upgrade()
	m.await("the status shows the join", func() {
		m.Expect(m.runPlugin("status", m.name)).To(gomega.ContainSubstring("JOINING   learner at most"))
	})
	t.Log(m.runPlugin("status", m.name))
	m.onOutput = func(text string) {
		if regexp.MustCompile(`switch the old Services|stop and remove the old|stopping etcd-1`).MatchString(text) {
			upgrade()
		}
	}
	m.runPrinted("etcd-migrate join", noDNSWait)
	m.onOutput = nil
	m.Expect(m.output.String()).NotTo(gomega.ContainSubstring("uninstall"))
	m.Expect(m.get().Spec.Auth.SignedTokens.Lifetime.Duration).To(gomega.Equal(time.Hour))
	members := m.memberNames()
	upgrade()
	m.Expect(m.takeOwnership("--no-hooks")).To(gomega.MatchError(gomega.ContainSubstring("etcd-migrate join")))

	m.runPrinted("helm upgrade")
	m.expectApplicationServed()
	m.expectReachable(m.podNames(3)...)
	m.repairService()
	m.awaitReady(3)
	m.Expect(m.memberNames()).To(gomega.Equal(members))
	m.expectMembers(3)
}

// joinWithoutPolicy lets an upgrade by Helm 3 take the Services back, just after the command has moved them.
func joinWithoutPolicy(t *testing.T) {
	m := newMove(t, testbed.Namespace(t))
	m.helmProgram = helm3
	m.installScripted(3)
	m.writeOnNewConnections()
	m.run()
	m.expectUpgradesRefused()
	m.exemptFromPolicies()
	m.onOutput = func(text string) {
		if strings.Contains(text, "stop and remove the old") {
			m.mayLoseLeader.Store(true) // the upgrade restarts the old members
			m.await("the upgrade passes", func() { m.Expect(m.takeOwnership()).To(gomega.Succeed()) })
			m.Expect(m.oldService().Spec.Selector).To(gomega.HaveKey("app.kubernetes.io/component"))
		}
	}
	m.run("--finish", noDNSWait)
	m.uninstall(3)
	m.expectMembers(3)
	m.expectClientsUnharmed()
}

func (m *move) exemptFromPolicies() {
	m.t.Helper()
	match := func(resources string) {
		for _, name := range []string{"etcd-operator-old-etcd", "etcd-operator-old-release"} {
			binding := &admissionv1.ValidatingAdmissionPolicyBinding{Name: name}
			patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"matchResources":`+resources+`}}`))
			m.Expect(testbed.Patch(context.Background(), binding, patch)).To(gomega.Succeed())
		}
	}
	m.t.Cleanup(func() { match("null") })
	match(fmt.Sprintf(`{"namespaceSelector":{"matchExpressions":[{"key":%q,"operator":"NotIn","values":[%q]}]}}`,
		corev1.LabelMetadataName, m.namespace))
}

// joinAfterRemedy removes the preStop hook with the command that the plan prints. The restarts outlast the DNS cache, as
// they do with the probes of the Bitnami chart.
func joinAfterRemedy(t *testing.T) {
	m := newScriptedMove(t, 3, "removeMemberOnContainerTermination=true", "readinessDelay=35")
	m.expectObstacle("preStop hook")
	m.runPrinted("helm upgrade")
	m.Expect(testbed.Kubectl(t, "rollout", "status", "statefulset/etcd", "--namespace="+m.namespace, "--timeout="+waitLimit.String())).
		Error().NotTo(gomega.HaveOccurred())
	m.run()
	m.Expect(testbed.Delete(m.ctx, &corev1.Pod{ObjectMeta: m.objectNamed("etcd-2")})).To(gomega.Succeed())
	m.awaitOldPods(3)
	m.expectReachable(m.podNames(3)...)
	m.expectMembers(4)
	m.awaitAcks(m.load, 10)
	// The watch may have ended: the hook has removed the leader, and a client whose login meets an election gives its watches up.
	m.await("every write is there", func() { m.failOnVerdict(m.load.Verify(m.ctx, (*m.addresses.Load())[0]), "journal") })
	t.Logf("longest gap %s", m.load.Journal.TakeGap().Took)
}

// takeOwnership upgrades the release as Flux does.
func (m *move) takeOwnership(flags ...string) error {
	if m.helmProgram == helm4 {
		flags = append(flags, "--force-conflicts")
	}
	return m.helm(append([]string{"upgrade", "old", m.chart, "--reuse-values", "--take-ownership"}, flags...)...)
}

func (m *move) expectUpgradesRefused() {
	m.t.Helper()
	m.Expect(m.helm("upgrade", "old", m.chart, "--reuse-values")).To(gomega.MatchError(gomega.ContainSubstring("invalid ownership")))
	m.Expect(m.takeOwnership()).To(gomega.MatchError(gomega.ContainSubstring("etcd-migrate join")))
}

// runPrinted runs the last printed command that begins with these words. A shell runs those of Helm.
func (m *move) runPrinted(words string, more ...string) {
	m.t.Helper()
	found := regexp.MustCompile("[\"`]("+words+" [^\"`]+)[\"`]").FindAllStringSubmatch(m.output.String(), -1)
	m.Expect(found).NotTo(gomega.BeEmpty(), words)
	command := found[len(found)-1][1]
	if args, is := strings.CutPrefix(command, "etcd-migrate "); is {
		more = append(more, "--kubeconfig="+testbed.Kubeconfig())
		m.Expect(m.migrate(m.ctx, append(strings.Fields(args), more...))).To(gomega.Succeed())
		return
	}
	programs, err := filepath.Abs("../../" + filepath.Dir(m.helmProgram))
	m.Expect(err).NotTo(gomega.HaveOccurred())
	shell := exec.CommandContext(m.ctx, "bash", "-c", strings.Replace(command, "CHART", m.chart, 1))
	shell.Env = append(os.Environ(), "KUBECONFIG="+testbed.Kubeconfig(), "PATH="+programs+":"+os.Getenv("PATH"))
	m.Expect(runProgram(shell)).To(gomega.Succeed())
}

// writeOnNewConnections starts a client that opens a connection for each write, and returns the number of its acknowledged ones.
// An open connection would hide a Service without endpoints.
func (m *move) writeOnNewConnections() *atomic.Int64 {
	var written atomic.Int64
	ended := make(chan time.Duration)
	go func() {
		var longest time.Duration
		for last := time.Now(); m.ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			if m.writeOnce(fmt.Sprint(written.Load())) == nil {
				written.Add(1)
				longest, last = max(longest, time.Since(last)), time.Now()
			}
		}
		ended <- longest
	}()
	m.t.Cleanup(func() { m.t.Logf("longest gap between writes on new connections: %s", <-ended) })
	return &written
}

func (m *move) writeOnce(value string) error {
	etcd, err := m.connect(*m.addresses.Load()...)
	if err != nil {
		return err
	}
	defer etcd.Close()
	ctx, end := context.WithTimeout(m.ctx, 5*time.Second)
	defer end()
	_, err = etcd.Put(ctx, "fresh", value)
	return err
}

// expectApplicationServed requires that the address and the password that the application has got are those of etcd.
func (m *move) expectApplicationServed() {
	m.t.Helper()
	settings, secret := &corev1.ConfigMap{}, &corev1.Secret{}
	m.Expect(testbed.Get(m.ctx, client.ObjectKey{Namespace: m.namespace, Name: "application"}, settings)).To(gomega.Succeed())
	m.Expect(testbed.Get(m.ctx, client.ObjectKey{Namespace: m.namespace, Name: settings.Data["secret"]}, secret)).To(gomega.Succeed())
	m.Expect(string(secret.Data[settings.Data["key"]])).To(gomega.Equal(m.login.password))
	m.expectReachable(strings.Replace(settings.Data["address"], ".cluster.local", "", 1)) // the dialer adds it
	m.expectClientsUnharmed()
}

// repairService lets the selector change as it would without the admission policy, and follows the advice of doctor.
func (m *move) repairService() {
	m.t.Helper()
	merge := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"selector":{"app.kubernetes.io/component":"etcd"}}}`))
	m.Expect(testbed.Patch(m.ctx, m.oldService(), merge)).To(gomega.MatchError(gomega.ContainSubstring("could cut its clients off")))
	m.Expect(testbed.Delete(m.ctx, m.oldService())).To(gomega.MatchError(gomega.ContainSubstring("could cut its clients off")))
	m.Expect(testbed.Patch(m.ctx, m.oldService(), merge, client.FieldOwner("etcd-migrate"))).To(gomega.Succeed())
	m.await("the operator reports it", func() { m.Expect(m.get().Status.Risks).To(gomega.ContainElement("OldServiceAstray")) })
	report, _ := m.tryPlugin("doctor", m.name) // it has findings
	m.t.Log(report)
	m.output.Reset()
	m.output.WriteString(`"` + regexp.MustCompile(`etcd-migrate .* --apply`).FindString(report) + `"`)
	m.runPrinted("etcd-migrate join")
	m.expectReachable(*m.addresses.Load()...)
	m.await("the operator reports no more", func() { m.Expect(m.get().Status.Risks).NotTo(gomega.ContainElement("OldServiceAstray")) })
}

// TestJoinsOfAReleaseAreFinishedAndUndone lets the released operator and the released command begin two joins.
func TestJoinsOfAReleaseAreFinishedAndUndone(t *testing.T) {
	deployRelease(t, releasedWithArchives)
	finished, undone := newScriptedMove(t, 1), newScriptedMove(t, 1)
	tree, err := exec.Command("../../hack/unpack-release.sh", releasedWithArchives).Output()
	finished.Expect(err).NotTo(gomega.HaveOccurred())
	program := filepath.Join("../..", strings.TrimSpace(string(tree)), "bin/etcd-migrate")
	before := undone.oldService()
	for _, m := range []*move{finished, undone} {
		m.Expect(runProgram(exec.CommandContext(m.ctx, program, m.arguments(testbed.Kubeconfig())...))).To(gomega.Succeed())
	}
	upgradeWithoutRestarts(t, finished.cluster, undone.cluster)

	undone.run("--undo")
	undone.Expect(undone.oldService()).To(gomega.Equal(before))
	undone.expectMembers(1)
	undone.expectClientsUnharmed()

	finished.run("--finish", noDNSWait)
	finished.uninstall(1)
	o := finished.awaitReady(3)
	finished.Expect(o.Spec.Auth.SignedTokens).NotTo(gomega.BeNil())
	finished.Expect(finished.oldService().Labels).To(gomega.HaveKey(v1alpha2.LabelJoinedInto))
	finished.expectClientsUnharmed()
}
