package integration_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	membercontroller "github.com/cozystack/etcd-operator/internal/controller/member"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func isKubernetesBefore(t *testing.T, minor uint) bool {
	t.Helper()
	info, err := discovery.NewDiscoveryClientForConfigOrDie(admin).ServerVersion()
	if err != nil {
		t.Fatal(err)
	}
	return version.MustParse(info.Major+"."+info.Minor).Minor() < minor
}

func storedCluster(t *testing.T, namespace, spec string) *v1alpha2.EtcdCluster {
	t.Helper()
	o := object(t, "EtcdCluster", namespace, "demo", spec)
	create(t, o)
	c := &v1alpha2.EtcdCluster{}
	NewWithT(t).Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), c)).To(Succeed())
	return c
}

// The test writes the status of the PVC, in place of a CSI driver.
func TestBoundPVCFollowsTheVolumeAttributesClass(t *testing.T) {
	g := NewWithT(t)
	ctx := t.Context()
	c := storedCluster(t, newNamespace(t), `{version: 3.6.16, storage: {volumeAttributesClassName: mistyped}}`)
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	create(t, m)
	pvc := resource.PVC(m)
	cfg := rest.AnonymousClientConfig(admin)
	cfg.BearerToken = token(t, operatorName)
	operator, err := client.New(cfg, client.Options{Scheme: scheme})
	g.Expect(err).NotTo(HaveOccurred())
	r := &membercontroller.Reconciler{Client: operator, APIReader: operator, Recorder: &events.FakeRecorder{}, Now: time.Now}
	settle := func() (condition string) {
		for range 4 {
			g.Expect(r.Reconcile(ctx, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(m)})).Error().NotTo(HaveOccurred())
		}
		g.Expect(kube.Get(ctx, client.ObjectKeyFromObject(pvc), pvc)).To(Succeed())
		g.Expect(kube.Get(ctx, client.ObjectKeyFromObject(m), m)).To(Succeed())
		if c := meta.FindStatusCondition(m.Status.Conditions, v1alpha2.ConditionVolumeModifying); c != nil {
			return c.Reason + ": " + c.Message
		}
		return ""
	}
	request := func(class string) string {
		before := client.MergeFrom(m.DeepCopy())
		m.Spec.Storage.VolumeAttributesClassName = class
		g.Expect(operator.Patch(ctx, m, before)).To(Succeed())
		return settle()
	}
	report := func(current *string, status *corev1.ModifyVolumeStatus) string {
		pvc.Status.Phase = corev1.ClaimBound
		pvc.Status.CurrentVolumeAttributesClassName = current
		pvc.Status.ModifyVolumeStatus = status
		g.Expect(kube.Status().Update(ctx, pvc)).To(Succeed())
		return settle()
	}

	g.Expect(settle()).To(BeEmpty())
	g.Expect(pvc.Spec.VolumeAttributesClassName).To(BeNil(), "a missing class would keep the PVC from binding")
	if isKubernetesBefore(t, 34) {
		g.Expect(report(nil, nil)).To(HavePrefix("Refused: the API server ignores"))
		return
	}
	unbound := pvc.DeepCopy()
	unbound.Spec.VolumeAttributesClassName = new("fast")
	g.Expect(kube.Update(ctx, unbound)).To(MatchError(ContainSubstring("immutable")), "and it could not be corrected")

	g.Expect(report(nil, nil)).To(HavePrefix("Requested: "))
	for _, state := range []corev1.PersistentVolumeClaimModifyVolumeStatus{"Pending", "Infeasible"} {
		status := &corev1.ModifyVolumeStatus{TargetVolumeAttributesClassName: "mistyped", Status: state}
		g.Expect(report(nil, status)).To(HavePrefix("Failed: the modification is " + string(state)))
	}
	g.Expect(request("fast")).To(HavePrefix("Requested: "))
	g.Expect(report(new("fast"), nil)).To(BeEmpty())
	g.Expect(request("")).To(BeEmpty())
	g.Expect(pvc.Spec.VolumeAttributesClassName).To(HaveValue(Equal("fast")))
}
