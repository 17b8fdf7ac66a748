//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// selfSignedPeers is the annotation of a cluster whose members version 0.5 starts with --peer-auto-tls.
const selfSignedPeers = "etcd-operator.cozystack.io/peer-auto-tls"

// earlierCluster is a cluster that this operator takes over: from its own version 0.5, or in migration tests from another operator. Its
// clients know it only by its DNS names.
type earlierCluster struct {
	*cluster
	load       *traffic.Load
	selfSigned bool             // etcd generates its own peer certificates
	official   bool             // the operator of operator.etcd.io created it
	trust      *tls.Config      // TLS settings of the clients; nil without TLS
	before     clusterIdentity  // IDs and volumes before the takeover
	starts     map[string]int32 // restart counts by the UID of the Pod
}

// newEarlierCluster creates a cluster as version 0.5 of the operator leaves it. The CRDs of that version must be installed. A cluster of 0
// members is paused: its first member has founded it and has stopped.
func newEarlierCluster(t *testing.T, options ...option) *earlierCluster {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	c.writePassword("root", "root-first")
	c.create(append([]option{replicas(3)}, options...)...)
	e := &earlierCluster{cluster: c}
	if c.secured.Load() {
		e.useCertificates(c.newUserCA())
	}
	o := c.get()
	e.selfSigned = o.Annotations[selfSignedPeers] == "true"
	e.createServices(o)
	size := int(*o.Spec.Replicas)
	var names []string
	for len(names) < max(size, 1) {
		names = append(names, e.join(o, names))
	}
	if o.Spec.Auth != nil {
		e.enableAuth()
	}
	e.startLoad()
	e.writeEarlierStatus(o, names)
	if size == 0 {
		e.pause(names[0])
	}
	e.starts = e.restartCounts()
	return e
}

// useCertificates creates the Secrets of the members and gives the clients a certificate.
func (e *earlierCluster) useCertificates(p *userCA) {
	e.t.Helper()
	p.writeSecrets()
	mine := p.issue(operatorSecret)
	pair, err := tls.X509KeyPair(mine[corev1.TLSCertKey], mine[corev1.TLSPrivateKeyKey])
	e.Expect(err).NotTo(gomega.HaveOccurred())
	e.trust = clientTLSConfig(string(mine["ca.crt"]), e.name+"."+e.namespace+".svc", pair)
}

// connect creates a client that resolves names as Pods do.
func (e *earlierCluster) connect(endpoints ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: endpoints, TLS: e.trust, DialTimeout: 2 * time.Second, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(bed.DialByName)},
	})
}

// addresses returns the DNS names that clients of version 0.5 use.
func (e *earlierCluster) addresses(context.Context) ([]string, error) {
	host := "." + e.namespace + ".svc:2379"
	return []string{e.name + "-client" + host, e.name + host}, nil
}

// startLoad starts to write through the DNS names of version 0.5.
func (e *earlierCluster) startLoad() {
	e.t.Helper()
	j, err := traffic.NewJournal(filepath.Join(e.t.TempDir(), "journal"))
	e.Expect(err).NotTo(gomega.HaveOccurred())
	e.load = traffic.Start(e.ctx, j, "journal/", e.addresses, e.connect)
	e.t.Cleanup(func() {
		_ = e.load.Stop()
		j.Close()
	})
	e.awaitAcks(e.load, 20)
}

// do runs a request through the Service for clients until it succeeds.
func (e *earlierCluster) do(what string, request func(context.Context, *clientv3.Client) error) {
	e.t.Helper()
	e.await(what, func() {
		all, _ := e.addresses(e.ctx)
		etcd, err := e.connect(all...)
		e.Expect(err).NotTo(gomega.HaveOccurred())
		defer etcd.Close()
		ctx, cancel := context.WithTimeout(e.ctx, 5*time.Second)
		defer cancel()
		e.Expect(request(ctx, etcd)).To(gomega.Succeed())
	})
}

// join adds a member: the first one founds the cluster, every other one joins as a learner and is promoted.
func (e *earlierCluster) join(o *v1alpha2.EtcdCluster, others []string) (name string) {
	e.t.Helper()
	name = e.name + "-" + rand.String(5)
	known := append([]string{name}, others...)
	if len(others) == 0 {
		e.createEarlierMember(o, name, known)
		e.do("the first member serves", func(ctx context.Context, etcd *clientv3.Client) error {
			_, err := etcd.Get(ctx, "any")
			return err
		})
		return name
	}
	id := e.addLearner(name)
	e.createEarlierMember(o, name, known)
	e.do("the learner is promoted", func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.MemberPromote(ctx, id)
		return err
	})
	return name
}

func (e *earlierCluster) enableAuth() {
	e.t.Helper()
	e.do("authentication is enabled", func(ctx context.Context, etcd *clientv3.Client) error {
		if status, err := etcd.AuthStatus(ctx); err != nil || status.Enabled {
			return err
		}
		_, _ = etcd.RoleAdd(ctx, "root") // an earlier attempt may have added it
		_, _ = etcd.UserAdd(ctx, "root", "root-first")
		if _, err := etcd.UserGrantRole(ctx, "root", "root"); err != nil {
			return err
		}
		_, err := etcd.AuthEnable(ctx)
		return err
	})
}

// writeEarlierStatus writes the status of the cluster and its members as version 0.5 does.
func (e *earlierCluster) writeEarlierStatus(o *v1alpha2.EtcdCluster, names []string) {
	e.t.Helper()
	ids := map[string]string{}
	e.readIdentity()
	for name, id := range e.before.Members {
		ids[name] = strings.Repeat("0", 16-len(id)) + id // as version 0.5 writes it
	}
	e.Expect(ids).To(gomega.HaveLen(len(names)))
	for _, name := range names {
		e.writeStatus(e.member(name), map[string]any{
			"memberID": ids[name], "isVoter": true, "podName": name, "podUID": e.pod(name).UID, "replicas": 1, "version": o.Spec.Version,
			"selector":   v1alpha2.LabelCluster + "=" + e.name + ",app.kubernetes.io/component=" + name,
			"conditions": []any{earlierCondition("Ready", "True", "PodReady"), earlierCondition("VersionDrifted", "False", "VersionMatched")},
		})
	}
	id, err := strconv.ParseUint(e.before.ClusterID, 16, 64)
	e.Expect(err).NotTo(gomega.HaveOccurred())
	e.writeStatus(o, map[string]any{
		"clusterID": fmt.Sprintf("%016x", id), "clusterToken": e.token(o), "readyMembers": o.Spec.Replicas, "authEnabled": o.Spec.Auth != nil,
		"selector": v1alpha2.LabelCluster + "=" + e.name,
		"observed": map[string]any{"replicas": o.Spec.Replicas, "version": o.Spec.Version, "storage": o.Spec.Storage},
		"conditions": []any{
			earlierCondition("Progressing", "False", "Reconciled"), earlierCondition("Available", "True", "QuorumHealthy"),
			earlierCondition("Degraded", "False", "QuorumHealthy"),
		},
	})
}

func earlierCondition(kind, status, reason string) map[string]any {
	return map[string]any{
		"type": kind, "status": status, "reason": reason, "message": "", "observedGeneration": 1,
		"lastTransitionTime": time.Now().UTC().Format(time.RFC3339),
	}
}

func (e *earlierCluster) writeStatus(o client.Object, status map[string]any) {
	e.t.Helper()
	patch, err := json.Marshal(map[string]any{"status": status})
	e.Expect(err).NotTo(gomega.HaveOccurred())
	e.Expect(testbed.Status().Patch(e.ctx, o, client.RawPatch(types.MergePatchType, patch))).To(gomega.Succeed())
}

// pause stops the only member, which keeps its volume.
func (e *earlierCluster) pause(name string) {
	e.t.Helper()
	e.Expect(e.load.Stop()).To(gomega.Succeed())
	dormant := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"dormant":true}}`))
	e.Expect(testbed.Patch(e.ctx, e.member(name), dormant)).To(gomega.Succeed())
	e.deletePod(name, false)
	e.writeStatus(e.member(name), map[string]any{"podName": nil, "podUID": nil})
}

// allPods returns the Pods of all members, whether they have the labels of version 0.5 or of this one.
func (e *earlierCluster) allPods() []corev1.Pod {
	e.t.Helper()
	var list corev1.PodList
	e.Expect(testbed.List(e.ctx, &list, append(e.selectOwn(), client.HasLabels{v1alpha2.LabelRole})...)).To(gomega.Succeed())
	return list.Items
}
