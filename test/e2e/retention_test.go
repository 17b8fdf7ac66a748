//go:build e2e

package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/diagnose"
	"github.com/cozystack/etcd-operator/internal/identity"
)

func deletedWithVolumes(o *v1alpha2.EtcdCluster) {
	o.Spec.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{WhenDeleted: v1alpha2.VolumeDelete}
}

// giveUpVolumes lets the PVCs and the CAs be deleted with the cluster.
func (c *cluster) giveUpVolumes() {
	c.t.Helper()
	c.change(deletedWithVolumes)
	c.await("the cluster owns its PVCs and Secrets", func() {
		var secrets corev1.SecretList
		c.Expect(testbed.List(c.ctx, &secrets, c.selectOwn()...)).To(gomega.Succeed())
		isRetained := gomega.HaveField("OwnerReferences", gomega.BeEmpty())
		c.Expect(secrets.Items).NotTo(gomega.ContainElement(isRetained))
		c.Expect(c.claims()).NotTo(gomega.ContainElement(isRetained))
	})
}

// runKubectlLines runs printed kubectl commands that are joined by &&.
func (c *cluster) runKubectlLines(commands string) {
	c.t.Helper()
	for command := range strings.SplitSeq(commands, "&&") {
		c.runKubectl(strings.Fields(command)[1:])
	}
}

func (c *cluster) runKubectl(args []string) {
	c.t.Helper()
	if args[0] == "etcd" {
		c.runPlugin(args[1:]...)
	} else {
		c.Expect(testbed.Kubectl(c.t, args...)).Error().NotTo(gomega.HaveOccurred())
	}
}

func (c *cluster) clientCA() []byte {
	c.t.Helper()
	var secret corev1.Secret
	key := client.ObjectKey{Namespace: c.namespace, Name: identity.CASecretName(c.name, identity.ClientPlane)}
	c.Expect(testbed.Get(c.ctx, key, &secret)).To(gomega.Succeed())
	return secret.Data[corev1.TLSCertKey]
}

func (c *cluster) retainedData(args ...string) []diagnose.RetainedData {
	c.t.Helper()
	var report diagnose.ReportList
	out, _ := c.tryPlugin(append([]string{"doctor", "-o", "json"}, args...)...) // findings set the exit code
	c.Expect(json.Unmarshal([]byte(out), &report)).To(gomega.Succeed(), out)
	return report.Retained
}

// newUnwatchedCluster is newCluster without the check of its invariants, which a deletion would break.
func newUnwatchedCluster(t *testing.T, options ...option) *cluster {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	c.create(options...)
	return c
}

func TestDataAndCAOutliveTheirCluster(t *testing.T) {
	parallel(t, 2)
	manifest := []option{replicas(2), autoTLS, func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.ReplacedVolumeTTLSeconds = new(int64(0)) }}
	c := newUnwatchedCluster(t, manifest...)
	c.awaitReady(2)
	c.put("kept", "yes")
	ca, old := c.clientCA(), c.claims()
	c.deleteWith("background")

	c.create(manifest...)
	c.runOffer("start with the data of the previous cluster")
	c.awaitReady(2)
	c.Expect(c.value("kept")).To(gomega.Equal("yes"))
	c.Expect(c.clientCA()).To(gomega.Equal(ca))
	c.await("the earlier volumes have expired", func() {
		c.Expect(c.claims()).To(gomega.HaveLen(2))
		c.Expect(c.claims()).NotTo(gomega.ContainElement(gomega.HaveField("Name", old[0].Name)))
	})
}

func TestRestoreFromVolumesFitsIntoAFullQuota(t *testing.T) {
	parallel(t, 3)
	c := newUnwatchedCluster(t)
	c.awaitReady(3)
	c.put("kept", "yes")
	testbed.LeaveRoomForVolumes(t, c.namespace, 0)
	c.deleteWith("background")

	c.create()
	c.runOffer("start with the data of the previous cluster")
	const advice = "raise the quota by one PVC, or run: "
	c.awaitNotReady("", advice)
	_, commands, _ := strings.Cut(condition(c.get(), v1alpha2.ConditionReady), advice)
	c.runKubectlLines(commands)
	c.awaitReady(3)
	c.Expect(c.value("kept")).To(gomega.Equal("yes"))
}

func TestStartingEmptyDeletesNothing(t *testing.T) {
	parallel(t, 1)
	manifest := []option{replicas(1), func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.ReplacedVolumeTTLSeconds = new(int64(0)) }}
	c := newUnwatchedCluster(t, manifest...)
	c.awaitReady(1)
	c.put("of", "the first")
	first := c.claims()[0].Name
	c.Expect(c.retainedData()).To(gomega.BeEmpty())
	c.deleteWith("foreground")

	c.create(manifest...)
	c.runOffer("start empty")
	c.awaitReady(1)
	c.Expect(c.value("of")).To(gomega.BeEmpty())
	c.Expect(c.retainedData(c.name)).To(gomega.ConsistOf(gomega.HaveField("Volumes", []string{first})))
	c.deleteWith("foreground")

	c.create(manifest...)
	c.awaitNotReady("VolumesRetained", "--from volume/"+first+" --apply")
	c.runPlugin("restore", c.name, "--from", "volume/"+first, "--apply")
	c.awaitReady(1)
	c.Expect(c.value("of")).To(gomega.Equal("the first"))
	c.deleteWith("foreground")

	for left := c.retainedData(); len(left) > 0; left = c.retainedData() { // the CAs go with the last PVCs
		c.runKubectlLines(left[len(left)-1].DeleteCommand)
	}
	c.Expect(inventory(t, c.namespace)).NotTo(gomega.ContainElement(gomega.MatchRegexp("^(secret|persistentvolumeclaim)/")))
}
