//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/features"
)

func spareFaults() []fault {
	fits := func(c config) bool { return c.Has(features.Spare) && canHeal(c) }
	return []fault{
		{name: "wipe-spare", doc: "the volume of the spare is emptied",
			fits: fits, inject: keepsAll(onMember((*faultRun).spare, whileDown(wipe)))},
		{name: "wipe-voter-and-spare", doc: "the volumes of a voter and of the spare are emptied at once",
			fits: fits, inject: onMember((*faultRun).spare, wipeVoterAndSpare)},
	}
}

func (r *podRunner) isSpare() bool {
	w := r.k.w
	m := &v1alpha2.EtcdMember{}
	return w.h.cache.Get(w.ctx, client.ObjectKey{Namespace: w.ns, Name: r.name}, m) == nil && intent.IsSpare(m)
}

// withoutSpare returns the Pods of the members that vote, or are about to.
func (k *kubelet) withoutSpare() []*podRunner {
	return slices.DeleteFunc(k.all(), (*podRunner).isSpare)
}

func (k *kubelet) runningSpare() (*podRunner, error) {
	for _, r := range k.all() {
		if r.isSpare() && r.isRunning() && !r.isEnding() {
			return r, nil
		}
	}
	return nil, errors.New("no spare runs")
}

func (s *faultRun) spare() (*podRunner, error) { return s.world.kubelet.runningSpare() }

// checkSpare returns an error unless a spare answers as a learner, and the status says that it is ready.
func (w *world) checkSpare(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	spare, err := w.kubelet.runningSpare()
	if err != nil {
		return err
	}
	status, err := spare.queryStatus(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("ask the spare %s: %w", spare.name, err)
	case !status.IsLearner:
		return fmt.Errorf("the spare %s votes", spare.name)
	case !meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionSpareReady):
		return fmt.Errorf("the spare is not ready: %s", conditions(c))
	}
	return nil
}

// wipeVoterAndSpare leaves the operator with a spare that was ready a moment ago.
func wipeVoterAndSpare(s *faultRun, spare *podRunner) error {
	voter, err := s.anyMember()
	if err != nil {
		return err
	}
	s.expectLoss(voter)
	up, err := s.holdDown(voter, spare)
	defer up()
	return errors.Join(err, wipe(s, voter.dataDir), wipe(s, spare.dataDir))
}
