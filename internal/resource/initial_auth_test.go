package resource_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyAnInitContainerOfAFormingClusterGetsRootsPassword(t *testing.T) {
	m := resource.Member(recoveringCluster(), resource.MemberIntent{Ordinal: 1, InitialMember: true, InitialAuth: v1alpha2.RootWithPassword})
	for forming, want := range map[bool][]string{true: {memberpod.AuthContainer}, false: nil} {
		pod := resource.Pod(m, resource.PodIntent{MayFormCluster: forming})
		var got []string
		for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			if slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil }) {
				got = append(got, c.Name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("forming %t: got %v, want %v", forming, got, want)
		}
	}
}

func TestASuccessorWithoutAPasswordEnablesAuthenticationOnlyIfACertificateGivesAccess(t *testing.T) {
	for stage, want := range map[v1alpha2.TLSStage]bool{v1alpha2.TLSMutual: true, v1alpha2.TLSSecured: false} {
		c := recoveringCluster()
		c.Spec.Auth, c.Status.TLS = &v1alpha2.AuthSpec{Enabled: true}, &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: stage}}
		spec := resource.SuccessorMember(c, nil).Spec
		spec.Restore = &v1alpha2.MemberRestore{Source: storedOnVolume().Spec.Destination, Prepared: true}
		containers := fmt.Sprint(resource.SuccessorPod(c, resource.SuccessorPlan{Member: spec}, resource.SuccessorIntent{}).Spec.InitContainers)
		if got := strings.Contains(containers, `"initialAuth":"Certificate"`); got != want {
			t.Errorf("%s: got %t", stage, got)
		}
	}
}
