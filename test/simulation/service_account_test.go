package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestMissingServiceAccountStopsNoMemberRepairOrRecovery(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.validate = func(o client.Object) error {
		if pod, is := o.(*corev1.Pod); is && pod.Spec.ServiceAccountName != "etcd" {
			return kubetest.Forbidden("pods", "error looking up service account "+pod.Spec.ServiceAccountName)
		}
		return nil
	}
	x.startThree(func(s *clusterSpec) { s.ServiceAccountName = "etcd" })
	pods := x.livePods()
	x.change(func(s *clusterSpec) { s.ServiceAccountName = "mistyped" })
	x.expectWithin(time.Minute, "Ready names it", func() bool { return strings.Contains(x.message(), "service account mistyped") })
	x.runTurns(100)
	for _, pod := range pods {
		if x.podByUID(pod.UID).UID != pod.UID {
			t.Errorf("%s was stopped", pod.Name)
		}
	}
	x.loseVolumeOf(x.follower())
	x.runTurns(20)
	x.expectWithin(3*time.Minute, "all members serve", x.threeServe)
	x.runTurns(100) // the replacement gets some writes
	x.recoverWith(x.loseMajority())
}
