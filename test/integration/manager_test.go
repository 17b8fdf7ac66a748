package integration_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/operator/manager"
)

// operatorLog has everything that the operator has logged.
var operatorLog logBuffer

type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *logBuffer) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

func (j *logBuffer) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// TestOperatorWorksWithItsOwnPermissions runs the manager with only the permissions of its ServiceAccount.
func TestOperatorWorksWithItsOwnPermissions(t *testing.T) {
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	metrics, probes := etcdtest.FreeAddress(t), etcdtest.FreeAddress(t)
	deleteEarlierClusters(t)
	inherited := createInheritedCluster(t) // it exists before this operator starts
	withUnreadable := createUnreadable(t)
	before := startFormerOperator(t, "before")
	g.Eventually(before.leads.Load).Should(BeTrue())
	stop := startManager(t, manager.Options{
		MetricsAddress: metrics, ProbeAddress: probes, LeaderElect: true, LeaderElectionNamespace: operatorNamespace,
		OperatorImage: "localhost/etcd-operator:dev", EtcdImageRepository: "localhost/etcd", Workers: 2, ProtectDefinitions: true,
		PodSelector: operatorNamespace + ":app=operator",
	})
	g.Eventually(httpStatus(t, "http://"+probes+"/readyz", "")).Should(Equal(http.StatusOK))
	g.Eventually(httpStatus(t, "http://"+probes+"/healthz", "")).Should(Equal(http.StatusOK))
	checkWaiting(t, before)

	c := &v1alpha2.EtcdCluster{
		Namespace: newNamespace(t), Name: "demo",
		Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
	}
	create(t, c)
	g.Eventually(func(g Gomega) {
		var members v1alpha2.EtcdMemberList
		g.Expect(kube.List(t.Context(), &members, client.InNamespace(c.Namespace))).To(Succeed())
		g.Expect(members.Items).To(HaveLen(3))
		var pods corev1.PodList
		g.Expect(kube.List(t.Context(), &pods, client.InNamespace(c.Namespace))).To(Succeed())
		g.Expect(pods.Items).To(HaveLen(3))
		var events eventsv1.EventList
		g.Expect(kube.List(t.Context(), &events, client.InNamespace(c.Namespace))).To(Succeed())
		g.Expect(events.Items).NotTo(BeEmpty())
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(c), c)).To(Succeed())
		g.Expect(c.Status.ObservedGeneration).To(Equal(c.Generation))
	}).Should(Succeed())

	checkSnapshots(t, g)
	checkSchedules(t, g)
	checkArchiver(t, g)
	t.Run("the CustomResourceDefinitions stay while there are clusters", checkDefinitionProtection)
	t.Run("unreadable objects are reported", func(t *testing.T) { checkUnreadable(t, withUnreadable) })
	t.Run("a new cluster gets the default NetworkPolicy", checkDefaultPolicy)
	t.Run("a foreign Service is not taken over", checkForeignService)
	t.Run("a cluster of version 0.5 is taken over", func(t *testing.T) { checkTakeOver(t, inherited) })

	g.Expect(countLeaderMetric(t)).To(Equal(1), "without this metric, the alert EtcdOperatorAway fires")
	g.Expect(countShardMetric()).To(Equal(1), "without this metric, the alert misses a shard")
	url := "https://" + metrics + "/metrics"
	grantMetrics(t, "scraper")
	g.Eventually(httpStatus(t, url, token(t, "scraper"))).Should(Equal(http.StatusOK)) // after the API server has seen the new binding
	g.Expect(httpStatus(t, url, "")()).To(Equal(http.StatusUnauthorized))
	g.Expect(httpStatus(t, url, token(t, "bystander"))()).To(Equal(http.StatusForbidden))

	checkWayBack(t, stop)
	g.Expect(leaseHolder(t, "etcd-operator.cozystack.io")).To(BeEmpty(), "a leader should release the Lease when it stops")
	for line := range strings.Lines(operatorLog.String()) {
		if strings.Contains(line, "forbidden") {
			t.Errorf("a permission is missing: %s", line)
		}
	}
}

// deleteEarlierClusters deletes what other tests have left. The operator would form a hundred clusters before those of its own test.
func deleteEarlierClusters(t *testing.T) {
	t.Helper()
	var all metav1.PartialObjectMetadataList
	all.SetGroupVersionKind(v1alpha2.GroupVersion.WithKind("EtcdClusterList"))
	if err := kube.List(t.Context(), &all); err != nil {
		t.Fatal(err)
	}
	for _, c := range all.Items {
		_ = kube.Delete(t.Context(), &v1alpha2.EtcdCluster{ObjectMeta: c.ObjectMeta}) // the few protected ones may stay
	}
}

// checkForeignService creates a foreign Service with a name that a new cluster needs. The status must report it, and the cluster is created
// after the Service is deleted.
func checkForeignService(t *testing.T) {
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	ns := newNamespace(t)
	foreign := &corev1.Service{
		Namespace: ns, Name: "main-client",
		Spec: corev1.ServiceSpec{Selector: map[string]string{"app": "theirs"}, Ports: []corev1.ServicePort{{Port: 80}}},
	}
	create(t, foreign)
	c := &v1alpha2.EtcdCluster{Namespace: ns, Name: "main", Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"}}
	create(t, c)
	expectConflict := func(g Gomega, kind string, status metav1.ConditionStatus) {
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(c), c)).To(Succeed())
		condition := meta.FindStatusCondition(c.Status.Conditions, kind)
		g.Expect(condition).NotTo(BeNil())
		g.Expect(*condition).To(And(HaveField("Status", status), HaveField("Reason", v1alpha2.ReasonNameTaken)))
		g.Expect(condition.Message).To(ContainSubstring("Service main-client"))
	}
	g.Eventually(func(g Gomega) {
		expectConflict(g, v1alpha2.ConditionStalled, metav1.ConditionTrue)
		expectConflict(g, v1alpha2.ConditionReady, metav1.ConditionFalse)
	}).Should(Succeed())

	now := &corev1.Service{}
	g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(foreign), now)).To(Succeed())
	g.Expect(now.ResourceVersion).To(Equal(foreign.ResourceVersion), "the Service was changed")
	pods := &corev1.PodList{}
	g.Expect(kube.List(t.Context(), pods, client.InNamespace(ns))).To(Succeed())
	g.Expect(pods.Items).To(BeEmpty())
	g.Expect(kube.Delete(t.Context(), foreign)).To(Succeed())
	g.Eventually(func(g Gomega) {
		g.Expect(kube.List(t.Context(), pods, client.InNamespace(ns))).To(Succeed())
		g.Expect(pods.Items).To(HaveLen(3))
	}).Should(Succeed())
}

// startManager starts the manager. stop cancels it and waits until it has ended.
func startManager(t *testing.T, o manager.Options) (stop func()) {
	t.Helper()
	cfg := rest.AnonymousClientConfig(admin)
	cfg.BearerToken = token(t, operatorName)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- manager.Run(ctx, cfg, o) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("manager: %v", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// token returns a token of a ServiceAccount in the operator's namespace, and creates the account if needed.
func token(t *testing.T, serviceAccount string) string {
	t.Helper()
	sa := &corev1.ServiceAccount{Namespace: operatorNamespace, Name: serviceAccount}
	if err := client.IgnoreAlreadyExists(kube.Create(t.Context(), sa)); err != nil {
		t.Fatal(err)
	}
	request, err := kubernetes.NewForConfigOrDie(admin).CoreV1().ServiceAccounts(operatorNamespace).
		CreateToken(t.Context(), serviceAccount, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return request.Status.Token
}

func grantMetrics(t *testing.T, serviceAccount string) {
	t.Helper()
	create(t, &rbacv1.ClusterRoleBinding{
		Name:     serviceAccount,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: operatorName + "-metrics-reader"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: operatorNamespace, Name: serviceAccount}},
	})
}

// httpStatus returns a func that gets url and returns the HTTP status, or 0 without an answer.
func httpStatus(t *testing.T, url, token string) func() int {
	return func() int {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		web := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}, Timeout: 5 * time.Second}
		defer web.CloseIdleConnections()
		response, err := web.Do(request)
		if err != nil {
			return 0
		}
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
		return response.StatusCode
	}
}
