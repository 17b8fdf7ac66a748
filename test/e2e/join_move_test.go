//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/migrate"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// noDNSWait saves time where clients use a Service.
const noDNSWait = "--dns-wait=0s"

// move is an old etcd with its clients, and the cluster that joins it.
type move struct {
	*cluster
	source      string
	chart       string
	helmProgram string
	login       account
	trust       *tls.Config
	addresses   atomic.Pointer[[]string] // that the clients know
	onOutput    func(string)
	output      strings.Builder
	killedIn    []v1alpha2.JoinStage

	clusterID uint64
	load      *traffic.Load
	holder    *clientv3.Client // has the watch and the lease
	watched   sync.Map         // keys
	ended     chan string      // says why the watch or the lease has ended

	mayLoseLeader atomic.Bool // the test stops members itself, so the watch may have to resume
}

func newMove(t *testing.T, namespace string) *move {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: namespace, name: "main"}
	m := &move{cluster: c, chart: oldChart, helmProgram: helm4}
	_, err := testbed.Kubectl(t, "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=baseline", "--overwrite")
	m.Expect(err).NotTo(gomega.HaveOccurred()) // old members run as root
	return m
}

// Write gets the output of the command.
func (m *move) Write(text []byte) (int, error) {
	m.t.Log(time.Now().Format(time.TimeOnly), strings.TrimRight(string(text), "\n"))
	if m.onOutput != nil {
		m.onOutput(string(text))
	}
	return m.output.Write(text)
}

func (m *move) try(ctx context.Context, kubeconfig string, flags ...string) error {
	return m.migrate(ctx, append(m.arguments(kubeconfig), flags...))
}

func (m *move) arguments(kubeconfig string) []string {
	return []string{
		"join", m.source, "--to=" + m.namespace + "/" + m.name, "--apply", "--backup-dir=" + m.t.TempDir(), "--kubeconfig=" + kubeconfig,
	}
}

func (m *move) migrate(ctx context.Context, args []string) error {
	ctx, end := context.WithTimeout(ctx, waitLimit)
	defer end()
	cmd := migrate.Command(genericiooptions.IOStreams{In: strings.NewReader(""), Out: m, ErrOut: m}, time.Now)
	cmd.SetArgs(args)
	return cmd.ExecuteContext(ctx)
}

func (m *move) run(flags ...string) {
	m.t.Helper()
	m.Expect(m.try(m.ctx, testbed.Kubeconfig(), flags...)).To(gomega.Succeed())
}

func (m *move) expectObstacle(remedy string) {
	m.t.Helper()
	err := m.try(m.ctx, testbed.Kubeconfig())
	m.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("nothing was changed")))
	m.Expect(m.output.String()).To(gomega.ContainSubstring(remedy))
}

// runKilled kills the command after each of its writes, and the operator once in each stage. It ends when the command has succeeded,
// or when isFarEnough, which may be nil.
func (m *move) runKilled(isFarEnough func() bool, flags ...string) {
	m.t.Helper()
	const maxWrites = 100
	for writes := 0; isFarEnough == nil || !isFarEnough(); writes++ {
		m.Expect(writes).To(gomega.BeNumerically("<", maxWrites), "the command repeats a write, and would never end")
		kubeconfig, program := testbed.InterruptAfter(m.t, 1)
		if err := m.try(program, kubeconfig, flags...); program.Err() == nil {
			m.Expect(err).NotTo(gomega.HaveOccurred())
			return
		}
		o := &v1alpha2.EtcdCluster{}
		m.Expect(client.IgnoreNotFound(testbed.Get(m.ctx, client.ObjectKey{Namespace: m.namespace, Name: m.name}, o))).To(gomega.Succeed())
		if o.Spec.Join == nil || o.Annotations[v1alpha2.AnnotationReconcile] != "" || slices.Contains(m.killedIn, o.Spec.Join.Stage) {
			continue
		}
		m.killedIn = append(m.killedIn, o.Spec.Join.Stage)
		m.await("the operator is killed at its work", func() {
			status := m.get().Status
			m.Expect(status.Join).NotTo(gomega.BeNil())
			m.Expect(status.ObservedGeneration).To(gomega.Equal(o.Generation))
			m.Expect(testbed.KillOperator(m.ctx)).Error().NotTo(gomega.HaveOccurred())
		})
	}
}

func (m *move) useCertificate(files map[string][]byte, host string) {
	m.t.Helper()
	pair, err := tls.X509KeyPair(files[corev1.TLSCertKey], files[corev1.TLSPrivateKeyKey])
	m.Expect(err).NotTo(gomega.HaveOccurred())
	m.trust = clientTLSConfig(string(files["ca.crt"]), host, pair)
}

// connect creates a client with the credentials for the old etcd.
func (m *move) connect(endpoints ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: endpoints, TLS: m.trust, Username: m.login.name, Password: m.login.password, DialTimeout: 10 * time.Second,
		Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithContextDialer(bed.DialByName)},
	})
}

// ask repeats a request on a new connection until it succeeds.
func (m *move) ask(what string, addresses []string, request func(context.Context, *clientv3.Client) error) {
	m.t.Helper()
	m.await(what, func() {
		etcd, err := m.connect(addresses...)
		m.Expect(err).NotTo(gomega.HaveOccurred())
		defer etcd.Close()
		ctx, end := context.WithTimeout(m.ctx, 5*time.Second)
		defer end()
		m.Expect(request(ctx, etcd)).To(gomega.Succeed())
	})
}

func (m *move) expectReachable(addresses ...string) {
	m.t.Helper()
	for _, address := range addresses {
		m.ask(address+" serves", []string{address}, readKeys("lease"))
	}
}

// startClients starts the journal, one watch, and a lease of 15 s. The test never grants the lease again.
func (m *move) startClients(addresses ...string) {
	m.t.Helper()
	m.addresses.Store(&addresses)
	m.expectReachable(addresses...)
	var err error
	m.holder, err = m.connect(addresses...)
	m.Expect(err).NotTo(gomega.HaveOccurred())
	m.t.Cleanup(func() { m.holder.Close() })
	var lease *clientv3.LeaseGrantResponse
	// A follower forwards renewals to the leader's peer URL, and DNS may still remember that this name did not exist.
	m.await("a lease can be renewed", func() {
		lease, err = m.holder.Grant(m.callContext(), 15)
		m.Expect(err).NotTo(gomega.HaveOccurred())
		m.Expect(m.holder.KeepAliveOnce(m.callContext(), lease.ID)).Error().NotTo(gomega.HaveOccurred())
	})
	m.Expect(m.holder.Put(m.ctx, "lease", "held", clientv3.WithLease(lease.ID))).Error().NotTo(gomega.HaveOccurred())
	renewals, err := m.holder.KeepAlive(m.ctx, lease.ID)
	m.Expect(err).NotTo(gomega.HaveOccurred())
	m.clusterID, m.ended = lease.ClusterId, make(chan string, 2)
	go func() {
		count := 0
		for range renewals {
			count++
		}
		m.ended <- fmt.Sprintf("the lease has ended at %s, after %d renewals", time.Now().Format(time.TimeOnly), count)
	}()
	go m.watchJournal(lease.Revision)
	m.load = m.startLoadWith(func(ctx context.Context, j *traffic.Journal, keys string, _ traffic.Endpoints, _ traffic.Dialer) *traffic.Load {
		return traffic.Start(ctx, j, keys, func(context.Context) ([]string, error) { return *m.addresses.Load(), nil }, m.connect)
	})
}

// watchJournal records the journal's keys from a revision on. etcd's client closes a watch if it re-authenticates during an election.
func (m *move) watchJournal(revision int64) {
	var last error
	for answer := range m.holder.Watch(m.ctx, "journal/", clientv3.WithPrefix(), clientv3.WithRev(revision)) {
		for _, event := range answer.Events {
			m.watched.Store(string(event.Kv.Key), true)
			revision = event.Kv.ModRevision + 1
		}
		last = answer.Err()
	}
	etcdErr, _ := errors.AsType[rpctypes.EtcdError](last)
	if m.mayLoseLeader.Load() && etcdErr.Code() == codes.Unavailable {
		go m.watchJournal(revision)
		return
	}
	m.ended <- fmt.Sprintf("the watch has ended at %s: %v", time.Now().Format(time.TimeOnly), last)
}

func (m *move) expectMembers(n int) {
	m.t.Helper()
	var list *clientv3.MemberListResponse
	m.ask("etcd lists its members", *m.addresses.Load(), func(ctx context.Context, etcd *clientv3.Client) (err error) {
		list, err = etcd.MemberList(ctx)
		return err
	})
	m.Expect(list.Header.ClusterId).To(gomega.Equal(m.clusterID))
	m.Expect(list.Members).To(gomega.HaveLen(n))
}

func (m *move) expectClientsUnharmed() {
	m.t.Helper()
	m.awaitAcks(m.load, 10)
	acked := m.load.Journal.Acked()
	m.await("the watch has seen every write, and the lease is held", func() {
		if len(m.ended) > 0 {
			m.t.Fatal(<-m.ended)
		}
		for _, key := range acked {
			_, seen := m.watched.Load(key)
			m.Expect(seen).To(gomega.BeTrue(), key)
		}
		m.Expect(m.holder.Get(m.callContext(), "lease")).To(gomega.HaveField("Count", int64(1)))
		m.failOnVerdict(m.load.Verify(m.ctx, (*m.addresses.Load())[0]), "journal")
	})
	m.t.Logf("%d writes acknowledged, %d unanswered, longest gap %s", len(acked), m.load.Journal.Unanswered(), m.load.Journal.TakeGap().Took)
}

// expectManaged checks the end of a move. Then the cluster has to heal, to be saved, and to be upgraded.
func (m *move) expectManaged() {
	m.t.Helper()
	o := m.awaitReady(3)
	m.Expect(o.Spec.Join).To(gomega.BeNil())
	m.expectMembers(3)
	m.expectClientsUnharmed()

	victim := m.memberNames()[0]
	m.deletePVC(victim)
	m.await(victim+" is replaced", func() {
		m.Expect(m.memberNames()).To(gomega.And(gomega.HaveLen(3), gomega.Not(gomega.ContainElement(victim))))
	})
	m.awaitReady(3)
	m.createPVC()
	m.createSnapshot("saved", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, nil)
	m.awaitComplete("saved")
	next := map[string]string{"3.5.35": etcdVersion, etcdVersion: "3.7.5"}[o.Spec.Version]
	m.change(withVersion(next))
	m.await("all members run "+next, func() { m.Expect(m.get().Status.Members).To(gomega.HaveEach(gomega.HaveField("Version", next))) })
	m.awaitReady(3)

	m.awaitAcks(m.load, 10)
	m.Expect(m.load.Stop()).To(gomega.Succeed())
	for _, pod := range m.pods() {
		m.await(pod.Name+" has every write", func() { m.failOnVerdict(m.load.Verify(m.ctx, endpoint(&pod)), "journal on "+pod.Name) })
	}
}
