package integration_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

const validJoin = `{version: 3.6.16, join: {clusterID: c1, endpoints: ["http://etcd-0.etcd:2379", "https://[2001:db8::1]:2379"]}}`

func patchJoinStatus(t *testing.T, o client.Object, status string) {
	t.Helper()
	if err := kube.Status().Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status":`+status+`}`))); err != nil {
		t.Fatal(err)
	}
}

func TestInvalidJoinsAreRefused(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ from, to, want string }{
		{"version: 3.6.16, ", "", "a join needs version"},
		{"join:", "replicas: 1, join:", "at least 3 replicas"},
		{"join:", "bootstrap: {}, join:", "excludes bootstrap"},
		{"join: {", "tls: {peer: {auto: {}}}, join: {peerAutoTLS: true, ", "peerAutoTLS excludes tls.peer"},
		{"c1", `"0"`, "should match"},
		{"http://", "", "must be http://HOST:PORT"},
		{":2379", ":2379/v3", "must be http://HOST:PORT"},
		{"join: {", "join: {stage: Done, ", "Unsupported value"},
	} {
		expectRefusal(t, kube.Create(t.Context(), object(t, "EtcdCluster", ns, "demo", strings.Replace(validJoin, tc.from, tc.to, 1))), tc.want)
	}
}

func TestJoinAllowsOnlySafeChanges(t *testing.T) {
	o := object(t, "EtcdCluster", newNamespace(t), "demo", validJoin)
	create(t, o)
	for _, step := range []struct{ status, change, want string }{
		{`{}`, `join: {clusterID: c2}`, "only join.stage can be changed"},
		{`{}`, `join: {stage: Vote}`, ""},
		{`{}`, `join: {stage: Learn}`, "cannot return to Learn"},
		{`{}`, `replicas: 0`, "at least 3 replicas"},
		{`{"join":{"reached":"Leave"}}`, `join: null`, "removed only once status.join.reached is Own"},
		{`{"quorumLoss":{"since":"2026-01-01T00:00:00Z","token":"t"}}`, `join: null`, ""},
		{`{"quorumLoss":null}`, validJoin, ""},
		{`{"join":{"reached":"Own"}}`, `replicas: 1`, ""},
		{`{}`, `join: null`, ""},
		{`{}`, validJoin, "only at creation"},
	} {
		patchJoinStatus(t, o, step.status)
		if err := change(t, o, step.change); step.want != "" {
			expectRefusal(t, err, step.want)
		} else if err != nil {
			t.Errorf("%s is refused: %v", step.change, err)
		}
	}
}

func TestJoinPreventsDeletionWhileMembersVote(t *testing.T) {
	awaitPolicy(t)
	g, o := NewWithT(t), object(t, "EtcdCluster", newNamespace(t), "demo", validJoin)
	create(t, o)
	g.Expect(kube.Delete(t.Context(), o, client.DryRunAll)).To(Succeed())
	for _, step := range []struct {
		stage, role, reached string
		refused              bool
	}{
		{"Learn", "learner", "Learn", false}, {"Vote", "learner", "Learn", true}, {"Leave", "voter", "Vote", true},
		{"Leave", "unlisted", "Vote", false}, {"Own", "voter", "Own", false},
	} {
		g.Expect(change(t, o, "join: {stage: "+step.stage+"}")).To(Succeed())
		patchJoinStatus(t, o, fmt.Sprintf(`{"members":[{"name":"a","healthy":true,"role":%q}],"join":{"reached":%q}}`, step.role, step.reached))
		want := Succeed()
		if step.refused {
			want = MatchError(ContainSubstring("set spec.join.stage to Leave"))
		}
		g.Eventually(func() error { return kube.Delete(t.Context(), o, client.DryRunAll) }, patience).Should(want, "%v", step)
	}
}

func TestOnlyTheJobThatWouldRemoveNewMembersIsRefused(t *testing.T) {
	g, ns := NewWithT(t), newNamespace(t)
	g.Expect(kube.Create(t.Context(), &corev1.Service{
		Namespace: ns, Name: "peers", Labels: map[string]string{v1alpha2.LabelJoinedInto: "uid"},
		Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone},
	})).To(Succeed())
	createJob := func(script, host string) error {
		job := &batchv1.Job{Namespace: ns, Name: "hook"}
		job.Spec.Template.Spec = corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{
			Name: "job", Image: "etcd", Command: []string{script}, Env: []corev1.EnvVar{{Name: "MEMBERS", Value: "http://etcd-0." + host}},
		}}}
		return kube.Create(t.Context(), job, client.DryRunAll)
	}
	const hook = "/scripts/etcd/preupgrade.sh"
	g.Eventually(func() error { return createJob(hook, "peers."+ns+".svc") }, patience).Should(MatchError(ContainSubstring("would remove")))
	g.Expect(createJob("/scripts/etcd/snapshot.sh", "peers."+ns+".svc")).To(Succeed())
	g.Expect(createJob(hook, "others."+ns+".svc")).To(Succeed())
	g.Expect(createJob(hook, "others.peers.svc")).To(Succeed(), "a namespace with the name of the Service")
}

func TestOldStatefulSetStaysWhileItVotesAndDoesNotReturn(t *testing.T) {
	g, ns, joined := NewWithT(t), newNamespace(t), map[string]string{v1alpha2.LabelJoinedInto: "uid"}
	service := &corev1.Service{
		Namespace: ns, Name: "peers", Labels: joined,
		Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone, Selector: joined},
	}
	set := &appsv1.StatefulSet{Namespace: ns, Name: "etcd", Labels: joined}
	set.Spec.ServiceName, set.Spec.Selector, set.Spec.Template.Labels = "peers", &metav1.LabelSelector{MatchLabels: joined}, joined
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", Image: "etcd"}}
	g.Expect(errors.Join(kube.Create(t.Context(), service), kube.Create(t.Context(), set.DeepCopy()))).To(Succeed())
	g.Eventually(func() error { return kube.Delete(t.Context(), set, client.DryRunAll) }, patience).
		Should(MatchError(ContainSubstring("still vote")))

	g.Expect(kube.Patch(t.Context(), set.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(`{"spec":{"replicas":0}}`)))).To(Succeed())
	g.Expect(kube.Delete(t.Context(), set)).To(Succeed())
	service.Spec.Selector = map[string]string{resource.LabelMovedTo: "main"}
	g.Expect(kube.Update(t.Context(), service, client.FieldOwner("etcd-migrate"))).To(Succeed())
	g.Eventually(func() error { return kube.Create(t.Context(), set.DeepCopy(), client.DryRunAll) }, patience).
		Should(MatchError(ContainSubstring("would start the etcd again")))
	set.Spec.ServiceName = "others"
	g.Expect(kube.Create(t.Context(), set)).To(Succeed())
}

func TestJoinRulesReachTheOperator(t *testing.T) {
	objects, err := renderChart("--set", "join.allow={store=shop,*=192.0.2.0/24}")
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	NewWithT(t).Expect(json.Marshal(objects)).To(ContainSubstring(`"--join-allow=store=shop,*=192.0.2.0/24"`))
}
