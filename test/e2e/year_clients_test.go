//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const (
	applicationSecret = "demo-client-app"
	journalPrefix     = "/app/journal/"
	hotPrefix         = "/app/hot/"
	// An application overwrites hotKeys keys in turn, one each historyPause. With values of historyValue bytes, that fills the quota three
	// times in about half an hour.
	hotKeys        = 20
	historyValue   = 64 << 10
	historyPause   = 700 * time.Millisecond
	yearOverwrites = 3 * yearQuota / historyValue
	// smallValue is for the cluster without settings. Its snapshots have the whole history, and would take the CPU from the others.
	smallValue = 1 << 10
)

// application is the user app. Like the clients of the manual, it connects to the Service, sends keepalives, and reloads its Secret.
type application struct {
	load       *traffic.Load
	overwrites *atomic.Int64 // how many were acknowledged. Each value begins with the number of its overwrite
}

func (c *cluster) startApplication(valueSize int) application {
	c.t.Helper()
	service := net.JoinHostPort(c.clientService().Spec.ClusterIP, "2379")
	find := func(context.Context) ([]string, error) { return []string{service}, nil }
	var secure *tls.Config
	if c.secured.Load() {
		secure = c.reloadingTLS(applicationSecret)
	}
	dial := func(endpoints ...string) (*clientv3.Client, error) {
		return clientv3.New(clientv3.Config{
			Endpoints: endpoints, TLS: secure, Logger: zap.NewNop(),
			DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 5 * time.Second,
		})
	}
	app := application{overwrites: &atomic.Int64{}}
	app.load = c.startLoadWith(func(ctx context.Context, j *traffic.Journal, _ string, _ traffic.Endpoints, _ traffic.Dialer) *traffic.Load {
		return traffic.StartLight(ctx, j, journalPrefix, find, dial)
	})
	etcd, err := dial(service)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.t.Cleanup(func() { etcd.Close() })
	c.repeat(historyPause, func(ctx context.Context) {
		n := app.overwrites.Load()
		if n == yearOverwrites {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, callLimit)
		defer cancel()
		if _, err := etcd.Put(ctx, fmt.Sprint(hotPrefix, n%hotKeys), fmt.Sprintf("%-*d", valueSize, n)); err == nil {
			app.overwrites.Add(1)
		}
	})
	return app
}

// expectOverwritesIn verifies that each hot key has its last acknowledged value, or a later one.
func (a application) expectOverwritesIn(c *cluster) {
	c.t.Helper()
	acked := a.overwrites.Load()
	stored := c.readAll(hotPrefix)
	for n := max(acked-hotKeys, 0); n < acked; n++ {
		key := fmt.Sprint(hotPrefix, n%hotKeys)
		c.Expect(strconv.Atoi(strings.TrimSpace(stored[key]))).To(gomega.BeNumerically(">=", n), "the overwrite in %s of %s", key, c.name)
	}
}

// repeat calls do in the background, once in each period, until stop is called or the test ends.
func (c *cluster) repeat(period time.Duration, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(c.ctx)
	var running sync.WaitGroup
	running.Go(func() { wait.NonSlidingUntilWithContext(ctx, do, period) })
	stop = func() {
		cancel()
		running.Wait()
	}
	c.t.Cleanup(stop)
	return stop
}

// readSecret is dataOfSecret for other goroutines than that of the test.
func (c *cluster) readSecret(name string) (map[string][]byte, error) {
	var secret corev1.Secret
	err := testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, &secret)
	return secret.Data, err
}

// reloadingTLS reads the certificate and the CAs from an application's Secret for each connection.
func (c *cluster) reloadingTLS(secret string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			files, err := c.readSecret(secret)
			if err != nil {
				return nil, err
			}
			pair, err := tls.X509KeyPair(files[corev1.TLSCertKey], files[corev1.TLSPrivateKeyKey])
			return &pair, err
		},
		InsecureSkipVerify: true, // VerifyConnection verifies the certificate with the current CAs
		VerifyConnection: func(state tls.ConnectionState) error {
			files, err := c.readSecret(secret)
			if err != nil {
				return err
			}
			return clientTLSConfig(string(files["ca.crt"]), c.name+"-client."+c.namespace+".svc", tls.Certificate{}).VerifyConnection(state)
		},
	}
}

// mountSecret returns a directory that follows a Secret, as its volume does.
func (c *cluster) mountSecret(name string) string {
	c.t.Helper()
	path, mounted := filepath.Join(c.t.TempDir(), name), c.issuedSecret(name)
	c.Expect(swapFiles(path, mounted)).To(gomega.Succeed())
	c.repeat(10*time.Second, func(context.Context) {
		files, err := c.readSecret(name)
		if err != nil || bytes.Equal(files[corev1.TLSCertKey], mounted[corev1.TLSCertKey]) {
			return
		}
		mounted = files
		if err := swapFiles(path, files); err != nil {
			c.t.Errorf("mount Secret %s: %v", name, err)
		}
	})
	return path
}

// configMapPrefix begins the names of the ConfigMaps in the journal of apiClients.
const configMapPrefix = "journal-"

// apiClients send ten requests a second to a kube-apiserver: they create a ConfigMap, or get one. They never retry, and they do not wait
// for earlier responses, so an outage counts for its whole duration.
type apiClients struct {
	*controlPlane
	journal  *traffic.Journal
	stop     func()
	mu       sync.Mutex
	requests int
	failures int
	causes   map[string]int // of the failures since logFailures

	nodeDiedAt     time.Time
	sentToDeadNode int // of the failures
}

// deadNodeLimit is how long kube-apiserver may keep a connection to a dead node: its fixed keepalive timeout of 10 s, and some slack. No
// operator can shorten that. The Service decides by chance whether the connection for ConfigMaps leads to that node.
const deadNodeLimit = 15 * time.Second

func (a *apiClients) noteDeathOfNode() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.nodeDiedAt = time.Now()
}

func (c *cluster) startAPIClients() *apiClients {
	c.t.Helper()
	c.runPlugin("certificate", c.name, "root")
	files := c.mountSecret("demo-client-root")
	journal, err := traffic.NewJournal(filepath.Join(c.t.TempDir(), "journal"))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.t.Cleanup(func() { journal.Close() })
	a := &apiClients{journal: journal, causes: map[string]int{}, controlPlane: c.startControlPlane(
		"--etcd-compaction-interval="+yearRetention, "--etcd-certfile="+files+"/tls.crt", "--etcd-keyfile="+files+"/tls.key")}
	a.create("first")

	var inFlight sync.WaitGroup
	created := 0
	stopSending := c.repeat(200*time.Millisecond, func(context.Context) {
		created++
		name := fmt.Sprint(configMapPrefix, created)
		inFlight.Go(func() { a.createInJournal(name) })
		inFlight.Go(func() { a.send(a.kube.CoreV1().RESTClient().Get().Name("first")) })
	})
	a.stop = func() {
		stopSending()
		inFlight.Wait()
	}
	c.t.Cleanup(a.stop)
	return a
}

func (a *apiClients) createInJournal(name string) {
	err := a.journal.Sending(name, "")
	if err == nil && a.send(a.kube.CoreV1().RESTClient().Post().Body(&corev1.ConfigMap{Name: name})) {
		err = a.journal.Acknowledged(name, time.Now())
	}
	if err != nil {
		a.t.Error(err)
	}
}

// send counts a request for ConfigMaps, and reports whether it has succeeded. Only the API server's own timeout applies.
func (a *apiClients) send(request *rest.Request) bool {
	err := request.Namespace(metav1.NamespaceDefault).Resource("configmaps").MaxRetries(0).Do(a.ctx).Error()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests++
	if err != nil {
		a.failures++
		if time.Since(a.nodeDiedAt) < deadNodeLimit && strings.Contains(err.Error(), "error reading from server") {
			a.sentToDeadNode++
		}
		a.causes[fmt.Sprintf("%s %.100s", time.Now().Format(time.TimeOnly), err)]++
	}
	return err == nil
}

func (a *apiClients) logFailures() {
	a.t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, cause := range sets.List(sets.KeySet(a.causes)) {
		a.t.Logf("API server: %d times at %s", a.causes[cause], cause)
	}
	clear(a.causes)
	a.t.Logf("API server: %d of %d requests have failed so far, %d of them on a connection to the dead node; %.3f %% have succeeded",
		a.failures, a.requests, a.sentToDeadNode, 100-100*float64(a.failures)/float64(a.requests))
}

// awaitInformersAtEnd creates an object of each kind, and waits until the informers have it, and all acknowledged ConfigMaps.
func (a *apiClients) awaitInformersAtEnd() {
	a.t.Helper()
	acked, marker := a.journal.Acked(), fmt.Sprint("marker-", time.Now().UnixNano())
	a.create(marker)
	a.await("the informers have caught up", func() {
		for _, store := range a.stores {
			a.Expect(sets.New(store.ListKeys()...).Has(metav1.NamespaceDefault + "/" + marker)).To(gomega.BeTrue())
		}
	})
	a.Expect(a.journal.Check(acked, journalledConfigMaps(a.stores[0].ListKeys()))).To(gomega.Succeed(), "the informer of ConfigMaps")
	expectNoRejectedCertificate(a.t, a.server)
}

// journalledConfigMaps converts keys of an informer or of etcd into the form that the journal checks.
func journalledConfigMaps(keys []string) map[string]string {
	names := map[string]string{}
	for _, key := range keys {
		if name := filepath.Base(key); strings.HasPrefix(name, configMapPrefix) {
			names[name] = ""
		}
	}
	return names
}
