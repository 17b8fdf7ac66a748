//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const (
	yearQuota = 48 << 20
	// yearRetention is how long history is kept, by etcd or by the API server.
	yearRetention = "1m"
	// A CA is rotated after two thirds of its lifetime: shortCA once in the year, longCA never.
	shortCA = "43m30s"
	longCA  = "87600h"
	// storeOutage is longer than the interval between two snapshots, and than yearRetention.
	storeOutage = 4*time.Minute + 10*time.Second
)

// TestClustersRunUnattendedForAYear compresses the events of a year into less than an hour. After the upgrade of the operator, the only
// edit of a spec is the opt-in to patches. Certificates expire, backups run and history grows all the time.
func TestClustersRunUnattendedForAYear(t *testing.T) {
	y := beginYear(t)
	y.pass("the operator is upgraded", y.upgradeOperator)
	y.pass("all nodes are drained", func() { y.drainNodes() })
	beginning := y.takeStock()
	y.pass("etcd is patched", y.patchEtcd)
	y.pass("a node dies", y.loseNode)
	y.pass("a disk is slow", y.slowLeaderDisk)
	y.pass("the store is down", y.loseStore)
	y.pass("keys are deleted, and brought back", y.undelete)
	y.pass("certificates and CAs are renewed", y.awaitRenewals)
	y.pass("members move to the new node", y.awaitSpread) // only five minutes after the last restart of a CA rotation
	y.pass("all nodes are drained again", func() { y.drainNodes(exceptOperator) })
	y.pass("history reaches three times the quota", y.awaitHistory)

	y.expectNoWarning()
	y.expectNoLeftovers(beginning)
	y.expectSameOperator(beginning)
	y.expectNoEdits()
	y.stopClientsAndVerify()
	y.restoreNewestPoints()
}

// year has the clusters of the test.
type year struct {
	t        *testing.T
	began    time.Time
	class    string // of the zonal volumes
	clusters []*yearCluster
	api      *apiClients // of the kube-apiserver that uses the first cluster
}

// yearCluster is a cluster with its backup and its application.
type yearCluster struct {
	*bucketCluster
	application
	manifest string // the path of the file that was applied
	isPlain  bool   // it has no settings, and local disks
	first    struct {
		tls         *v1alpha2.TLSStatus
		certificate []byte // of the application
	}
}

// configured returns the clusters of testdata/year.yaml.
func (y *year) configured() []*yearCluster { return y.clusters[:2] }

// beginYear lets the released operator create two clusters.
func beginYear(t *testing.T) *year {
	deployRelease(t, releasedWithPatches, "IMG=localhost/etcd-operator:released") // the upgrade changes the image, as a real one does
	y := &year{t: t, began: time.Now(), class: testbed.ZonalVolumes(t, storagev1.VolumeBindingWaitForFirstConsumer, bed.ThreeZones)}
	// kube-apiserver compacts by itself. It would need a restart for a new client CA.
	y.create("year.yaml", "$COMPACTION", "", "$CLIENT_CA", longCA, "$PEER_CA", shortCA)
	y.create("year.yaml", "$CLIENT_CA", shortCA, "$PEER_CA", shortCA)
	for _, c := range y.clusters {
		c.beginService()
	}
	y.api = y.clusters[0].startAPIClients()
	return y
}

// create applies a file of testdata, and the backup. values are pairs of a placeholder and its text.
func (y *year) create(file string, values ...string) *yearCluster {
	c := &yearCluster{bucketCluster: &bucketCluster{cluster: newExample(y.t)}, manifest: filepath.Join(y.t.TempDir(), "year.yaml")}
	c.isPlain = file == "year-plain.yaml"
	c.secured.Store(!c.isPlain)
	y.clusters = append(y.clusters, c)
	c.bucket = c.newBucket()
	c.writeStoreSecret(c.bucket, nil)
	keys := &corev1.Secret{Namespace: c.namespace, Name: "keys", StringData: c.newKey()}
	c.Expect(testbed.Create(c.ctx, keys)).To(gomega.Succeed())
	at := c.bucket.Location("often", true)
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: keys.Name}
	destination, err := json.Marshal(at)
	c.Expect(err).NotTo(gomega.HaveOccurred())

	template, err := os.ReadFile("testdata/" + file)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	backup, err := os.ReadFile("testdata/year-backup.yaml")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	text := strings.NewReplacer(append(values, "$CLASS", y.class, "$QUOTA", strconv.Itoa(yearQuota), "$DESTINATION", string(destination),
		"$COMPACTION", "autoCompactionRetention: "+yearRetention)...).Replace(string(template) + "---\n" + string(backup))
	c.Expect(os.WriteFile(c.manifest, []byte(text), 0o600)).To(gomega.Succeed())
	c.kubectl("apply", "--server-side", "--filename="+c.manifest)
	c.watchInvariantsEvery(10 * time.Second) // each check needs a TLS handshake, and nine members leave little CPU
	return c
}

// beginService waits for a new cluster and its archive, and starts its application.
func (c *yearCluster) beginService() {
	c.t.Helper()
	c.awaitReady(3)
	c.awaitTimeline()
	if c.isPlain {
		c.application = c.startApplication(smallValue)
		return
	}
	c.awaitAuth("True")
	c.first.tls = c.get().Status.TLS
	c.first.certificate = c.issuedSecret(applicationSecret)[corev1.TLSCertKey]
	c.application = c.startApplication(historyValue)
}

func (c *cluster) kubectl(args ...string) {
	c.t.Helper()
	c.Expect(testbed.Kubectl(c.t, append(args, "--namespace="+c.namespace)...)).Error().NotTo(gomega.HaveOccurred())
}

// pass runs an event, and waits until clusters, applications and informers have got over it.
func (y *year) pass(event string, run func()) {
	y.t.Helper()
	y.t.Logf("minute %.1f: %s", time.Since(y.began).Minutes(), event)
	run()
	for _, c := range y.clusters {
		c.awaitReady(3)
		c.awaitAcks(c.load, 20)
		c.expectOverwritesIn(c.cluster)
		c.expectWholeArchive()
		y.t.Logf("%s: longest gap between writes %s; doctor warns of %q", c.namespace, c.load.Journal.TakeGap().Took, c.warnings())
	}
	y.api.awaitInformersAtEnd()
	y.api.logFailures()
}

// expectWholeArchive does not wait for a gap to end, because gaps expire with the retention.
func (c *yearCluster) expectWholeArchive() {
	c.t.Helper()
	c.Expect(c.getSchedule().Status.Continuous.Gaps).To(gomega.BeEmpty())
	c.awaitArchiveReason("Following", 0)
}

// upgradeOperator also creates the third cluster.
func (y *year) upgradeOperator() {
	upgradeWithoutRestarts(y.t, y.clusters[0].cluster, y.clusters[1].cluster)
	y.create("year-plain.yaml").beginService()
}

// exceptOperator keeps the operator's process, whose goroutines are compared at the end.
const exceptOperator = "--pod-selector=app.kubernetes.io/name!=etcd-operator"

// drainNodes goes from node to node without a pause, as an upgrade of Kubernetes does. Only the PDBs protect the quorums.
func (y *year) drainNodes(flags ...string) {
	c := y.clusters[0]
	for _, node := range []string{"node1", "node2", "node3"} {
		uncordon := cordonNodes(y.t, node)
		drain := []string{"drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=" + waitLimit.String()}
		c.kubectl(append(drain, flags...)...)
		uncordon()
	}
}

func (y *year) patchEtcd() {
	for _, c := range y.configured() {
		c.change(func(o *v1alpha2.EtcdCluster) {
			o.Spec.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{Schedule: "* * * * *"}
		})
	}
	for _, c := range y.configured() {
		(&busyCluster{cluster: c.cluster}).awaitVersion("3.6.18", 3)
	}
}

// loseNode kills the only node of a zone. A new node takes its place only after its members have been replaced.
func (y *year) loseNode() {
	first := y.clusters[0]
	operator, _, err := testbed.Leader(first.ctx)
	first.Expect(err).NotTo(gomega.HaveOccurred())
	node := "node3" // not node1, which routes this machine's traffic to Services
	if operator.Spec.NodeName == node {
		node = "node2"
	}
	var victims []string
	for _, c := range y.clusters {
		victims = append(victims, c.memberOn(node))
	}
	awaitNewNode := killNode(y.t, node)
	y.api.noteDeathOfNode()
	for i, c := range y.clusters {
		(&busyCluster{cluster: c.cluster}).awaitReplaced(victims[i], v1alpha2.FailureNodeLost)
		c.awaitReady(3)
		c.expectWholeArchive() // before the deletion of the Node removes its Pods
	}
	first.Expect(testbed.DeleteNode(first.ctx, node)).To(gomega.Succeed())
	first.Expect(testbed.ReinstallNode(first.ctx, node)).To(gomega.Succeed())
	awaitNewNode()
}

func (y *year) loseStore() {
	first := y.clusters[0]
	start := func() {
		first.Expect(testbed.StartComponent(context.WithoutCancel(first.ctx), "s3")).To(gomega.Succeed())
	}
	y.t.Cleanup(start)
	first.Expect(testbed.StopComponent(first.ctx, "s3")).To(gomega.Succeed())
	time.Sleep(storeOutage)
	for _, c := range y.clusters {
		c.Expect(c.warnings()).To(gomega.ContainElement(gomega.HavePrefix("ArchiveFailing")))
	}
	start()
}

// undelete deletes all keys of an application's journal while it writes, and restores them from the archive.
func (y *year) undelete() {
	c := y.clusters[1]
	acked := c.load.Journal.Acked()
	deleted, err := c.dialAll().Delete(c.callContext(), journalPrefix, clientv3.WithPrefix())
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(deleted.Deleted).To(gomega.BeNumerically(">=", len(acked)))
	c.awaitArchived("--until-revision", strconv.FormatInt(deleted.Header.Revision, 10))
	before := strconv.FormatInt(deleted.Header.Revision-1, 10)
	c.runPlugin("restore-keys", c.name, "--prefix", journalPrefix, "--until-revision", before, "--only-missing", "--apply")
	c.verify(c.load)
}

func (y *year) awaitSpread() {
	for _, c := range y.clusters {
		c.await("each node has one member", func() {
			c.Expect(c.memberNames()).To(gomega.HaveLen(3))
			c.Expect(c.nodesOf().Delete("")).To(gomega.HaveLen(3))
		})
	}
}

// slowLeaderDisk hits the cluster of the API server.
func (y *year) slowLeaderDisk() {
	c := y.clusters[0]
	victim := c.leader()
	repair := c.slowDisk(victim)
	c.awaitCondition(v1alpha2.ConditionMembersSlow, "True SlowDisk: "+victim)
	c.awaitInService(victim, false)
	c.Expect(c.leader()).NotTo(gomega.Equal(victim))
	repair()
	c.awaitInService(victim, true)
}

func (y *year) awaitRenewals() {
	for _, c := range y.configured() {
		c.awaitFor(2*waitLimit, "all that expires within the year is replaced", func() {
			o := c.get()
			c.expectRenewed(c.first.tls.Client, o.Status.TLS.Client, o.Spec.TLS.Client.Auto.CADuration)
			c.expectRenewed(c.first.tls.Peer, o.Status.TLS.Peer, o.Spec.TLS.Peer.Auto.CADuration)
			c.Expect(c.dataOfSecret(applicationSecret)[corev1.TLSCertKey]).NotTo(gomega.Equal(c.first.certificate))
		})
	}
}

func (c *cluster) expectRenewed(first, now *v1alpha2.PlaneTLSStatus, caDuration *metav1.Duration) {
	c.t.Helper()
	c.Expect(now.Phase).To(gomega.BeEquivalentTo("Settled"))
	c.Expect(time.Now()).To(gomega.BeTemporally(">", first.NotAfter.Time), "the first certificates have expired")
	c.Expect(now.NotAfter.Time).To(gomega.BeTemporally(">", time.Now()))
	c.Expect(now.CAs).To(gomega.HaveLen(1))
	isRotated := now.CAs[0].Fingerprint != first.CAs[0].Fingerprint
	c.Expect(isRotated).To(gomega.Equal(caDuration.Duration.String() == shortCA), "the CA was rotated")
}

func (y *year) awaitHistory() {
	for _, c := range y.clusters {
		c.await("the history is written", func() { c.Expect(c.overwrites.Load()).To(gomega.BeEquivalentTo(yearOverwrites)) })
	}
}
