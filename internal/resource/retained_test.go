package resource_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func withPolicy(whenDeleted v1alpha2.VolumeRetention) *v1alpha2.EtcdCluster {
	c := plainCluster()
	c.Spec.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{WhenDeleted: whenDeleted}
	return c
}

func TestOnlyTheExplicitPolicyDeletesVolumes(t *testing.T) {
	pvc := &corev1.PersistentVolumeClaim{}
	if !storage.ShouldRetain(plainCluster(), pvc) || !storage.ShouldRetain(withPolicy(""), pvc) {
		t.Error("a volume is deleted by default")
	}
	if storage.ShouldRetain(withPolicy(v1alpha2.VolumeDelete), pvc) {
		t.Error("a volume stays despite the policy Delete")
	}
	storage.SetAside(pvc, v1alpha2.SetAsideRestored, time.Now())
	if !storage.ShouldRetain(withPolicy(v1alpha2.VolumeDelete), pvc) {
		t.Error("a volume of the previous cluster is deleted with its successor")
	}
}

// The name of each PVC is how it was set aside, its cluster token, and a number. Higher numbers were set aside later.
func TestNewestVolumesOfADeletedCluster(t *testing.T) {
	for all, want := range map[string]string{
		"--1 --2 Recovered-a-3 Spare--4":                     "--1 --2",
		"Recovered-a-1 Recovered-b-2 Recovered-b-3 Spare--4": "Recovered-b-2 Recovered-b-3",
		"Restored-a-1 ScaledDown-b-2":                        "Restored-a-1",
		"ScaledDown-a-1 Spare--2":                            "ScaledDown-a-1",
		"Spare--1":                                           "Spare--1",
	} {
		var pvcs []*corev1.PersistentVolumeClaim
		for i, name := range strings.Fields(all) {
			parts := strings.Split(name, "-")
			pvc := &corev1.PersistentVolumeClaim{
				Name: name, Annotations: map[string]string{v1alpha2.AnnotationMemberID: "1", v1alpha2.AnnotationClusterToken: parts[1]},
			}
			if parts[0] == "Spare" {
				pvc.Annotations = nil
			} else if parts[0] != "" {
				storage.SetAside(pvc, parts[0], time.Unix(int64(i), 0))
			}
			pvcs = append(pvcs, pvc)
		}
		got := storage.GroupByCluster(pvcs)[0]
		if !slices.Equal(got.Newest, strings.Fields(want)) || got.OfLastMembers != strings.HasPrefix(want, "-") {
			t.Errorf("%s: got %+v, want %s", all, got, want)
		}
	}
}
