package prerequisite

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// The StorageClass "fast" binds at once, "late" waits for the Pod's node, and "fsat" is a typo that does not exist. "0/3 nodes" is the
// scheduler's message, which stays unchanged if the PVC is not the obstacle. In the names of the cases, "it" is the PVC.
func TestAPendingPVCExplainsWhyAPodHasNoNode(t *testing.T) {
	const none = "PersistentVolumeClaim data gets no volume: "
	const describe = `0/3 nodes; PersistentVolumeClaim data has no volume: "kubectl -n prod describe pvc data" shows why`
	late, immediate := storagev1.VolumeBindingWaitForFirstConsumer, storagev1.VolumeBindingImmediate
	for name, tt := range map[string]struct {
		class     *string
		node      string // for which the volume is being created
		bound     bool
		forbidden bool // the operator may not read StorageClasses
		want      string
	}{
		"its class is missing":          {class: new("fsat"), want: none + "the StorageClass fsat does not exist: check the name, or create it"},
		"no class is the default":       {want: none + "it names no StorageClass, and none is the default: "},
		"its class creates nothing":     {class: new("fast"), want: describe},
		"it has to be bound by hand":    {class: new(""), want: describe},
		"classes cannot be read":        {class: new("fsat"), forbidden: true, want: describe},
		"it waits for the Pod's node":   {class: new("late"), want: "0/3 nodes"},
		"it gets no volume on the node": {class: new("late"), node: "n1", want: describe},
		"it is bound":                   {class: new("fsat"), bound: true, want: "0/3 nodes"},
	} {
		t.Run(name, func(t *testing.T) {
			pvc := &corev1.PersistentVolumeClaim{Namespace: "prod", Name: "data"}
			pvc.Spec.StorageClassName, pvc.Status.Phase = tt.class, corev1.ClaimPending
			if tt.bound {
				pvc.Status.Phase = corev1.ClaimBound
			}
			if tt.node != "" {
				pvc.Annotations = map[string]string{annotationSelectedNode: tt.node}
			}
			api := kubetest.NewClient(pvc,
				&storagev1.StorageClass{Name: "fast", VolumeBindingMode: &immediate},
				&storagev1.StorageClass{Name: "late", VolumeBindingMode: &late},
			)
			if tt.forbidden {
				api = kubetest.Refuse[*storagev1.StorageClass](api, kubetest.Get, kubetest.Forbidden("storageclasses", "no permission"))
			}
			pod := &corev1.Pod{Namespace: "prod", Name: "a"}
			pod.Spec.Volumes = []corev1.Volume{{Name: "state"}, {Name: "data",
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
			got := ExplainUnscheduled(t.Context(), api, pod, "0/3 nodes")
			if !strings.HasPrefix(got, tt.want) || strings.HasSuffix(tt.want, "nodes") && got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
