//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// listImages gives the operator a list with the testbed's images of these versions, pinned by digest, until the test ends.
// The operator restarts, and the list applies to all clusters, so the test must not be parallel.
func listImages(t *testing.T, versions ...string) {
	t.Helper()
	var entries []string
	for _, version := range versions {
		reference, err := testbed.Pin(t, bed.EtcdImage(version))
		gomega.NewWithT(t).Expect(err).NotTo(gomega.HaveOccurred())
		entries = append(entries, version+"="+reference)
	}
	t.Cleanup(func() { setOperatorVariables(t, "ETCD_IMAGES-") })
	setOperatorVariables(t, "ETCD_IMAGES="+strings.Join(entries, ","))
}

// TestWrongDigestStopsNoMemberAndCanBeCorrected corrects the list with an image that has etcd in /usr/bin.
func TestWrongDigestStopsNoMemberAndCanBeCorrected(t *testing.T) {
	running := newCluster(t, replicas(1))
	running.awaitReady(1)
	image := "localhost/vendor-etcd:v" + etcdVersion
	from := filepath.Join(testbed.Programs(), "etcd-v"+etcdVersion)
	err := testbed.Image(t, image, from+"/etcd=/usr/bin/etcd", from+"/etcdctl=/usr/bin/etcdctl", from+"/etcdutl=/usr/bin/etcdutl")
	running.Expect(err).NotTo(gomega.HaveOccurred())
	pinned, err := testbed.Pin(t, image)
	running.Expect(err).NotTo(gomega.HaveOccurred())

	t.Cleanup(func() { setOperatorVariables(t, "ETCD_IMAGES-") })
	setOperatorVariables(t, "ETCD_IMAGES="+etcdVersion+"="+image+"@sha256:"+strings.Repeat("0", 64))
	stuck := newCluster(t, replicas(1))
	running.awaitCondition(v1alpha2.ConditionReady, "False "+v1alpha2.ReasonRehearsalFailed)
	running.Expect(running.get().Status.Rollout.Rehearsal.ImageFailed).To(gomega.BeTrue())
	deleted := running.pods()[0]
	running.Expect(testbed.Delete(t.Context(), &deleted)).To(gomega.Succeed())
	running.await("the member returns with its previous image", func() {
		pod := running.pods()[0]
		running.Expect(pod.UID).NotTo(gomega.Equal(deleted.UID))
		running.Expect(kube.IsReady(&pod)).To(gomega.BeTrue())
	})
	before := running.pods()[0]
	stuck.await("the new member lacks its image", func() {
		stuck.Expect(stuck.pods()[0].Status.ContainerStatuses[0].State.Waiting.Reason).To(gomega.ContainSubstring("Image"))
	})

	setOperatorVariables(t, "ETCD_IMAGES="+etcdVersion+"="+pinned)
	running.await("the new image has passed the check", func() { running.Expect(running.get().Status.Image).To(gomega.Equal(pinned)) })
	running.awaitReady(1)
	running.Expect(running.pods()[0]).To(gomega.And(gomega.HaveField("UID", before.UID), gomega.HaveField("Spec", before.Spec)))
	stuck.awaitReady(1)
	stuck.Expect(testbed.Kubectl(t, "exec", stuck.pods()[0].Name, "--namespace="+stuck.namespace, "--", "etcdctl", "put", "state", "saved")).
		To(gomega.ContainSubstring("OK"))
	store := stuck.newBucket()
	stuck.writeStoreSecret(store, nil)
	stuck.createSnapshot("now", store.Location("db", false), nil)
	stuck.awaitComplete("now")
	stuck.verifySnapshot("now", "Verified")
	restored := newClusterIn(t, stuck.namespace, "copy", replicas(1), restoredFromSnapshot("now"))
	restored.awaitReady(1)
	restored.Expect(restored.value("state")).To(gomega.Equal("saved"))
}

// Each node has a member that repels the Pod of the startup check, so only a member can show that the digest is wrong.
func TestWrongDigestWithoutAStartupCheckCostsNoQuorum(t *testing.T) {
	w := newBusyCluster(t, 3, withLimits, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector = &metav1.LabelSelector{}
	})
	before := w.identity()
	t.Cleanup(func() { setOperatorVariables(t, "ETCD_IMAGES-") })
	setOperatorVariables(t, "ETCD_IMAGES="+etcdVersion+"="+bed.EtcdImage(etcdVersion)+"@sha256:"+strings.Repeat("0", 64))
	w.await("the check is skipped", func() {
		w.Expect(w.get().Status.Rollout).To(gomega.HaveField("Rehearsal.Message", gomega.ContainSubstring("skipped")))
	})
	stopped := w.watchStopped()
	old := w.pods()
	w.change(func(o *v1alpha2.EtcdCluster) {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationRestartedAt, time.Now().Format(time.RFC3339))
	})
	w.await("all members have restarted with their previous image", func() {
		for _, previous := range old {
			pod := w.pod(previous.Name)
			w.Expect(pod.UID).NotTo(gomega.Equal(previous.UID))
			w.Expect(pod.Spec.Containers[0].Image).To(gomega.Equal(bed.EtcdImage(etcdVersion)))
		}
	})
	w.awaitReady(3)
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
