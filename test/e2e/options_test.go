//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// expectOptionsInEffect verifies that the running etcd has the arguments in the spec of its Pod. etcd's metrics must also show the quota
// of 1 GB and the extensive metrics that fieldTests sets.
func (w *busyCluster) expectOptionsInEffect(p *corev1.Pod) {
	w.t.Helper()
	args := p.Spec.Containers[0].Args // arguments of the launcher, followed by -- and those of etcd
	w.Expect(commandLine(w.t, p)).To(gomega.ContainElements(args[slices.Index(args, "--")+1:]), p.Name)
	metrics := fetchMetrics(w.t, p)
	w.Expect(metrics).To(gomega.ContainSubstring("etcd_server_quota_backend_bytes 1e+09"), p.Name)
	w.Expect(metrics).To(gomega.ContainSubstring("grpc_server_handling_seconds_bucket"), p.Name)
}

// expectQuotaWarning expects a warning because etcd's quota is 1 GB on a volume of 1 GiB.
func (w *busyCluster) expectQuotaWarning() {
	w.t.Helper()
	w.Expect(condition(w.get(), v1alpha2.ConditionQuotaNearVolumeSize)).To(gomega.HavePrefix("True QuotaLeavesNoRoom"))
	w.awaitEvent(v1alpha2.ConditionQuotaNearVolumeSize)
}

// expectNoStartupCheck waits until the Pod of the startup check is gone. In that Pod, etcd tries new settings before any member gets them.
// The API calls this check a rehearsal.
func (w *busyCluster) expectNoStartupCheck() {
	w.t.Helper()
	w.await("the Pod of the startup check is deleted", func() {
		err := testbed.Get(w.ctx, client.ObjectKey{Namespace: w.namespace, Name: w.name + "-rehearsal"}, &corev1.Pod{})
		w.Expect(apierrors.IsNotFound(err)).To(gomega.BeTrue())
	})
}

// commandLine returns the arguments of the running etcd.
func commandLine(t *testing.T, p *corev1.Pod) []string {
	t.Helper()
	ids, err := bed.Processes(p, "etcd")
	if err != nil || len(ids) == 0 {
		t.Fatalf("%s runs %d etcd processes: %v", p.Name, len(ids), err)
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", ids[0]))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(string(line), "\x00")
}

func fetchMetrics(t *testing.T, p *corev1.Pod) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+net.JoinHostPort(p.Status.PodIP, "2381")+"/metrics",
		http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestOptionsThatEtcdRejectsReachNoMember sets an option that the API accepts and etcd rejects.
func TestOptionsThatEtcdRejectsReachNoMember(t *testing.T) {
	parallel(t, 5)
	w := newBusyCluster(t, 3)
	before, pods := w.identity(), w.podUIDs()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: "99999999999h"}
	})
	o := w.awaitCondition(v1alpha2.ConditionReady, "False RehearsalFailed")
	w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.ContainSubstring(`invalid duration "99999999999h"`))
	w.Expect(condition(o, v1alpha2.ConditionStalled)).To(gomega.HavePrefix("True RehearsalFailed"))
	w.Expect(condition(o, v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("True"))
	w.expectNoStartupCheck()
	w.scale(5) // new members get the settings that the others have
	w.await("two more members are ready", func() { w.Expect(w.get().Status.ReadyMembers).To(gomega.BeEquivalentTo(5)) })
	now := w.podUIDs()
	for name, uid := range pods {
		w.Expect(now[name]).To(gomega.Equal(uid), name)
	}
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Options = nil })
	w.awaitReady(5)
	after := w.identity()
	for name, id := range before.Members {
		w.Expect(after.Members).To(gomega.HaveKeyWithValue(name, id))
	}
	w.stopAndVerify(w.load)
}

// TestStartupCheckWithoutANodeIsReportedAndWaits requires nodes that do not exist, and later removes the requirement.
func TestStartupCheckWithoutANodeIsReportedAndWaits(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, pods := w.identity(), w.podUIDs()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(7000))}
		nowhere := corev1.NodeSelectorRequirement{Key: "disk", Operator: corev1.NodeSelectorOpIn, Values: []string{"none-such"}}
		o.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{
				{MatchExpressions: []corev1.NodeSelectorRequirement{nowhere}},
			}},
		}}
	})
	w.await("Ready reports that no node accepts the Pod", func() {
		o := w.get()
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.And(
			gomega.HavePrefix("False Rehearsing"), gomega.ContainSubstring("its Pod is unschedulable"), gomega.ContainSubstring("affinity")))
		w.Expect(condition(o, v1alpha2.ConditionStalled)).To(gomega.BeEmpty())
	})
	w.Expect(w.podUIDs()).To(gomega.Equal(pods))
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Affinity = nil })
	w.await("all members have the option", func() {
		for _, p := range w.pods() {
			w.Expect(p.Spec.Containers[0].Args).To(gomega.ContainElement("--snapshot-count=7000"))
		}
	})
	w.awaitReady(3)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
