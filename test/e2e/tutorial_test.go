//go:build e2e

package e2e

import (
	"slices"
	"testing"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

const tutorialPage = "../tutorial.md"

// TestTutorialWorksAsPrinted does not wait for the operator between the sections: the page's commands have to do that.
func TestTutorialWorksAsPrinted(t *testing.T) {
	parallel(t, 4)
	r := newTutorialReader(t)
	w := &busyCluster{cluster: r.cluster}
	kubeconfig := r.enter("cksum kubeconfig")

	r.paste("create-a-cluster", gomega.Succeed())
	r.expectMembersRun("3.5.35")
	created := r.identity()
	r.paste("write-a-key", gomega.Succeed())

	lost := slices.Min(r.memberNames())
	r.paste("lose-a-member", gomega.Succeed())
	r.expectMembersRun("3.5.35")
	r.Expect(w.replacements()).To(gomega.ConsistOf(gomega.MatchRegexp("^%s Volume(Missing|Terminating)$", lost)))
	w.expectSurvivors(created, lost)
	healed := r.identity()

	r.paste("upgrade-to-36", gomega.Succeed())
	r.expectMembersRun("3.6.16")
	w.expectSurvivors(healed)

	r.paste("try-38", gomega.MatchError("exit status 1"))
	r.Expect(r.get().Spec.Version).To(gomega.Equal("3.6.16"))

	r.paste("back-up", gomega.Succeed())
	r.paste("restore", gomega.Succeed())
	r.expectMembersRun("3.6.16")
	r.Expect(r.get().Status.ClusterID).NotTo(gomega.Equal(created.ClusterID))
	for _, name := range r.memberNames() {
		r.Expect(healed.Members).NotTo(gomega.HaveKey(name))
		r.Expect(r.enter("kubectl -n tutorial exec " + name + " -- etcdctl get greeting")).To(gomega.Equal("greeting\nhello\n"))
	}

	const volumes = `kubectl get pv -o jsonpath='{.items[?(@.spec.claimRef.namespace=="tutorial")].metadata.name}'`
	r.Expect(r.enter(volumes)).NotTo(gomega.BeEmpty())
	r.paste("clean-up", gomega.Succeed())
	r.expectNoNamespace()
	r.await("the PersistentVolumes are gone", func() { r.Expect(r.enter(volumes)).To(gomega.BeEmpty()) })
	r.Expect(r.enter("cksum kubeconfig")).To(gomega.Equal(kubeconfig))
	r.Expect(r.enter("ls")).To(gomega.Equal("kubeconfig\n"))
	r.Expect(r.remaining).To(gomega.BeEmpty(), "sections whose commands did not run")
}

// tutorialReader has installed the operator, and pastes the tutorial from top to bottom.
type tutorialReader struct {
	*reader
	remaining []*manual.Section
}

func newTutorialReader(t *testing.T) *tutorialReader {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: "tutorial", name: "demo"}
	c.secured.Store(true)
	sections, err := manual.Read(tutorialPage)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	r := &tutorialReader{reader: &reader{cluster: c, dir: t.TempDir()}}
	r.remaining = slices.DeleteFunc(sections, func(s *manual.Section) bool { return len(s.Scripts) == 0 || s.Link == tutorialPage+"#install" })
	r.useContexts(nil)
	r.enter("kubectl config set-context --current --namespace=does-not-exist") // a command without -n has to fail
	r.expectNoNamespace()
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(testbed.Kubectl(t, "describe", "etcdclusters,etcdmembers,etcdsnapshots,pods,pvc", "--namespace="+c.namespace))
		}
		c.Expect(testbed.Kubectl(t, "delete", "namespace", c.namespace, "--ignore-not-found", "--timeout="+waitLimit.String())).
			Error().NotTo(gomega.HaveOccurred())
	})
	c.watchInvariants()
	return r
}

// paste runs the code blocks of the next section, and compares their output with the page.
func (r *tutorialReader) paste(anchor string, exit types.GomegaMatcher) {
	r.t.Helper()
	r.Expect(r.remaining).NotTo(gomega.BeEmpty(), "the page ends before %s", anchor)
	section := r.remaining[0]
	r.remaining = r.remaining[1:]
	r.Expect(section.Link).To(gomega.Equal(tutorialPage + "#" + anchor))
	for _, script := range section.Scripts {
		r.Expect(script.Text).NotTo(gomega.ContainSubstring("#"), "an interactive zsh has no comments")
		out, err := r.tryLine(script.Text)
		r.t.Logf("%s\n%s", script.Text, out)
		r.Expect(err).To(exit, anchor)
		r.Expect(script.Matches(out)).To(gomega.BeTrue(), "%s: the output lacks:\n%s", anchor, script.Output)
	}
}

// expectMembersRun verifies that three voters respond over TLS with this version.
func (r *tutorialReader) expectMembersRun(version string) {
	r.t.Helper()
	all, err := r.endpoints(r.ctx)
	r.Expect(err).NotTo(gomega.HaveOccurred())
	r.Expect(all).To(gomega.HaveLen(3))
	for _, one := range all {
		status, err := r.dial(one).Status(r.callContext(), one)
		r.Expect(err).NotTo(gomega.HaveOccurred(), one)
		r.Expect(status.Version).To(gomega.Equal(version), one)
		r.Expect(status.IsLearner).To(gomega.BeFalse(), one)
	}
}

func (r *tutorialReader) expectNoNamespace() {
	r.t.Helper()
	r.Expect(r.enter("kubectl get namespace tutorial --ignore-not-found")).To(gomega.BeEmpty(), "the namespace must not exist")
}
