package kube_test

import (
	"testing"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestOnlyARefusedSELinuxLevelIsOmitted(t *testing.T) {
	policy := kubetest.Forbidden("pods", "unable to validate against any security context constraint")
	quota := kubetest.Forbidden("pods", "exceeded quota: tenant, requested: pods=1, used: pods=3, limited: pods=3")
	with := &corev1.PodSecurityContext{
		RunAsNonRoot: new(true), SELinuxOptions: &corev1.SELinuxOptions{Level: "s0:c1,c2"},
		SELinuxChangePolicy: new(corev1.SELinuxChangePolicyRecursive),
	}
	without := &corev1.PodSecurityContext{RunAsNonRoot: new(true)}
	for name, tc := range map[string]struct {
		response error // to a Pod with a level
		keep     kube.KeepSELinuxLevel
		pod, job *corev1.PodSecurityContext // as stored; nil if the Pod is not created
	}{
		"accepted":           {pod: with, job: with},
		"refused":            {response: policy, pod: without, job: without},
		"refused but needed": {response: policy, keep: true, job: with},
		"quota":              {response: quota, job: with},
		"outage":             {response: apierrors.NewServiceUnavailable("later"), job: without},
	} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			api := kube.WithSELinuxFallback(kubetest.RefuseIf(kubetest.NewClient(), func(r kubetest.Request) error {
				if pod, isPod := r.Object.(*corev1.Pod); isPod && r.Verb == kubetest.Create && pod.Spec.SecurityContext.SELinuxOptions != nil {
					return tc.response
				}
				return nil
			}))
			pod := &corev1.Pod{Namespace: "tenant", Name: "a", Spec: corev1.PodSpec{SecurityContext: with.DeepCopy()}}
			key := client.ObjectKeyFromObject(pod)
			job := &batchv1.Job{ObjectMeta: pod.ObjectMeta}
			job.Spec.Template.Spec = *pod.Spec.DeepCopy()
			g.Expect(api.Create(t.Context(), job, tc.keep)).To(Succeed())
			g.Expect(kubetest.MustGet[batchv1.Job](t, api, key).Spec.Template.Spec.SecurityContext).To(Equal(tc.job))

			if tc.pod == nil {
				g.Expect(api.Create(t.Context(), pod, tc.keep)).To(MatchError(tc.response))
				return
			}
			g.Expect(api.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)).To(Succeed())
			g.Expect(api.Create(t.Context(), pod, tc.keep)).To(Succeed())
			g.Expect(kubetest.MustGet[corev1.Pod](t, api, key).Spec.SecurityContext).To(Equal(tc.pod))
		})
	}
}
