//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// forceSync applies a cluster and its schedule as Argo CD's sync with Force does: it deletes an object whose change the API refuses.
func (c *cluster) forceSync(spec v1alpha2.EtcdClusterSpec, archive v1alpha2.SnapshotLocation) {
	c.t.Helper()
	var text []byte
	names := map[string]string{"EtcdCluster": c.name, "EtcdSnapshotSchedule": "often"}
	for kind, content := range map[string]any{"EtcdCluster": spec, "EtcdSnapshotSchedule": v1alpha2.EtcdSnapshotScheduleSpec{
		ClusterRef: corev1.LocalObjectReference{Name: c.name}, Schedule: "@every 24h",
		Continuous: &v1alpha2.ContinuousBackup{}, Destination: archive,
	}} {
		document, err := yaml.Marshal(map[string]any{
			"apiVersion": v1alpha2.GroupVersion.String(), "kind": kind, "metadata": map[string]string{"name": names[kind]}, "spec": content,
		})
		c.Expect(err).NotTo(gomega.HaveOccurred())
		text = slices.Concat(text, []byte("---\n"), document)
	}
	file := filepath.Join(c.t.TempDir(), "manifests.yaml")
	c.Expect(os.WriteFile(file, text, 0o600)).To(gomega.Succeed())
	uid := c.get().UID
	_, err := testbed.Kubectl(c.t, "apply", "-n", c.namespace, "--force", "--field-manager=argocd-controller", "-f", file)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(c.get().UID).To(gomega.Equal(uid), "the sync has deleted the cluster")
}

// runOffer runs the command that the message of Ready offers for a purpose.
func (c *cluster) runOffer(purpose string) {
	c.t.Helper()
	var command string
	c.await("Ready offers to "+purpose, func() {
		ready := meta.FindStatusCondition(c.get().Status.Conditions, v1alpha2.ConditionReady)
		c.Expect(ready).To(gomega.HaveField("Message", gomega.ContainSubstring(purpose)))
		_, command, _ = strings.Cut(ready.Message, purpose+", run: kubectl ")
	})
	command, _, _ = strings.Cut(command, ";")
	c.runKubectl(strings.Fields(strings.ReplaceAll(command, "'", "")))
}

// restoredWithOrEmpty makes a cluster look as if Velero had restored it, with the manifest that the manual advises.
func restoredWithOrEmpty(archive v1alpha2.SnapshotLocation) option {
	return func(o *v1alpha2.EtcdCluster) {
		o.Labels = map[string]string{"velero.io/restore-name": "drill"}
		o.Spec.Bootstrap = &v1alpha2.BootstrapSpec{
			Restore: &v1alpha2.RestoreSpec{Source: &archive, Until: &v1alpha2.ArchiveTarget{}, OrEmpty: true},
		}
	}
}

func TestForcedSyncAfterEachCommandLosesNoData(t *testing.T) {
	parallel(t, 2)
	original := newCluster(t, replicas(1))
	store := original.newBucket()
	original.writeStoreSecret(store, nil)
	original.awaitReady(1)
	original.put("kept", "yes")
	original.createSnapshot("first", store.Location("first", true), withDataDeletion)
	original.awaitComplete("first")

	archive := store.Location("back", true)
	c := newClusterIn(t, original.namespace, "back", replicas(1), restoredWithOrEmpty(archive))
	inGit := c.awaitCondition(v1alpha2.ConditionReady, "False ClusterFromBackup").Spec
	c.forceSync(inGit, archive)
	for _, command := range []string{
		"restore back --from first --apply",
		"schedule set back --every 1h --keep 3",
		"restart back --yes --watch",
		"restore back --in-place --from first --apply",
		"recover back --from first --yes",
		"upgrade back --to 3.7.5 --yes --watch",
	} {
		if strings.HasPrefix(command, "recover") {
			broken := &busyCluster{c, nil}
			broken.breakVolumes(map[string]func(string) error{c.memberNames()[0]: bed.Wipe})
			c.await("the quorum is lost", func() { c.Expect(c.get().Status.QuorumLoss).To(gomega.HaveField("Permanent", true)) })
		}
		t.Log(c.runPlugin(strings.Fields(command)...))
		c.awaitReady(1)
		c.put("after", command)
		c.forceSync(inGit, archive)
		c.Expect(c.awaitReady(1).Spec).To(gomega.Equal(inGit))
		c.Expect([]string{c.value("kept"), c.value("after")}).To(gomega.Equal([]string{"yes", command}))
	}
}

func TestOffersOfAWaitingClusterKeepItsManifest(t *testing.T) {
	parallel(t, 1)
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	archive, last := store.Location("main", true), ""
	for _, purpose := range []string{"start empty", "latest point of the continuous backup", "latest point of the archive in spec.bootstrap"} {
		c.create(replicas(1), restoredWithOrEmpty(archive), deletedWithVolumes)
		inGit := c.get().Spec
		c.forceSync(inGit, archive)
		c.runOffer(purpose)
		c.Expect(c.awaitReady(1).Spec).To(gomega.Equal(inGit))
		c.forceSync(inGit, archive)
		c.Expect(c.value("last")).To(gomega.Equal(last))
		last = purpose
		c.put("last", last)
		(&bucketCluster{cluster: c}).awaitTimeline()
		c.awaitArchived("--until", time.Now().UTC().Format(time.RFC3339Nano))
		c.Expect(testbed.Delete(c.ctx, c.get(), client.PropagationPolicy(metav1.DeletePropagationBackground))).To(gomega.Succeed())
	}
}

func TestOrphanedMembersHandTheirDataToTheSameManifest(t *testing.T) {
	for name, deletesMembers := range map[string]bool{"running": false, "deleted": true} {
		t.Run(name, func(t *testing.T) {
			parallel(t, 1)
			c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
			kubectl := func(line string) {
				c.Expect(testbed.Kubectl(t, append(strings.Fields(line), "-n", c.namespace)...)).Error().NotTo(gomega.HaveOccurred())
			}
			c.create(replicas(1), autoTLS)
			c.awaitReady(1)
			c.put("kept", "yes")
			kubectl("delete etcdcluster main --cascade=orphan")
			purpose := "start with their data"
			if deletesMembers {
				kubectl("annotate etcdmembers --all etcd-operator.cozystack.io/allow-deletion=true")
				kubectl("delete etcdmembers --all --cascade=foreground")
				purpose = "start with the data of the previous cluster"
			}
			c.create(replicas(1), autoTLS)
			c.await("the operator has stalled or begun", func() {
				status := c.get().Status
				isStalled := meta.IsStatusConditionTrue(status.Conditions, v1alpha2.ConditionStalled)
				c.Expect(isStalled || len(status.InitialMembers) > 0).To(gomega.BeTrue())
			})
			c.Expect(condition(c.get(), v1alpha2.ConditionReady)).To(gomega.HavePrefix("False VolumesRetained"))
			c.runOffer(purpose)
			c.awaitReady(1)
			c.Expect(c.value("kept")).To(gomega.Equal("yes"))
		})
	}
}
