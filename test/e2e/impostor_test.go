//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/impostor"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestTenantWithAnImpostorHarmsNoNeighbor lets twenty clusters of one namespace join a Pod that gives bad answers. A cluster in another
// namespace loses a volume before that, and one meanwhile.
func TestTenantWithAnImpostorHarmsNoNeighbor(t *testing.T) {
	w := newBusyCluster(t, 3, manyReplacements)
	heal := func() time.Duration {
		began, victim := time.Now(), w.memberNames()[0]
		w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })
		return time.Since(began).Round(100 * time.Millisecond)
	}
	before, usual := operatorProcesses(w.cluster), heal()

	kinds := []string{"empty", "huge", "crowded", "slow", "endless", "restless"}
	namespace := testbed.Namespace(t)
	address := startImpostor(t, namespace, kinds)
	var joins []*cluster
	for n := range 20 {
		kind := n % len(kinds)
		c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: namespace, name: fmt.Sprint(kinds[kind], "-", n)}
		c.create(func(o *v1alpha2.EtcdCluster) {
			o.Spec.Join = &v1alpha2.JoinSpec{Endpoints: []string{fmt.Sprintf("http://%s:%d", address, 3000+kind)}, ClusterID: impostor.ClusterID}
		})
		joins = append(joins, c)
	}
	for _, c := range joins {
		c.awaitCondition(v1alpha2.ConditionReady, "False")
	}
	for _, c := range joins[:3] {
		c.await("the status names the bad answer", func() {
			c.Expect(c.get().Status.Join).To(gomega.HaveField("Obstacle", gomega.ContainSubstring("invalid response")))
		})
	}

	beside := heal()
	resident, err := testbed.OperatorResident(t.Context())
	w.Expect(err).NotTo(gomega.HaveOccurred())
	t.Logf("the neighbor healed in %s, and in %s without the impostor; the operator has %d MiB", beside, usual, resident>>20)
	w.Expect(operatorProcesses(w.cluster)).To(gomega.Equal(before), "the operator has restarted")
	w.stopAndVerify(w.load)
}

// operatorProcesses returns the IDs of the operator's containers.
func operatorProcesses(c *cluster) map[string]bool {
	pods, err := testbed.OperatorPods(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	ids := map[string]bool{}
	for _, p := range pods {
		ids[p.Status.ContainerStatuses[0].ContainerID] = true
	}
	return ids
}

// startImpostor runs bed/impostor in a Pod, and returns its address.
func startImpostor(t *testing.T, namespace string, kinds []string) (address string) {
	const image = "localhost/impostor:dev"
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: namespace}
	program := filepath.Join(t.TempDir(), "impostor")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./bed/impostor")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	c.Expect(err).NotTo(gomega.HaveOccurred(), "%s", out)
	c.Expect(testbed.Image(t, image, program+"=/impostor")).To(gomega.Succeed())
	ownIP := &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "status.podIP"}}
	pod := &corev1.Pod{Namespace: namespace, Name: "impostor"}
	pod.Spec.Containers = []corev1.Container{{
		Name: "impostor", Image: image, Command: []string{"/impostor"}, Args: kinds, Env: []corev1.EnvVar{{Name: "POD_IP", ValueFrom: ownIP}},
		SecurityContext: &corev1.SecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(65532)), AllowPrivilegeEscalation: new(false),
			Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
	}}
	c.Expect(testbed.Create(c.ctx, pod)).To(gomega.Succeed())
	c.await("the impostor runs", func() {
		pod = c.pod(pod.Name)
		c.Expect(pod.Status.Phase).To(gomega.Equal(corev1.PodRunning))
	})
	return pod.Status.PodIP
}
