//go:build e2e

package e2e

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const (
	// allowedLoss is the period before a disaster whose writes may be lost: five times the default of continuous.period.
	allowedLoss        = 10 * time.Second
	applicationJournal = "/app/journal/"
)

// TestApplicationIsServedAgainFromNothing keeps only the manifest, the encryption key and the bucket.
// It removes the operator, so it does not run in parallel.
func TestApplicationIsServedAgainFromNothing(t *testing.T) {
	r := newReader(t, 3).withArchive().start()
	journal, lostAt := r.loseNamespaceUnderLoad()
	r.removeOperator()

	began := time.Now()
	deploy(t)
	t.Logf("the operator is built and installed after %.0f s", time.Since(began).Seconds())
	r.startFromNothing(journal, lostAt)
	t.Logf("the whole drill took %.0f s", time.Since(began).Seconds())
}

// loseNamespaceUnderLoad freezes the archiver and the members first, because a disaster leaves no time for a last upload.
func (r *reader) loseNamespaceUnderLoad() (journal *traffic.Journal, lostAt time.Time) {
	r.t.Helper()
	r.awaitArchiving()
	load := r.startLoadWith(func(ctx context.Context, j *traffic.Journal, _ string, find traffic.Endpoints, _ traffic.Dialer) *traffic.Load {
		return traffic.Start(ctx, j, applicationJournal, find, r.applicationDialer())
	})
	r.await("many writes are too old to be lost", func() {
		r.Expect(len(ackedBefore(load.Journal, time.Now().Add(-allowedLoss)))).To(gomega.BeNumerically(">", 200))
	})
	var archivers corev1.PodList
	r.Expect(testbed.List(r.ctx, &archivers, client.InNamespace(r.namespace), client.MatchingLabels{v1alpha2.LabelSchedule: r.name},
		client.MatchingFields{"status.phase": "Running"})).To(gomega.Succeed())
	r.Expect(archivers.Items).NotTo(gomega.BeEmpty())
	r.Expect(bed.SignalAll(archivers.Items, "etcd-operator", syscall.SIGSTOP)).To(gomega.Succeed())
	lostAt = time.Now()
	r.Expect(bed.SignalAll(r.pods(), "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
	r.Expect(load.Stop()).To(gomega.Succeed())
	r.replaceNamespace()
	return load.Journal, lostAt
}

func ackedBefore(j *traffic.Journal, end time.Time) []string {
	return j.AckedOutside(end, time.Now().Add(time.Hour))
}

// removeOperator deletes the operator with its namespace, RBAC, policies and CRDs. It refuses that while any cluster exists.
func (r *reader) removeOperator() {
	r.t.Helper()
	group := v1alpha2.GroupVersion.Group
	r.Expect(testbed.Settle(r.ctx)).To(gomega.Succeed())
	kinds := strings.Fields(r.enter("kubectl api-resources -o name --api-group=" + group))
	r.Expect(r.enter("kubectl get -A -o name "+strings.Join(kinds, ","))).To(gomega.BeEmpty(), "the drill would delete these objects")
	r.await("the operator no longer protects the CRDs", func() {
		r.Expect(r.enter("kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings -o name")).
			NotTo(gomega.ContainSubstring("etcd-operator-definitions"))
	})
	r.t.Cleanup(func() {
		if r.t.Failed() {
			deploy(r.t) // other tests need the operator
		}
	})
	r.await("the installation is deleted", func() { // the API server enforces a deleted policy for another moment
		r.Expect(testbed.Kubectl(r.t, "delete", "-f", "../../dist/install.yaml", "--ignore-not-found", "--timeout=5m")).
			Error().NotTo(gomega.HaveOccurred())
	})
	r.Expect(strings.Fields(r.enter("kubectl get crds,namespaces -o name"))).NotTo(gomega.ContainElement(
		gomega.Or(gomega.HaveSuffix("."+group), gomega.Equal("namespace/"+operatorNamespace))))
	r.enter("rm -rf .kube/cache") // kubectl may have cached the absence of the CRDs
}

func (r *reader) startFromNothing(journal *traffic.Journal, lostAt time.Time) {
	r.t.Helper()
	began := time.Now()
	r.edit("EtcdCluster", r.manifestOf("recovery.md#start-from-nothing"))
	r.runRecipe("recovery.md#start-from-nothing", "")
	r.expectData("first")
	r.t.Logf("%d members serve the application %.0f s after the first command", r.size, time.Since(began).Seconds())

	stored := map[string]string{}
	for _, kv := range r.request(clientv3.OpGet(applicationJournal, clientv3.WithPrefix())).Get().Kvs {
		stored[string(kv.Key)] = string(kv.Value)
	}
	r.Expect(journal.Check(ackedBefore(journal, lostAt.Add(-allowedLoss)), stored)).To(gomega.Succeed())
	var missing time.Duration
	for journal.Check(ackedBefore(journal, lostAt.Add(-missing)), stored) != nil {
		missing += 100 * time.Millisecond
	}
	r.t.Logf("%d writes were acknowledged, and %d are restored: all but the last %s", journal.Acks(), len(stored), missing)
	r.expectOnlyTrusted()
	r.awaitArchiving()
}
