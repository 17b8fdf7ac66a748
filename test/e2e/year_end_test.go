//go:build e2e

package e2e

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/diagnose"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

// stock is what is compared at the end of the year. The number of goroutines is a benchmark.
type stock struct {
	objects    map[string]map[string]int // by namespace and kind
	segments   map[string]string         // the oldest one, by namespace
	operator   string                    // identifies the process of the leader
	goroutines int
}

func (y *year) takeStock() stock {
	s := stock{objects: map[string]map[string]int{}, segments: map[string]string{}}
	for _, c := range y.clusters {
		s.objects[c.namespace] = c.countObjects()
		s.segments[c.namespace] = c.segmentKeys()[0]
	}
	s.operator, s.goroutines = y.observeOperator()
	return s
}

// countObjects leaves out the kinds of objects that come and go. By default, the PVC of a lost member stays for a day.
func (c *yearCluster) countObjects() map[string]int {
	c.t.Helper()
	counts := map[string]int{}
	for _, object := range inventory(c.t, c.namespace) {
		kind := object[:strings.IndexAny(object, "./")]
		staysForADay := c.isPlain && kind == "persistentvolumeclaim"
		if !staysForADay && !slices.Contains([]string{"pod", "job", "etcdsnapshot", "etcddefrag"}, kind) {
			counts[kind]++
		}
	}
	return counts
}

// restPeriod is longer than the operator keeps an unused connection, such as one to the old address of a restarted member.
const restPeriod = 150 * time.Second

// observeOperator returns the fewest goroutines during restPeriod, because each reconcile and each connection has some of its own.
func (y *year) observeOperator() (process string, goroutines int) {
	c := y.clusters[0]
	goroutines = math.MaxInt
	for end := time.Now().Add(restPeriod); time.Now().Before(end); {
		time.Sleep(5 * time.Second)
		c.await("the operator returns its metrics", func() {
			n, err := testbed.OperatorGoroutines(c.ctx)
			c.Expect(err).NotTo(gomega.HaveOccurred())
			goroutines = min(goroutines, n)
		})
	}
	memory, err := testbed.OperatorResident(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	y.t.Logf("the operator has %d goroutines, and uses %d MiB", goroutines, memory>>20)
	return c.operatorProcesses()["leader"], goroutines
}

func (y *year) expectSameOperator(beginning stock) {
	process, goroutines := y.observeOperator()
	y.clusters[0].Expect(process).To(gomega.Equal(beginning.operator), "the operator has restarted, or lost its Lease")
	y.t.Logf("the number of its goroutines has changed by %+d", goroutines-beginning.goroutines)
}

// warnings returns the problems and warnings of "kubectl etcd doctor".
func (c *cluster) warnings() []string { return c.findings(doctor.Problem, doctor.Warning) }

func (c *cluster) findings(severities ...doctor.Severity) (all []string) {
	c.t.Helper()
	out, _ := c.tryPlugin("doctor", c.name, "-o", "json") // findings set the exit code
	var list diagnose.ReportList
	c.Expect(json.NewDecoder(strings.NewReader(out)).Decode(&list)).To(gomega.Succeed(), out)
	c.Expect(list.Items).To(gomega.HaveLen(1), out)
	report := list.Items[0]
	for _, finding := range report.Findings {
		if slices.Contains(severities, finding.Severity) {
			all = append(all, finding.Check+": "+finding.Evidence)
		}
	}
	return append(all, report.Notes...)
}

// latencyChecks measure the machine, on which all nodes share the CPUs and one disk. So the test reports them, and does not fail.
const latencyChecks = "SlowDisk|SlowDatabase|SlowNetwork"

// expectNoWarning gives warnings the time to end by themselves. The cluster without settings keeps those that ask for some.
func (y *year) expectNoWarning() {
	y.t.Logf("minute %.1f: the year ends", time.Since(y.began).Minutes())
	for _, c := range y.clusters {
		c.awaitFor(2*waitLimit, "neither doctor nor the operator warns", func() {
			o := c.get()
			c.Expect(condition(o, v1alpha2.ConditionMembersSlow)).To(gomega.BeEmpty())
			if c.isPlain {
				c.Expect(c.findings(doctor.Problem)).To(gomega.BeEmpty())
				return
			}
			c.Expect(condition(o, v1alpha2.ConditionAtRisk)).To(gomega.MatchRegexp(`^$|risks: ((%s)(, )?)+;`, latencyChecks))
			c.Expect(c.warnings()).To(gomega.Or(gomega.BeEmpty(), gomega.HaveEach(gomega.MatchRegexp("^(%s):", latencyChecks))))
		})
		y.t.Logf("%s: at the end, doctor warns of %q", c.namespace, c.warnings())
	}
}

func (y *year) expectNoLeftovers(beginning stock) {
	for _, c := range y.clusters {
		c.await("the namespace has as many objects as in the beginning", func() {
			c.Expect(c.podsBesidesLogs()).To(gomega.HaveLen(4), "three members and the archiver")
			c.Expect(c.countObjects()).To(gomega.Equal(beginning.objects[c.namespace]))
		})
		c.await("the bucket has only what the retention keeps", func() { c.expectRetention(beginning.segments[c.namespace]) })
	}
	first := y.clusters[0]
	first.await("only the members have volumes", func() {
		var volumes corev1.PersistentVolumeList
		first.Expect(testbed.List(first.ctx, &volumes)).To(gomega.Succeed())
		others := func(v corev1.PersistentVolume) bool { return v.Spec.StorageClassName != y.class }
		first.Expect(len(slices.DeleteFunc(volumes.Items, others))).To(gomega.Equal(3 * len(y.configured())))
	})
}

// podsBesidesLogs leaves out the finished Pods that an existing EtcdSnapshot keeps for their container logs.
func (c *yearCluster) podsBesidesLogs() (names []string) {
	c.t.Helper()
	var pods corev1.PodList
	c.Expect(testbed.List(c.ctx, &pods, client.InNamespace(c.namespace))).To(gomega.Succeed())
	snapshots := namesOf(c.snapshots())
	for _, p := range pods.Items {
		isFinished := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		if !isFinished || !slices.Contains(snapshots, p.Labels[v1alpha2.LabelSnapshot]) {
			names = append(names, p.Name)
		}
	}
	return names
}

func (c *yearCluster) expectRetention(firstSegment string) {
	c.t.Helper()
	const most = 5 // three in the recovery window, the one before it, and the last verified one
	complete := namesOf(c.snapshots(v1alpha2.SnapshotComplete))
	c.Expect(len(complete)).To(gomega.BeNumerically("<=", most), "%s", complete)
	keys, err := c.bucket.Keys(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	stored := slices.DeleteFunc(keys, func(key string) bool { return strings.Contains(key, "/archive/") })
	c.Expect(stored).To(gomega.HaveLen(len(complete)), "the files of %s", complete)
	c.Expect(slices.Contains(c.segmentKeys(), firstSegment)).To(gomega.BeFalse(), "the first segment is still there")
	c.Expect(c.bucket.Unfinished(c.ctx)).To(gomega.BeEmpty())
}

// expectNoEdits verifies that a GitOps tool would find nothing to apply.
func (y *year) expectNoEdits() {
	for _, c := range y.clusters {
		c.kubectl("diff", "--server-side", "--filename="+c.manifest)
		edits := c.get().Generation - 1
		if c.isPlain {
			c.Expect(edits).To(gomega.BeZero())
		} else {
			c.Expect(edits).To(gomega.BeEquivalentTo(1), "the spec got its patches")
		}
	}
}

func (y *year) stopClientsAndVerify() {
	y.api.stop()
	y.api.awaitInformersAtEnd()
	y.api.logFailures()
	avoidable := y.api.failures - y.api.sentToDeadNode
	y.api.Expect(avoidable*1000).To(gomega.BeNumerically("<=", y.api.requests), "less than 99.9 % of the requests have succeeded")
	y.api.server.Kill()
	for _, c := range y.clusters {
		c.stopAndVerify(c.load)
	}
	y.t.Logf("API server: %d writes acknowledged", y.api.journal.Acks())
	y.api.expectJournalIn(y.clusters[0].cluster)
}

// restoreNewestPoints restores the end of each archive into a new cluster, which must have every acknowledged write.
func (y *year) restoreNewestPoints() {
	var copies []*cluster
	for _, c := range y.clusters {
		newest, err := c.dialAll().Get(c.callContext(), "none")
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.awaitArchived("--until-revision", strconv.FormatInt(newest.Header.Revision, 10))
		restored := &cluster{Gomega: c.Gomega, t: c.t, ctx: c.ctx, namespace: c.namespace, name: "copy"}
		restored.secured.Store(!c.isPlain)
		restored.restoreFromBucket(c.getSchedule().Spec.Destination, "--like", c.name)
		copies = append(copies, restored)
	}
	for i, c := range y.clusters {
		copies[i].awaitReady(3)
		c.Expect(c.load.Journal.Check(c.load.Journal.Acked(), copies[i].readAll(journalPrefix))).To(gomega.Succeed(), "the restored data")
		c.expectOverwritesIn(copies[i])
	}
	y.api.expectJournalIn(copies[0])
}

func (a *apiClients) expectJournalIn(c *cluster) {
	c.t.Helper()
	keys := slices.Collect(maps.Keys(c.readAll("/registry/configmaps/")))
	c.Expect(a.journal.Check(a.journal.Acked(), journalledConfigMaps(keys))).To(gomega.Succeed(), "the ConfigMaps in "+c.name)
}

// readAll returns the keys with a prefix, and their values.
func (c *cluster) readAll(prefix string) map[string]string {
	c.t.Helper()
	stored := map[string]string{}
	c.await("etcd returns "+prefix, func() {
		response, err := c.dialAll().Get(c.callContext(), prefix, clientv3.WithPrefix())
		c.Expect(err).NotTo(gomega.HaveOccurred())
		for _, kv := range response.Kvs {
			stored[string(kv.Key)] = string(kv.Value)
		}
	})
	return stored
}
