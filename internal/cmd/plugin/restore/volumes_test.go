package restore

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestTheChoiceOfVolumesSaysWhoUsesThem(t *testing.T) {
	var pvcs []corev1.PersistentVolumeClaim
	for _, member := range []string{"a", "b", "c"} {
		pvcs = append(pvcs, corev1.PersistentVolumeClaim{
			Name:        "data-" + member,
			Labels:      map[string]string{v1alpha2.LabelCluster: "demo", v1alpha2.LabelClusterUID: member},
			Annotations: map[string]string{v1alpha2.AnnotationMemberID: member}})
	}
	_, err := lastVolumes(pvcs, []v1alpha2.EtcdMember{
		{Name: "b"},
		{Name: "c", OwnerReferences: []metav1.OwnerReference{{Controller: new(true)}}},
	}, "demo")
	for member, use := range map[string]string{"a": "not in use", "b": "orphaned members", "c": "the current cluster"} {
		if want := use + ": --from volume/data-" + member; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in: %v", want, err)
		}
	}
}
