package restore

import (
	"context"
	"io"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/kubetest"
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
