package simulation

import (
	"fmt"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// inheritCustomCluster leaves a cluster of version 0.5 with a custom image and flags, of which this operator refuses two.
// With isRunning, its Pods have them too.
func inheritCustomCluster(w *world, isRunning bool) {
	own := v1alpha2.Customization{ImageRepository: "registry.example/own", ExtraArgs: map[string]string{
		"enable-pprof": "true", "log-level": "debug", "experimental-initial-corrupt-check": "false",
	}}
	w.createAndSettle(3, "")
	inheritCluster(w)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Customization = own })
	for _, m := range w.members() {
		m.Spec.Customization = own
		w.must(w.store.Update(w.t.Context(), &m))
		if !isRunning {
			continue
		}
		pod := w.readMemberPod(&m)
		etcd := &pod.Spec.Containers[0]
		etcd.Image = own.ImageRepository + ":v" + m.Spec.Version
		etcd.Command = append(etcd.Command, "--enable-pprof=true", "--log-level=debug", "--experimental-initial-corrupt-check=false")
		w.must(w.store.Update(w.t.Context(), pod))
	}
	w.syncCache()
}

func (w *world) readMemberPod(m *v1alpha2.EtcdMember) *corev1.Pod {
	pod := &corev1.Pod{}
	w.must(w.store.Get(w.t.Context(), client.ObjectKeyFromObject(m), pod))
	return pod
}

func (w *world) adoptAndRecordTemplate(allowCustomization bool) {
	w.operator.Observer.AllowCustomization = allowCustomization
	w.operator.Member.AllowCustomization = allowCustomization
	w.waitFor("the template is recorded", func() bool { return w.cluster().Status.Template != nil })
}

func TestAdoptedMembersKeepTheirImageAndFlags(t *testing.T) {
	for _, allowed := range []bool{true, false} {
		t.Run(fmt.Sprintf("allowCustomization=%t", allowed), func(t *testing.T) {
			g := gomega.NewWithT(t)
			w := newWorld(t, 1)
			inheritCustomCluster(w, true)
			w.adoptAndRecordTemplate(allowed)
			g.Expect(w.cluster().Status.Template.ImageRepository).To(gomega.Equal("registry.example/own"))
			g.Expect(meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionCustomizationIgnored)).
				To(gomega.HaveField("Message", gomega.ContainSubstring("experimental-initial-corrupt-check")))

			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.ExtraArgs = map[string]string{"enable-pprof": "true"} })
			w.waitFor("the cluster is ready", func() bool { return isTakenOver(w) })
			w.verifyInheritedMembers()
			for _, m := range w.members() {
				etcd := w.readMemberPod(&m).Spec.Containers[0]
				g.Expect(etcd.Image).To(gomega.HavePrefix("registry.example/own:"))
				g.Expect(etcd.Args).To(gomega.ContainElements("--enable-pprof=true", "--log-level=debug"))
			}
		})
	}
}

func TestAdoptionAllowsNoImageThatDoesNotRunYet(t *testing.T) {
	w := newWorld(t, 1)
	inheritCustomCluster(w, false)
	w.adoptAndRecordTemplate(false)
	gomega.NewWithT(t).Expect(w.cluster().Status.Template.Customization).To(gomega.BeZero())
}
