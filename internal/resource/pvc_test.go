package resource

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestAVolumeThatIsTakenOverKeepsItsPreviousData(t *testing.T) {
	aside := func(name, token, at string) corev1.PersistentVolumeClaim {
		return corev1.PersistentVolumeClaim{
			Name: name, Labels: map[string]string{v1alpha2.LabelSetAside: v1alpha2.SetAsideRecovered},
			Annotations: map[string]string{
				v1alpha2.AnnotationSetAsideAt: at, v1alpha2.AnnotationClusterToken: token, v1alpha2.AnnotationMemberID: "a1",
			}}
	}
	pvcs := []corev1.PersistentVolumeClaim{
		aside("a", "second", "2026-01-02T00:00:00Z"), aside("b", "second", "2026-01-02T00:00:05Z"), aside("c", "first", "2026-01-01T00:00:00Z"),
	}
	m, shared := &v1alpha2.EtcdMember{}, &pvcs[0]
	m.Name, m.Spec.Subdirectory = "n", storage.Subdirectory(4)
	storage.SetUnusedData(shared, []storage.UnusedData{{Directory: storage.SharedDirectory(4)}})
	ReassignPVC(m, shared)
	if unused := storage.UnusedDataOf(shared); len(unused) != 1 || storage.DirectoryOf(shared) != "member-4/data" ||
		storage.IsSetAside(shared) {
		t.Errorf("got %+v", shared.ObjectMeta)
	}
	if names, _ := storage.PreviousData(pvcs); !slices.Equal(names, []string{"a/data", "b"}) {
		t.Errorf("the previous data is %v", names)
	}
	if storage.SetUnusedData(shared, []storage.UnusedData{{Directory: "member-4/data/"}}); len(storage.UnusedDataOf(shared)) > 0 {
		t.Error("the data of the member counts as unused")
	}
}
