package restore

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestAnInterruptedDrillGivesNoAdviceAboutItsDeletedCopy(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{}
	c.Name, c.Spec.Recovery = "demo-drill", &v1alpha2.RecoverySpec{Token: "drill"}
	r := &recoverOptions{Session: &cli.Session{}, kube: kubetest.NewClient(c), key: client.ObjectKeyFromObject(c)}
	r.Clock, r.ErrOut, r.timeout.Duration = clock.RealClock{}, io.Discard, time.Hour
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	failure := r.follow(ctx, c, "drill", true)
	g.Expect(failure).To(MatchError(ContainSubstring("The request stays active")))
	g.Expect(r.deleteCopy(t.Context(), failure)).To(MatchError("the drill failed, and left no copy behind: context canceled"))
}

func TestTheCopyOfADrillIsAsProtectedAsItsOriginal(t *testing.T) {
	r := (&recoverOptions{}).restoreOfCopy("demo")
	r.noteMissingProtection(r.cluster, "demo")
	NewWithT(t).Expect(r.notes).To(BeEmpty())
}

func TestTheCopyOfADrillLeavesNoVolumes(t *testing.T) {
	copied := &v1alpha2.EtcdCluster{}
	(&recoverOptions{}).restoreOfCopy("demo").adjust(&copied.Spec)
	if storage.RetainsData(copied) {
		t.Error("the PVCs with the copied data would stay")
	}
}

func TestADrillDeletesJustEnoughVolumesToLoseTheQuorum(t *testing.T) {
	g := NewWithT(t)
	for members, survivors := range map[int]int{2: 1, 3: 1, 4: 2, 5: 2} {
		c := &v1alpha2.EtcdCluster{Name: "demo-drill"}
		c.Status.QuorumLoss = &v1alpha2.QuorumLossStatus{Permanent: true, Data: &v1alpha2.RecoveryData{}}
		objects := []client.Object{c}
		for i := range members {
			m := metav1.ObjectMeta{Name: fmt.Sprint(c.Name, i), Labels: map[string]string{v1alpha2.LabelCluster: c.Name}}
			pvc := &corev1.PersistentVolumeClaim{Name: identity.PVCName(m.Name)}
			objects = append(objects, &v1alpha2.EtcdMember{ObjectMeta: m}, &corev1.Pod{ObjectMeta: m}, pvc)
		}
		r := &recoverOptions{Session: &cli.Session{}, kube: kubetest.NewClient(objects...), key: client.ObjectKeyFromObject(c)}
		r.Clock, r.timeout.Duration = clock.RealClock{}, time.Minute
		g.Expect(r.destroyMajority(t.Context())).To(Succeed())
		var left corev1.PersistentVolumeClaimList
		g.Expect(r.kube.List(t.Context(), &left)).To(Succeed())
		g.Expect(left.Items).To(HaveLen(survivors), "of %d members", members)
	}
}
