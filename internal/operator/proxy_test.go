package operator

import (
	"encoding/json"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const proxyWithPassword = "http://me:swordfish@proxy.example:3128"

func operatorBehind(proxy string, c client.Client) *Operator {
	variables := []corev1.EnvVar{{Name: "HTTPS_PROXY", Value: proxy}, {Name: "NO_PROXY", Value: ".svc"}}
	return New(Settings{Proxy: variables}, Dependencies{Client: c, APIReader: c, Clock: clock.RealClock{}})
}

// storePods returns each kind of Pod or Job that works on a location.
func storePods(t *testing.T, o *Operator, at v1alpha2.SnapshotLocation) map[string]client.Object {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: "tenant", Name: "demo"}
	c := &v1alpha2.EtcdCluster{ObjectMeta: meta, Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"}}
	schedule := &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: meta, Spec: v1alpha2.EtcdSnapshotScheduleSpec{Destination: at}}
	snapshot := &v1alpha2.EtcdSnapshot{ObjectMeta: meta, Spec: v1alpha2.EtcdSnapshotSpec{Destination: at}}
	job, err := resource.AgentJob(snapshot, resource.AgentIntent{Kind: task.Save, Proxy: o.Snapshot.Proxy})
	kubetest.Must(t, err)
	m := resource.Member(c, resource.MemberIntent{})
	m.Name, m.Spec.Bootstrap, m.Spec.Restore = "demo-0", true, &v1alpha2.MemberRestore{Source: at}
	return map[string]client.Object{
		"snapshot": job,
		"archiver": resource.Archiver(schedule, c, o.Archive.Agent),
		"pruner":   resource.Pruner(schedule, c, task.ArchiveSettings{}, o.Archive.Agent),
		"lookout":  resource.SplitBrainDetector(c, at, o.SplitBrainDetector.Agent),
		"member":   resource.Pod(m, resource.PodIntent{MayFormCluster: true, Proxy: o.Member.Proxy}),
	}
}

var bucket = v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "backups", Key: "db"}}

func TestPodsGetTheProxyPasswordFromASecret(t *testing.T) {
	g, c := NewWithT(t), kubetest.NewClientBuilder().Build()
	o := operatorBehind(proxyWithPassword, c)
	for name, pod := range storePods(t, o, bucket) {
		var secrets corev1.SecretList
		g.Expect(c.DeleteAllOf(t.Context(), &corev1.Secret{}, client.InNamespace("tenant"))).To(Succeed())
		g.Expect(o.Member.Client.Create(t.Context(), pod)).To(Succeed())
		g.Expect(c.List(t.Context(), &secrets, client.InNamespace("tenant"))).To(Succeed())
		g.Expect(secrets.Items).To(ConsistOf(HaveField("Data", Equal(map[string][]byte{"HTTPS_PROXY": []byte(proxyWithPassword)}))), name)
		g.Expect(json.Marshal(pod)).To(And(
			Not(ContainSubstring("swordfish")), ContainSubstring(`{"name":"NO_PROXY","value":".svc"}`),
			ContainSubstring(`{"name":"HTTPS_PROXY","valueFrom":{"secretKeyRef":{"name":%q,"key":"HTTPS_PROXY"`, secrets.Items[0].Name),
		), name)
	}
}

func TestOnlyARealPodWithABucketNeedsTheProxySecret(t *testing.T) {
	g, store := NewWithT(t), kubetest.NewClientBuilder().Build()
	o := operatorBehind(proxyWithPassword, kubetest.Refuse[*corev1.Secret](store, kubetest.Create, kubetest.Forbidden("secrets", "quota")))
	for name, pod := range storePods(t, o, bucket) {
		g.Expect(o.Member.Client.Create(t.Context(), pod, client.DryRunAll)).To(Succeed(), name)
		g.Expect(o.Member.Client.Create(t.Context(), pod)).To(MatchError(ContainSubstring("quota")), name)
	}
	for name, pod := range storePods(t, o, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}) {
		g.Expect(o.Member.Client.Create(t.Context(), pod)).To(Succeed(), name)
	}
}

// An archiver reads its environment once, and would stop archiving with the old password.
func TestANewProxyPasswordOutdatesArchivers(t *testing.T) {
	digest := func(proxy string) string {
		archiver := storePods(t, operatorBehind(proxy, kubetest.NewClientBuilder().Build()), bucket)["archiver"]
		return resource.NotesOf(archiver.(*corev1.Pod)).Digest
	}
	NewWithT(t).Expect(digest(proxyWithPassword)).To(And(
		Equal(digest(proxyWithPassword)), Not(Equal(digest("http://me:marlin@proxy.example:3128")))))
}
