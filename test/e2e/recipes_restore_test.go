//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func TestRecipeRestoresASnapshotIntoANewCluster(t *testing.T) {
	parallel(t, 3)
	r := newReader(t, 1).start()
	r.takeSnapshot("before-the-upgrade")
	r.runRecipe("backup.md#restore", "")
	r.copyNamed("demo-restored").expectData("first")

	r.words["demo-restored"] = "by-manifest"
	r.writeFile("restored.yaml", r.manifestOf("backup.md#restore"))
	r.enter("kubectl apply -f restored.yaml")
	r.copyNamed("by-manifest").expectData("first")
	r.expectData("later")
}

func TestRecipeRestoresACopyOfADatabaseFile(t *testing.T) {
	parallel(t, 3)
	r := newReader(t, 1).start()
	volume := r.volumeDir(r.memberNames()[0])
	r.scale(0)
	r.await("the member has stopped", func() { r.Expect(r.pods()).To(gomega.BeEmpty()) })
	database, err := os.ReadFile(bed.Database(volume))
	r.Expect(err).NotTo(gomega.HaveOccurred())

	there := r.elsewhere()
	there.writeFile("db", string(database))
	there.runRecipe("backup.md#restore-a-copy-of-a-database-file", "")
	there.enter("mv demo.db old.db")
	there.runRecipe("backup.md#restore-a-file-from-your-machine", "")
	there.copyNamed("demo").expectData("first")
}

func TestRecipeCreatesAClusterAgain(t *testing.T) {
	parallel(t, 2)
	r := newReader(t, 1).start()
	old := r.get().UID
	r.runRecipe("backup.md#create-a-cluster-again", `snapshot create|demo\.yaml|etcdcluster`)
	r.awaitCondition(v1alpha2.ConditionReady, "False VolumesRetained")
	r.runRecipe("backup.md#create-a-cluster-again", "--apply")
	r.expectData("first")
	r.Expect(r.get().UID).NotTo(gomega.Equal(old))
}

func TestRecipeMovesAClusterToAnotherNamespace(t *testing.T) {
	parallel(t, 2)
	r := newReader(t, 1).start()
	there := r.elsewhere()
	there.createSecrets()
	r.words["-n there"] = "-n " + there.namespace
	r.words["here/"] = r.namespace + "/"
	r.runRecipe("backup.md#move-a-cluster-to-another-namespace", "snapshot create")
	var printed v1alpha2.EtcdCluster
	manifest := r.runRecipe("backup.md#move-a-cluster-to-another-namespace", "etcd restore")
	r.Expect(yaml.Unmarshal([]byte(manifest), &printed)).To(gomega.Succeed())
	bootstrap, err := yaml.Marshal(map[string]any{"spec": map[string]any{"bootstrap": printed.Spec.Bootstrap}})
	r.Expect(err).NotTo(gomega.HaveOccurred())
	there.edit("EtcdCluster", string(bootstrap))
	there.edit("EtcdSnapshotSchedule", "spec: {destination: {s3: {key: there/demo}}}")
	there.enter("kubectl apply -f etcd.yaml")
	there.awaitReady(1)
	there.expectData("first")
	there.await("the new cluster has a backup", func() { there.Expect(there.get().Status.LastSnapshot).NotTo(gomega.BeNil()) })
	r.words["-n there"] += " || true" // the small cluster of this test has other risks
	r.Expect(r.runRecipe("backup.md#move-a-cluster-to-another-namespace", "doctor")).
		To(gomega.And(gomega.ContainSubstring(there.namespace), gomega.Not(gomega.ContainSubstring("NoBackup"))))
}

func TestRecipeUndeletesANamespaceOfAControlPlane(t *testing.T) {
	parallel(t, 1)
	r := newReader(t, 1).withArchive().start()
	r.awaitArchiving()
	lost := []string{"/registry/namespaces/team", "/registry/pods/team/a", "/registry/services/specs/team/b"}
	for _, key := range append(lost, "/registry/namespaces/team-b", "/registry/pods/team-b/a") {
		r.runPlugin("exec", r.name, "--", "put", key, "x")
	}
	r.words[`--until "10m ago"`] = fmt.Sprintf("--until-revision %d --apply", r.write("good"))
	r.runPlugin("exec", r.name, "--", "del", "--prefix", "/registry/")
	r.awaitArchived("--until-revision", fmt.Sprint(r.write("later")))
	r.runRecipe("continuous-backup.md#undelete-a-namespace-of-a-control-plane", "")
	r.Expect(strings.Fields(r.runPlugin("exec", r.name, "--", "get", "--prefix", "/registry/", "--keys-only"))).To(gomega.Equal(lost))
	r.await("the history has the restore", func() { r.Expect(r.runPlugin("history", r.name)).To(gomega.ContainSubstring("2 keys set back")) })
}

func TestRecipeClonesAClusterIntoAnotherNamespace(t *testing.T) {
	parallel(t, 2)
	r := newReader(t, 1).withArchive().start()
	r.awaitArchiving()
	staging := r.elsewhere()
	staging.createSecrets()
	staging.words["-n staging"] = "-n " + staging.namespace
	staging.words["--like prod/"] = "--like " + r.namespace + "/"
	staging.words[`--until "10m ago"`] = "--timeline " + r.get().Status.ClusterID // the archive is not so old
	staging.runRecipe("backup.md#clone-a-cluster", "")
	staging.enter("kubectl apply -f clone.yaml")
	staging.copyNamed("demo").expectData("first")
}

func TestRecipeRestoresFromRetainedVolumes(t *testing.T) {
	parallel(t, 3)
	r := newReader(t, 3).start()
	r.words["demo-x7k2p"] = r.memberNames()[0]
	r.change(func(o *v1alpha2.EtcdCluster) { o.Spec.DeletionProtection = false })
	r.awaitReady(3)
	r.write("last")
	r.enter("kubectl delete etcdcluster demo --cascade=foreground")
	r.await("the password of root is gone", func() {
		r.Expect(r.enter("kubectl get secret demo-operator-root --ignore-not-found")).To(gomega.BeEmpty())
	})
	r.enter("kubectl apply -f etcd.yaml")
	r.awaitCondition(v1alpha2.ConditionReady, "False VolumesRetained")
	r.runRecipe("storage.md#recover-data-from-a-retained-volume", "")
	r.expectData("last")
}
