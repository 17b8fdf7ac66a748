package member

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func (w *world) requestClass(name string) {
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.Storage.VolumeAttributesClassName = name
		m.Generation++
	})
}

func TestARefusedOrDroppedClassIsReportedAndRarelyRetried(t *testing.T) {
	for want, refusal := range map[string]error{
		"exceeded quota":  kubetest.Forbidden("persistentvolumeclaims", "exceeded quota"),
		"Kubernetes 1.34": nil,
	} {
		w := newBoundMember(t)
		requests := 0
		w.r.Client = kubetest.RefuseIf(w.api, func(r kubetest.Request) error {
			pvc, isPVC := r.Object.(*corev1.PersistentVolumeClaim)
			if !isPVC || r.Verb != kubetest.Patch || storage.AttributesClassOf(pvc) != "fast" {
				return nil
			}
			requests++
			pvc.Spec.VolumeAttributesClassName = nil
			return refusal
		})
		w.requestClass("fast")
		w.requestSize("2Gi")
		for range 15 {
			w.settle()
			w.now = w.now.Add(time.Minute)
		}
		c := meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionVolumeModifying)
		if c == nil || c.Reason != "Refused" || !strings.Contains(c.Message, want) || requests != 2 {
			t.Errorf("%s: %d requests, and the condition is %v", want, requests, c)
		}
		if w.requestedSize() != "2Gi" {
			t.Errorf("%s: the expansion is blocked", want)
		}
		w.requestClass("allowed")
		w.settle()
		if got := storage.AttributesClassOf(w.pvc()); got != "allowed" {
			t.Errorf("%s: after a correction, the PVC requests %q", want, got)
		}
	}
}
