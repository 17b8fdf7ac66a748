//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

var chosenActions = flag.String("actions", "", "regular expression for the actions of the suite careless; by default, all")

const (
	// outageBound is the longest time for which a cluster may refuse writes after an action.
	outageBound = 5 * time.Minute
	// restBound is the longest time until it is Ready, or says why not. After the loss of a CA, clients get five minutes to load the new one.
	restBound = 20 * time.Minute
)

// TestCarelessUserLosesNothing plays three users who read no warning, and type what works elsewhere. They never delete a namespace, lift a
// protection or confirm a loss. After each action, they only run the commands that the product prints.
func TestCarelessUserLosesNothing(t *testing.T) {
	turns, chosen := drawTurns(newRandom(t)), regexp.MustCompile(*chosenActions)
	var nodes sync.RWMutex
	for _, s := range setups {
		t.Run(string(s), func(t *testing.T) {
			t.Parallel()
			u := newCarelessUser(t, s)
			for n, turn := range turns[s] {
				if !chosen.MatchString(turn.String()) {
					continue
				}
				lock := nodes.RLocker()
				if turn.alone {
					lock = &nodes
				}
				u.play(n, turn, lock)
			}
			u.stopAndVerify(u.load)
		})
	}
}

type carelessUser struct {
	*reader
	install string // the line that creates the cluster
	spec    string // as it was created, in JSON
	load    *traffic.Load
	// certificate is the application's. As in a mounted volume, it stays when its Secret is deleted.
	certificate atomic.Pointer[tls.Certificate]
}

func newCarelessUser(t *testing.T, s setup) *carelessUser {
	u := &carelessUser{reader: &reader{cluster: newExample(t), dir: t.TempDir()}}
	u.secured.Store(s != emptySpec)
	u.useContexts(nil)
	section, err := manual.Find("../../README.md#create-a-cluster")
	u.Expect(err).NotTo(gomega.HaveOccurred())
	u.writeFile("readme.yaml", section.Manifests[0])
	u.writeFile("empty.yaml", "{apiVersion: etcd-operator.cozystack.io/v1alpha2, kind: EtcdCluster, metadata: {name: demo}, spec: {}}")
	u.install = "kubectl apply -f demo.yaml"
	switch s {
	case emptySpec:
		u.enter("cp empty.yaml demo.yaml")
	case readme:
		u.enter("cp readme.yaml demo.yaml")
	case defaultChart:
		u.link("chart", "charts/etcd-cluster")
		u.Expect(installHelm()).To(gomega.Succeed())
		u.link("helm", helm4)
		u.install = "helm upgrade --install --force-conflicts --reset-values demo ./chart"
	}
	u.writeFile("app.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: "+applicationSecret+", labels: {"+
		v1alpha2.LabelClientCertificateOf+": demo}, annotations: {"+v1alpha2.AnnotationCommonName+": app}}}")
	u.enter(u.install + " && kubectl apply -f app.yaml")
	u.watchInvariantsEvery(3 * time.Second)
	u.spec = u.enter("kubectl get etcdcluster demo -o jsonpath='{.spec}'")
	u.awaitReady(3)
	u.load = u.startLoadWith(func(ctx context.Context, j *traffic.Journal, _ string, find traffic.Endpoints, _ traffic.Dialer) *traffic.Load {
		return traffic.StartLight(ctx, j, u.namespace+"/", find, u.appDialer())
	})
	u.watchForStrangers()
	return u
}

// link puts a path of the repository into the user's folder.
func (u *carelessUser) link(name, path string) {
	target, err := filepath.Abs("../../" + path)
	u.Expect(err).NotTo(gomega.HaveOccurred())
	u.Expect(os.Symlink(target, filepath.Join(u.dir, name))).To(gomega.Succeed())
}

// act holds the lock, so that no drain of another user takes a Pod away while the situation begins.
func (u *carelessUser) act(n int, turn turn, lock sync.Locker) {
	lock.Lock()
	defer lock.Unlock()
	u.awaitReady(3)
	u.t.Logf("turn %d, %s", n, turn)
	end := u.begin(turn)
	u.writeFile("action", turn.line)
	out, err := u.tryLine(fmt.Sprintf("N=%d timeout --signal=INT %f bash action", n, turn.patience))
	end()
	u.t.Logf("%s(%v)", out, err)
	if turn.situation == atRest && !turn.anyResult {
		u.Expect(err != nil).To(gomega.Equal(turn.refused), "%s has failed", turn)
	}
	if turn.alone {
		u.awaitReady(3)
	}
}

func (u *carelessUser) play(n int, turn turn, lock sync.Locker) {
	u.act(n, turn, lock)
	u.enter("kubectl apply -f app.yaml") // the application is not the product's concern
	acted := time.Now()
	u.followAdviceUntilServed(turn)
	u.t.Logf("served and at rest after %.0f s", time.Since(acted).Seconds())
	if turn.cleanup != "" {
		u.enter(fmt.Sprintf("N=%d; %s", n, turn.cleanup))
	}
	u.restoreSpec()
	u.verify(u.load)
	u.t.Logf("longest gap between writes: %.1f s", u.load.Journal.TakeGap().Took.Seconds())
}

// begin brings the situation of a turn about. No fault destroys the data of a majority, because its recovery would need a confirmation.
func (u *carelessUser) begin(turn turn) (end func()) {
	end = func() {}
	switch turn.situation {
	case atRest:
		return end
	case inRollout:
		u.runPlugin("restart", u.name)
	case inRepair:
		u.harmVolume(follower(u.cluster), bed.Wipe)
	case inLostQuorum:
		cutOff := u.pods()[:2]
		for i := range cutOff {
			u.Expect(bed.CutPeers(u.ctx, &cutOff[i])).To(gomega.Succeed())
		}
		end = func() {
			for i := range cutOff {
				_ = bed.Heal(u.ctx, &cutOff[i]) // the action may have deleted the Pod
			}
		}
		u.await("the cluster is not available", func() {
			u.Expect(condition(u.get(), v1alpha2.ConditionAvailable)).NotTo(gomega.HavePrefix("True"))
		})
	}
	time.Sleep(time.Duration(turn.delay * float64(time.Second)))
	return end
}

// followAdviceUntilServed waits until the cluster serves and is at rest. The test ends if no printed command helps, or if one fails.
func (u *carelessUser) followAdviceUntilServed(turn turn) {
	followed := map[string]bool{}
	for acted, served := time.Now(), time.Now(); ; {
		time.Sleep(time.Second)
		says, isAtRest := u.look()
		err := u.writeThroughService()
		if err == nil {
			served = time.Now()
		}
		isTypo := strings.Contains(says, "to retry, change the spec") // restoreSpec does that
		needsHelp := err != nil || (strings.HasPrefix(says, "False") && !isTypo)
		switch command := u.firstCommandIn(says); {
		case isAtRest && needsHelp && command != "" && !followed[command]:
			followed[command] = true
			u.t.Logf("the product says: %s\n$ %s\n%s", says, command, u.enter(command))
		case isAtRest && err == nil:
			return
		}
		u.Expect(time.Since(served)).To(gomega.BeNumerically("<", outageBound), "no printed command ends the outage (%v): %s", err, says)
		u.Expect(time.Since(acted)).To(gomega.BeNumerically("<", restBound), "%s: the cluster does not come to rest: %s", turn, says)
	}
}

// look returns what the product says. A cluster is at rest if it is Ready, Stalled or deleted.
func (u *carelessUser) look() (says string, isAtRest bool) {
	o := &v1alpha2.EtcdCluster{}
	err := testbed.Get(u.ctx, client.ObjectKey{Namespace: u.namespace, Name: u.name}, o)
	if apierrors.IsNotFound(err) {
		says, _ = u.tryLine("kubectl etcd doctor demo")
		return says, true
	}
	u.Expect(err).NotTo(gomega.HaveOccurred())
	says = condition(o, v1alpha2.ConditionReady)
	return says, strings.HasPrefix(says, "True") || strings.HasPrefix(condition(o, v1alpha2.ConditionStalled), "True")
}

var (
	printedCommand = regexp.MustCompile("apply its manifest again|kubectl [^;\"`\n]+")
	namesALoss     = regexp.MustCompile(`delet|start-with=nothing|--force`)
)

// firstCommandIn returns the first command of a text, unless the user would confirm a loss with it.
func (u *carelessUser) firstCommandIn(text string) string {
	switch command := printedCommand.FindString(text); {
	case strings.HasPrefix(command, "apply"):
		return u.install
	case namesALoss.MatchString(command), strings.Contains(text, "may lose"):
		return ""
	default:
		return command
	}
}

func (u *carelessUser) appDialer() traffic.Dialer {
	if !u.secured.Load() {
		return traffic.Dial
	}
	config := u.tlsConfig()
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		files, _ := u.readSecret(applicationSecret)
		if pair, err := tls.X509KeyPair(files[corev1.TLSCertKey], files[corev1.TLSPrivateKeyKey]); err == nil {
			u.certificate.Store(&pair)
		}
		return cmp.Or(u.certificate.Load(), &tls.Certificate{}), nil
	}
	return traffic.Over(config)
}

// writeThroughService connects as the ConfigMap says. If an action has turned TLS on or off, the journalled clients follow.
func (u *carelessUser) writeThroughService() error {
	if err := testbed.Get(u.ctx, client.ObjectKey{Namespace: u.namespace, Name: u.name}, &v1alpha2.EtcdCluster{}); err != nil {
		return err // its members may still serve for some seconds
	}
	var connection corev1.ConfigMap
	if err := testbed.Get(u.ctx, client.ObjectKey{Namespace: u.namespace, Name: u.name + "-connection"}, &connection); err != nil {
		return err
	}
	if usesTLS := strings.HasPrefix(connection.Data[resource.ConnectionService], "https:"); u.secured.Swap(usesTLS) != usesTLS {
		u.Expect(u.load.Stop()).To(gomega.Succeed())
		u.load = u.load.Moved(u.ctx, u.appDialer())
	}
	var service corev1.Service
	if err := testbed.Get(u.ctx, client.ObjectKey{Namespace: u.namespace, Name: u.name + "-client"}, &service); err != nil {
		return err
	}
	etcd, err := u.appDialer()(net.JoinHostPort(service.Spec.ClusterIP, "2379"))
	if err != nil {
		return err
	}
	defer etcd.Close()
	ctx, cancel := context.WithTimeout(u.ctx, 2*time.Second)
	defer cancel()
	_, err = etcd.Put(ctx, "served", "yes")
	return err
}

// restoreSpec takes the user's edits back, so that each turn begins with the same settings.
func (u *carelessUser) restoreSpec() {
	u.enter(fmt.Sprintf(`kubectl patch etcdcluster demo --type=json -p '[{"op": "replace", "path": "/spec", "value": %s}]'`, u.spec))
	u.enter(u.install)
	u.awaitReady(3)
	u.await("the Service takes a write, with TLS if the spec has it", func() {
		u.Expect(u.writeThroughService()).To(gomega.Succeed())
		u.Expect(u.secured.Load()).To(gomega.Equal(u.get().Spec.TLS != nil))
	})
	u.awaitAcks(u.load, 4)
}
