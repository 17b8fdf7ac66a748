//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
)

func TestQuickstartPassesBesideAnotherKindNamedEtcd(t *testing.T) {
	parallel(t, 5)
	g := gomega.NewWithT(t)
	const definition = "testdata/crd-of-another-etcd.yaml"
	g.Expect(testbed.Kubectl(t, "apply", "-f", definition)).Error().NotTo(gomega.HaveOccurred())
	t.Cleanup(func() { g.Expect(testbed.Kubectl(t, "delete", "-f", definition)).Error().NotTo(gomega.HaveOccurred()) })
	g.Expect(testbed.Kubectl(t, "wait", "--for=condition=Established", "-f", definition)).Error().NotTo(gomega.HaveOccurred())

	// With the testbed's own kubeconfig, the script would deploy the operator again, while other tests run.
	home := t.TempDir()
	config, err := testbed.Kubectl(t, "config", "view", "--flatten")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(os.WriteFile(filepath.Join(home, "config"), []byte(config), 0o600)).To(gomega.Succeed())

	script := exec.CommandContext(t.Context(), "../../hack/quickstart.sh")
	script.Env = append(os.Environ(),
		"KUBECONFIG="+filepath.Join(home, "config"),
		"KUBECACHEDIR="+home, // an older cache does not know the other kind
		"PATH="+testbed.Programs()+":"+os.Getenv("PATH"),
		"QUICKSTART_NAMESPACE="+testbed.Namespace(t),
		"ETCD_VERSION="+etcdVersion,
		"IMG=",
	)
	out, err := script.CombinedOutput()
	g.Expect(err).NotTo(gomega.HaveOccurred(), "%s", out)
}
