//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// storageKinds create StorageClasses that behave like those of clouds and of bare metal, and return their names.
var storageKinds = map[string]func(testing.TB) string{
	"zonal-immediate": func(t testing.TB) string {
		return testbed.ZonalVolumes(t, storagev1.VolumeBindingImmediate, bed.TwoZones)
	},
	"zonal-first-consumer": func(t testing.TB) string {
		return testbed.ZonalVolumes(t, storagev1.VolumeBindingWaitForFirstConsumer, bed.TwoZones)
	},
	"local": func(t testing.TB) string { return testbed.LocalVolumes(t, "1Gi") },
}

func onStorage(class string) option {
	return func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.StorageClassName = &class }
}

// TestMemberWaitsForItsVolumeOnEveryKindOfStorage delays the volume of a restarted member. Then the member loses that volume, and its
// replacement has only the room that this frees.
func TestMemberWaitsForItsVolumeOnEveryKindOfStorage(t *testing.T) {
	t.Parallel()
	for kind, newClass := range storageKinds {
		t.Run(kind, func(t *testing.T) {
			parallel(t, 3)
			w := newBusyCluster(t, 3, onStorage(newClass(t)))
			testbed.ForbidMultiAttach(t, w.namespace)
			testbed.LeaveRoomForVolumes(t, w.namespace, 0)
			before, claim := w.identity(), w.claims()[0]
			member := claim.Labels[v1alpha2.LabelMember]
			handOver := testbed.WithholdVolume(t, w.namespace, claim.Name)
			w.deletePod(member, true)
			w.await("the kubelet cannot mount the volume", func() {
				var events corev1.EventList
				w.Expect(testbed.List(w.ctx, &events, client.InNamespace(w.namespace), client.MatchingFields{
					"reason": "FailedMount", "involvedObject.uid": string(w.pod(member).UID),
				})).To(gomega.Succeed())
				w.Expect(events.Items).NotTo(gomega.BeEmpty())
			})
			handOver()
			w.awaitReady(3)
			w.Expect(w.identity()).To(gomega.Equal(before))

			_, err := testbed.Kubectl(t, "annotate", "pvc", claim.Name, "--namespace="+w.namespace, v1alpha2.AnnotationAllowDeletion+"=true")
			w.Expect(err).NotTo(gomega.HaveOccurred())
			w.Expect(testbed.Delete(w.ctx, &claim)).To(gomega.Succeed())
			w.deletePod(member, false)
			w.await("the member is removed", func() { w.Expect(w.memberNames()).NotTo(gomega.ContainElement(member)) })
			w.awaitReady(3)
			w.stopAndVerify(w.load)
		})
	}
}
