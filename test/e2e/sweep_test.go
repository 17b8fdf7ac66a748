//go:build e2e

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/onsi/gomega"
)

// sweptManifest has no annotations against pruning: kubectl would ignore them.
const sweptManifest = `
apiVersion: v1
kind: Secret
metadata: {name: app, labels: {team: shop, etcd-operator.cozystack.io/client-certificate-of: demo}}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata: {name: demo, labels: {team: shop}}
spec: {clusterRef: {name: demo}, schedule: "@every 24h"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo, labels: {team: shop}}
spec: {replicas: 1, version: 3.6.16, deletionProtection: true, storage: {size: 1Gi}, tls: {client: {auto: {}}}}
`

// sweep runs kubectl in the cluster's namespace.
func (c *cluster) sweep(command string) (string, error) {
	return testbed.Kubectl(c.t, append([]string{"--namespace=" + c.namespace}, strings.Fields(command)...)...)
}

func (c *cluster) mustSweep(command string) string {
	c.t.Helper()
	out, err := c.sweep(command)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return out
}

// newSweptCluster returns a protected cluster with a key and a snapshot, and a directory with etcd.yaml and other.yaml.
func newSweptCluster(t *testing.T) (*cluster, string) {
	t.Helper()
	c, dir := newExample(t), t.TempDir()
	c.Expect(writeFiles(dir, map[string][]byte{
		"etcd.yaml":  []byte(sweptManifest),
		"other.yaml": []byte("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: other, labels: {team: shop}}"),
	})).To(gomega.Succeed())
	c.mustSweep("apply -f " + dir)
	t.Cleanup(func() { _, _ = c.sweep(liftProtection) }) // the cluster may be gone
	c.awaitReady(1)
	c.mustSweep("exec svc/demo-client -- etcdctl put key survives")
	c.runPlugin("snapshot", "create", c.name, "--wait")
	return c, dir
}

const liftProtection = `patch etcdcluster/demo --type=merge -p={"spec":{"deletionProtection":false}}`

func TestSweepsLeaveAProtectedClusterItsDataBackupsAndCredentials(t *testing.T) {
	parallel(t, 1)
	c, dir := newSweptCluster(t)
	const columns = " -o custom-columns=NAME:.metadata.name,UID:.metadata.uid,DELETED:.metadata.deletionTimestamp"
	inventory := func() (rows []string) {
		tables := c.mustSweep("get etcdclusters,etcdss,etcdsnapshots,pvc"+columns) + c.mustSweep("get secret app demo-ca"+columns)
		for row := range strings.Lines(tables) {
			rows = append(rows, strings.Join(strings.Fields(row), " "))
		}
		return rows
	}
	before := inventory()
	prune := "apply -f " + dir + "/other.yaml --prune -l team=shop --prune-allowlist="
	for _, command := range []string{
		"delete -f " + dir,
		"delete etcd-operator,secrets -l team=shop",
		"replace --force -f " + dir + "/etcd.yaml",
		prune + "core/v1/Secret",
		prune + "etcd-operator.cozystack.io/v1alpha2/EtcdSnapshotSchedule",
		prune + "etcd-operator.cozystack.io/v1alpha2/EtcdCluster",
		"delete etcd-operator,pvc,secrets,configmaps --all --wait=false",
	} {
		_, err := c.sweep(command)
		c.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("has spec.deletionProtection")), command)
		c.Expect(inventory()).To(gomega.ContainElements(before), command) // the schedule may add its first snapshot
	}
	c.deleteAllAndRead()

	refusal, _ := c.sweep("delete secret app")
	advice := regexp.MustCompile(`first run: kubectl (.*)`).FindStringSubmatch(refusal)
	c.Expect(advice).NotTo(gomega.BeEmpty(), refusal)
	c.mustSweep(advice[1])
	c.mustSweep("delete secret app")
	c.runPlugin("snapshot", "delete", c.get().Status.LastSnapshot.Name, "--with-data", "--yes")
}

func (c *cluster) deleteAllAndRead() {
	c.t.Helper()
	c.mustSweep("delete all --all")
	c.await("the key is served again", func() {
		c.Expect(c.sweep("exec svc/demo-client -- etcdctl get key")).To(gomega.ContainSubstring("survives"))
	})
}

func TestDeleteAllKeepsTheDataOfAnUnprotectedCluster(t *testing.T) {
	parallel(t, 1)
	c, _ := newSweptCluster(t)
	c.mustSweep(liftProtection)
	c.Expect(c.mustSweep("get all -o name")).NotTo(gomega.ContainSubstring("etcd-operator.cozystack.io"))
	c.deleteAllAndRead()
}

func TestThePVCOfAScheduleCanBeDeletedAfterClusterAndSchedule(t *testing.T) {
	parallel(t, 1)
	c, dir := newSweptCluster(t)
	c.mustSweep(liftProtection)
	c.awaitReady(1)
	c.mustSweep("delete -f " + dir)
	c.Expect(c.mustSweep("delete pvc -l etcd-operator.cozystack.io/schedule=demo --timeout=" + waitLimit.String())).
		To(gomega.ContainSubstring("deleted"))
}
