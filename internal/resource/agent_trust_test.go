package resource

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestAgentsVerifyNoMemberWithAFurtherCA(t *testing.T) {
	pod := &corev1.PodSpec{Containers: []corev1.Container{{}}}
	addEtcdAccess(pod, AgentIntent{Source: AgentSource{Trust: "all", Client: "operator", HasClientCAs: true}})
	sources := pod.Volumes[0].Projected.Sources
	if len(sources) != 1 || !slices.Contains(sources[0].Secret.Items, corev1.KeyToPath{Key: "ca.crt", Path: "ca.crt"}) {
		t.Errorf("the agent mounts %+v", sources)
	}
}

func TestAgentsGetTheCAsOfAStoreFromTheNamedKey(t *testing.T) {
	pod := &corev1.PodSpec{Containers: []corev1.Container{{}}}
	store := &v1alpha2.S3Location{CASecretRef: &corev1.LocalObjectReference{Name: "s3"}, CAKey: "public.crt"}
	addStoreAccess(pod, v1alpha2.SnapshotLocation{S3: store}, true)
	if items := pod.Volumes[0].Projected.Sources[0].Secret.Items; items[0] != (corev1.KeyToPath{Key: "public.crt", Path: "ca.crt"}) {
		t.Errorf("the agent mounts %+v", items)
	}
}
