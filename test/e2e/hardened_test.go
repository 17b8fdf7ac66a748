//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// hardenedPolicy is a format that takes the name of a namespace.
const hardenedPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: hardened-%[1]s}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE, UPDATE]}
  variables:
  - name: containers
    expression: "object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])"
  validations:
  - expression: variables.containers.all(c, c.image.contains('@sha256:'))
    message: each image needs a digest
  - expression: object.spec.serviceAccountName != 'default'
    message: the Pod needs its own ServiceAccount
  - expression: variables.containers.all(c, has(c.resources.limits) && 'cpu' in c.resources.limits && 'memory' in c.resources.limits)
    message: each container needs limits
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: hardened-%[1]s}
spec: {policyName: hardened-%[1]s, validationActions: [Deny]}
`

// TestProductionExampleIsPatchedAndRestoredInAHardenedNamespace changes the operator's images, so it is not parallel.
func TestProductionExampleIsPatchedAndRestoredInAHardenedNamespace(t *testing.T) {
	operatorImage := pinOperatorImage(t)
	listImages(t, "3.6.14", "3.6.16")
	c := newExample(t)
	c.harden(operatorImage)
	c.failOnRefusedPods()
	d := &bucketCluster{cluster: c, bucket: c.newBucket()}
	d.applyHardenedExample()
	first := c.get().Status.ClusterID
	app := c.issuedSecret("demo-client-app")
	c.Expect(c.doWithFiles(app, putKey("/app/before-the-patch"))).To(gomega.Succeed())
	d.awaitTimeline()
	c.await("the schedule has verified a snapshot", func() {
		c.Expect(d.getSchedule().Status.LastVerifiedSnapshot).NotTo(gomega.BeEmpty())
	})

	c.mergeIntoSpec(`{"updateStrategy": {"patches": {"schedule": "* * * * *", "timeZone": "Europe/Berlin"}}}`)
	(&busyCluster{cluster: c}).awaitVersion("3.6.16", 3)
	c.Expect(c.get().Spec.Version).To(gomega.Equal("3.6.14"))

	var found *clientv3.GetResponse
	list := func(ctx context.Context, etcd *clientv3.Client) (err error) {
		found, err = etcd.Get(ctx, "/app/", clientv3.WithPrefix())
		return err
	}
	c.Expect(c.doWithFiles(app, putKey("/app/after-the-patch"))).To(gomega.Succeed())
	c.Expect(c.doWithFiles(app, list)).To(gomega.Succeed())
	point := strconv.FormatInt(found.Header.Revision, 10)
	c.Expect(c.doWithFiles(app, putKey("/app/mistake"))).To(gomega.Succeed())
	c.awaitArchived("--until-revision", point)
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--until-revision", point, "--apply"))
	c.Expect(c.awaitReady(3).Status.RestoredFrom).To(gomega.HaveField("Timeline", first))
	(&busyCluster{cluster: c}).awaitVersion("3.6.16", 3)
	c.Expect(c.doWithFiles(app, list)).To(gomega.Succeed())
	c.Expect(found.Kvs).To(gomega.ConsistOf(
		gomega.HaveField("Key", []byte("/app/before-the-patch")), gomega.HaveField("Key", []byte("/app/after-the-patch"))))
	d.awaitTimeline()
}

// applyHardenedExample creates the production example with the settings that harden demands, and with smaller requests.
func (d *bucketCluster) applyHardenedExample() {
	d.t.Helper()
	d.writeStoreSecret(d.bucket, nil)
	d.t.Cleanup(func() { d.mergeIntoSpec(`{"deletionProtection": false}`) })
	const schedule = "kind: EtcdSnapshotSchedule\nmetadata:\n  name: "
	s3 := d.bucket.Location("", false).S3
	d.applyExample("production", append(d.ownPriorityClass(),
		"version: 3.7.5", "version: 3.6.14\n  serviceAccountName: etcd",
		"    requests:", "    limits: {cpu: 1, memory: 3Gi}\n    requests:", "cpu: 500m", "cpu: 100m", "memory: 3Gi", "memory: 256Mi",
		"# networkPolicy: {}", fmt.Sprintf("networkPolicy: {clients: [{cidr: %[1]q}], stores: [{cidr: %[1]q}]}", bed.HostCIDR),
		schedule+"demo", schedule+"often", "  verify:", "  continuous: {}\n  verify:",
		"https://s3.example.com", s3.Endpoint, "us-east-1", s3.Region, "etcd-snapshots", s3.Bucket)...)
}

func (c *cluster) mergeIntoSpec(fields string) {
	c.t.Helper()
	_, err := testbed.Kubectl(c.t, "patch", "etcdcluster", c.name, "--namespace="+c.namespace, "--type=merge", `-p={"spec": `+fields+"}")
	c.Expect(err).NotTo(gomega.HaveOccurred())
}

// pinOperatorImage makes the operator refer to its own image by digest until the test ends, as the chart value image.digest does.
func pinOperatorImage(t *testing.T) string {
	t.Helper()
	g := gomega.NewWithT(t)
	pods, err := testbed.OperatorPods(t.Context())
	g.Expect(pods, err).NotTo(gomega.BeEmpty())
	image := pods[0].Spec.Containers[0].Image
	pinned, err := testbed.Pin(t, image)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	t.Cleanup(func() { setOperatorVariables(t, "OPERATOR_IMAGE="+image) })
	setOperatorVariables(t, "OPERATOR_IMAGE="+pinned)
	return pinned
}

// harden denies all traffic of the namespace, and applies hardenedPolicy. Every test namespace has the restricted Pod Security Standard.
func (c *cluster) harden(pinnedImage string) {
	c.t.Helper()
	testbed.EnforcePolicies(c.t, c.namespace)
	denyByDefault(c.t, c.namespace)
	kubectl := func(args ...string) { c.Expect(testbed.Kubectl(c.t, args...)).Error().NotTo(gomega.HaveOccurred()) }
	dir := c.t.TempDir()
	c.Expect(writeFiles(dir, map[string][]byte{"policy.yaml": fmt.Appendf(nil, hardenedPolicy, c.namespace)})).To(gomega.Succeed())
	kubectl("create", "serviceaccount", "etcd", "--namespace="+c.namespace)
	kubectl("create", "-f", dir)
	c.t.Cleanup(func() { kubectl("delete", "-f", dir) })

	probe := &corev1.Pod{Spec: resource.StartupCheck(&v1alpha2.EtcdCluster{}, resource.StartupCheckIntent{}).Spec}
	probe.Namespace = c.namespace
	probe.Name = "probe"
	probe.Spec.InitContainers = nil
	expectRefusal := func(why string) {
		c.awaitFor(time.Minute, "the policy says that "+why, func() {
			c.Expect(testbed.Create(c.ctx, probe.DeepCopy(), client.DryRunAll)).To(gomega.MatchError(gomega.ContainSubstring(why)))
		})
	}
	expectRefusal("each image needs a digest")
	probe.Spec.Containers[0].Image = pinnedImage
	expectRefusal("the Pod needs its own ServiceAccount")
	probe.Spec.ServiceAccountName = "etcd"
	expectRefusal("each container needs limits")
}

var refusedPod = regexp.MustCompile(`.*(ValidatingAdmissionPolicy 'hardened-|violates PodSecurity|ErrImagePull|InvalidImageName).*`)

// failOnRefusedPods ends all waits of the test once an Event or a status says that a Pod was refused, or lacks its image.
func (c *cluster) failOnRefusedPods() {
	ctx, cancel := context.WithCancel(c.ctx)
	c.ctx = ctx
	check := func() {
		const kinds = "events,etcdclusters,etcdmembers,etcdsnapshots,etcdsnapshotschedules"
		out, _ := testbed.Kubectl(c.t, "get", kinds, "--namespace="+c.namespace, "--output=json")
		if line := refusedPod.FindString(out); line != "" {
			c.t.Errorf("a Pod cannot run: %s", line)
			cancel()
		}
	}
	var running sync.WaitGroup
	running.Go(func() { wait.Until(check, 5*time.Second, ctx.Done()) })
	c.t.Cleanup(running.Wait)
}
