//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

func onVolumes(c config) bool   { return !c.Has(features.InMemory) }
func threeOrMore(c config) bool { return c.size >= 3 }
func both(a, b func(config) bool) func(config) bool {
	return func(c config) bool { return a(c) && b(c) }
}
func fiveOrMore(c config) bool { return c.size >= 5 }

var canHeal = both(onVolumes, threeOrMore)

// catalogue returns every kind of fault. keepsAll marks faults after which no member may be replaced, and losesMember marks faults after
// which exactly the affected member must be replaced.
func catalogue() []fault {
	return slices.Concat([]fault{
		{name: "kill-follower", doc: "kill -9 of a follower", fits: threeOrMore, inject: keepsAll(onMember((*faultRun).follower, kill))},
		{name: "kill-leader", doc: "kill -9 of the leader", inject: keepsAll(onMember((*faultRun).leader, kill))},
		{name: "kill-all", doc: "kill -9 of all members at once", inject: keepsAll(killAll)},
		{name: "terminate-member", doc: "SIGTERM", inject: keepsAll(onMember((*faultRun).anyMember, func(_ *faultRun, r *podRunner) error {
			r.signal(syscall.SIGTERM)
			return nil
		}))},
		{name: "freeze-follower", doc: "SIGSTOP of a follower for 2 to 10 s",
			fits: threeOrMore, inject: onMember((*faultRun).follower, freezeMember)},
		{name: "freeze-leader", doc: "SIGSTOP of the leader for 2 to 10 s", inject: onMember((*faultRun).leader, freezeMember)},
		{name: "isolate-follower", doc: "a follower is disconnected for 1 to 8 s, less than the grace period",
			fits: threeOrMore, inject: keepsAll(onMember((*faultRun).follower, isolateMember))},
		{name: "isolate-leader", doc: "the leader is disconnected for 1 to 8 s, less than the grace period",
			inject: keepsAll(onMember((*faultRun).leader, isolateMember))},
		{name: "delete-pod", doc: "a Pod is deleted", fits: threeOrMore, inject: onMember((*faultRun).anyMember, deletePod)},
		{name: "force-delete-pod", doc: "a Pod is deleted with grace period 0 while its process continues to run",
			fits: threeOrMore, inject: onMember((*faultRun).anyMember, func(s *faultRun, r *podRunner) error { return s.deletePod(r, 0) })},
		{name: "delete-two-pods", doc: "two Pods are deleted at once", fits: canHeal, inject: keepsAll(deleteTwoPods)},
		{name: "wipe-follower", doc: "the volume of a follower is emptied",
			fits: canHeal, inject: onMember((*faultRun).follower, losesMember(whileDown(wipe)))},
		{name: "wipe-leader", doc: "the volume of the leader is emptied",
			fits: canHeal, inject: onMember((*faultRun).leader, losesMember(whileDown(wipe)))},
		{name: "wipe-newest", doc: "the volume of the newest member is emptied",
			fits: canHeal, inject: onMember((*faultRun).newestMember, losesMember(whileDown(wipe)))},
		{name: "delete-claim", doc: "a claim is deleted while its Pod runs; the process is killed, and later the Pod is deleted",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(deletePVCThenPod))},
		{name: "delete-claim-and-pod", doc: "a claim and its Pod are deleted",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(deletePVCAndPod))},
		{name: "flip-wal", doc: "a byte in the write-ahead log is changed",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(afterFirstValue(whileDown(flipLog))))},
		{name: "cut-wal", doc: "the write-ahead log is truncated; etcd ignores an incomplete last entry, or misses a part of the log",
			fits: canHeal, inject: onMember((*faultRun).follower, whileDown(truncateLog))},
		{name: "remove-wal", doc: "the write-ahead log is removed",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(whileDown(removeLog)))},
		{name: "spoil-db", doc: "pages of the database are overwritten",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(whileDown(overwriteDatabase)))},
		{name: "cut-db", doc: "the database is truncated",
			fits: canHeal, inject: onMember((*faultRun).anyMember, losesMember(whileDown(truncateDatabase)))},
		{name: "foreign-volume", doc: "the volume of a member has the data of another cluster",
			fits: canHeal, inject: onMember((*faultRun).follower, losesMember(whileDown(useForeignData)))},
		{name: "swap-volumes", doc: "two volumes are swapped for 3 to 6 s", fits: canHeal, inject: swapForAWhile},
		{name: "unreadable-volume", doc: "a volume is not readable for a while",
			fits: canHeal, inject: keepsAll(onMember((*faultRun).anyMember, unreadable))},
		{name: "oom-loop", doc: "a member is killed four times because it reaches its memory limit",
			fits: threeOrMore, inject: keepsAll(onMember((*faultRun).anyMember, outOfMemory))},
		{name: "image-gone", doc: "a Pod is deleted and its image cannot be pulled for a while",
			fits: canHeal, inject: onMember((*faultRun).anyMember, withNodeFault(func(k *nodeFaults, on bool) { k.imageGone = on }))},
		{name: "unschedulable", doc: "a Pod is deleted, and its replacement cannot be scheduled for a while",
			fits: canHeal, inject: onMember((*faultRun).anyMember, withNodeFault(func(k *nodeFaults, on bool) { k.unschedulable = on }))},
		{name: "wipe-two-of-five", doc: "two of five volumes are emptied at once", fits: both(onVolumes, fiveOrMore), inject: wipeTwo},
		{name: "quorum-down", doc: "a majority is killed and cannot restart for 3 to 8 s", fits: canHeal, inject: keepsAll(quorumDown)},
		{name: "quorum-down-one-wiped", doc: "a majority is killed, and one of its volumes is emptied before all restart (etcd issue 21178)",
			fits: canHeal, inject: quorumDownOneWiped},
		{name: "empty-disk", doc: "all are killed; a lagging follower and an emptied one restart before the leader (etcd issue 21178)",
			fits: func(c config) bool { return onVolumes(c) && c.size == 3 }, inject: emptyDisk},
		{name: "lose-learner", doc: "a member is replaced, and the new learner loses its volume, too", fits: canHeal, inject: loseLearner},
		{name: "delete-member", doc: "an EtcdMember is deleted", fits: threeOrMore, inject: onMember((*faultRun).anyMember, deleteOneMember)},
		{name: "delete-all-members", doc: "all EtcdMembers are deleted", fits: onVolumes, inject: keepsAll(deleteAllMembers)},
		{name: "status-lost", doc: "the status loses identity, members and conditions", inject: keepsAll(statusLost)},
		{name: "status-lost-and-scale", doc: "a member joins and leaves, the status is lost, and another one joins", inject: scaleAfterLoss},
		{name: "node-gone", doc: "a node is switched off, and its object is deleted",
			fits: threeOrMore, inject: onMember((*faultRun).anyMember, losesMember(nodeGone))},
		{name: "scale-under-fire", doc: "the cluster is scaled up and down by two members, and a member is killed each time",
			fits: threeOrMore, inject: scaleUnderFire},
		{name: "pause-under-fire", doc: "the cluster is paused and resumed, and a member is killed each time",
			fits: onVolumes, inject: keepsAll(pauseUnderFire)},
	}, spareFaults(), lastingFaults(), operatorFaults())
}

// deletePVCThenPod deletes a PVC first. Kubernetes keeps it until the Pod is deleted, too.
func deletePVCThenPod(s *faultRun, r *podRunner) error {
	if err := errors.Join(deletePVCOnly(s, r), kill(s, r)); err != nil {
		return err
	}
	s.sleepBetween(2*time.Second, 5*time.Second)
	s.endCause()
	uid, p := r.uid, r.process()
	err := s.world.h.kube.Delete(s.ctx, r.currentPod(), client.GracePeriodSeconds(1), client.Preconditions{UID: &uid})
	return errors.Join(client.IgnoreNotFound(err), s.awaitEnd(p))
}

func killAll(s *faultRun) error {
	for _, r := range s.runningPods() {
		r.signal(syscall.SIGKILL)
	}
	return nil
}

func deleteTwoPods(s *faultRun) error {
	all, err := s.followers()
	if err != nil {
		return err
	}
	return errors.Join(deletePod(s, all[0]), deletePod(s, all[1]))
}

// swapForAWhile swaps two volumes and swaps them back. The operator is allowed to replace the two members in the meantime.
func swapForAWhile(s *faultRun) error {
	all, err := s.followers()
	if err != nil {
		return err
	}
	a, b := all[0], all[1]
	up, err := s.holdDown(a, b)
	if err != nil {
		up()
		return err
	}
	err = swapData(a.dataDir, b.dataDir)
	up()
	if err != nil {
		return err
	}
	s.sleepBetween(3*time.Second, 6*time.Second)
	if up, err = s.holdDown(a, b); err == nil {
		err = swapData(a.dataDir, b.dataDir)
	}
	up()
	s.endCause()
	return err
}

func unreadable(s *faultRun, r *podRunner) error {
	up, err := s.holdDown(r)
	if err == nil {
		err = os.Chown(r.dataDir+"/data", 0, 0)
	}
	if err == nil {
		err = os.Chmod(r.dataDir+"/data", 0o700)
	}
	up()
	if err != nil {
		return err
	}
	s.sleepBetween(3*time.Second, 8*time.Second)
	s.endCause()
	return os.Chown(r.dataDir+"/data", nobodyUser, nobodyUser)
}

func outOfMemory(s *faultRun, r *podRunner) error {
	for range 4 {
		r.mu.Lock()
		r.reportOOM = true
		r.mu.Unlock()
		p := r.process()
		r.signal(syscall.SIGKILL)
		if err := s.world.await(func(context.Context) error {
			if r.process() == p {
				return fmt.Errorf("%s does not restart", r.name)
			}
			return nil
		}); err != nil {
			return err
		}
		s.sleepBetween(100*time.Millisecond, time.Second)
	}
	s.endCause()
	return nil
}

// withNodeFault returns a fault that deletes a Pod while the node fault that knob switches is on, so the next Pod cannot start for a while.
func withNodeFault(knob func(*nodeFaults, bool)) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		s.world.kubelet.setFault(func(k *nodeFaults) { knob(k, true) })
		defer s.world.kubelet.setFault(func(k *nodeFaults) { knob(k, false) })
		err := deletePod(s, r)
		s.sleepBetween(4*time.Second, 12*time.Second)
		s.endCause()
		return err
	}
}

func wipeTwo(s *faultRun) error {
	all, err := s.followers()
	if err != nil {
		return err
	}
	s.expectLoss(all[0], all[1])
	up, err := s.holdDown(all[0], all[1])
	defer up()
	return errors.Join(err, wipe(s, all[0].dataDir), wipe(s, all[1].dataDir))
}

// majority returns more than half of the members in random order.
func (s *faultRun) majority() []*podRunner {
	all := s.runningPods()
	s.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:len(all)/2+1]
}

func quorumDown(s *faultRun) error {
	up, err := s.holdDown(s.majority()...)
	s.sleepBetween(3*time.Second, 8*time.Second)
	up()
	s.endCause()
	return err
}

func quorumDownOneWiped(s *faultRun) error {
	majority := s.majority()
	s.expectLoss(majority[0])
	up, err := s.holdDown(majority...)
	if err == nil {
		err = wipe(s, majority[0].dataDir)
	}
	s.sleepBetween(500*time.Millisecond, 4*time.Second)
	up()
	s.endCause()
	return err
}

// emptyDisk shows how etcd loses writes if a voter starts empty. A lags, so the last writes are only on the leader and on B. B loses its
// disk. Then A and B form a majority that does not know these writes.
func emptyDisk(s *faultRun) error {
	all, err := s.followers()
	if err != nil {
		return err
	}
	leader, err := s.leader()
	if err != nil {
		return err
	}
	a, b := all[0], all[1]
	s.expectLoss(b)
	upA, err := s.holdDown(a)
	if err != nil {
		upA()
		return err
	}
	sleep(s.ctx, 3*time.Second) // for writes that A does not get
	upAll, err := s.holdDown(leader, b)
	if err == nil {
		err = wipe(s, b.dataDir)
	}
	s.world.logf("fault: %s lags, %s is empty, %s was the leader", a.name, b.name, leader.name)
	upA()
	s.world.kubelet.setFault(func(k *nodeFaults) { delete(k.heldPods, b.name) })
	sleep(s.ctx, 8*time.Second) // without the leader
	upAll()
	s.endCause()
	return err
}

// statusLost removes fields of the status, including the cluster ID and token, which the operator records only once.
func statusLost(s *faultRun) error {
	c := &v1alpha2.EtcdCluster{Namespace: s.world.ns, Name: clusterName}
	return patchStatus(s.ctx, s.world.h.kube, c, map[string]any{
		"clusterID": nil, "clusterToken": nil, "initialMembers": nil, "lastOrdinal": nil, "members": nil, "conditions": nil,
		"observedGeneration": -1,
	})
}

// loseLearner starts a replacement, and deletes the volume of the new member while it joins.
func loseLearner(s *faultRun) error {
	r, err := s.follower()
	if err != nil {
		return err
	}
	known := map[string]bool{}
	for _, r := range s.world.kubelet.all() {
		known[r.name] = true
	}
	if err := losesMember(deletePVCAndPod)(s, r); err != nil {
		return err
	}
	var learner *podRunner
	err = s.world.await(func(context.Context) error {
		newPods := slices.DeleteFunc(s.world.kubelet.all(), func(r *podRunner) bool { return known[r.name] || !r.isRunning() || r.isEnding() })
		if len(newPods) == 0 {
			return errors.New("no new member runs")
		}
		learner = newPods[0]
		return nil
	})
	if err != nil {
		return err
	}
	s.world.logf("fault: the learner %s loses its volume", learner.name)
	s.endCause()
	return errors.Join(kill(s, learner), deletePVCAndPod(s, learner))
}

// deleteOneMember deletes an EtcdMember. The member must stay, unless it keeps its data in memory and so loses it with the Pod.
func deleteOneMember(s *faultRun, r *podRunner) error {
	s.keepMembers = !s.world.cfg.Has(features.InMemory)
	return s.deleteMember(r)
}

func deleteAllMembers(s *faultRun) error {
	errs := make(chan error)
	all := s.runningPods()
	for _, r := range all {
		go func() { errs <- s.deleteMember(r) }()
	}
	var err error
	for range all {
		err = errors.Join(err, <-errs)
	}
	return err
}

func nodeGone(s *faultRun, r *podRunner) error {
	name, on := r.node(), []*process{r.process()}
	for _, other := range s.runningPods() {
		if other != r && other.node() == name {
			s.expectLoss(other)
			on = append(on, other.process())
		}
	}
	s.world.kubelet.switchNode(name, true)
	for _, p := range on {
		if err := s.awaitEnd(p); err != nil {
			return err
		}
	}
	s.cleanup = append(s.cleanup, func() error {
		s.world.kubelet.switchNode(name, false)
		return s.world.kubelet.addNode(s.ctx, name)
	})
	return errors.Join(s.shortenGracePeriod(),
		s.world.h.kube.Delete(s.ctx, &corev1.Node{Name: name}, client.GracePeriodSeconds(0)))
}

func scaleUnderFire(s *faultRun) error {
	for _, replicas := range []int32{s.world.cfg.size + 2, s.world.cfg.size} {
		if err := s.scale(replicas); err != nil {
			return err
		}
		s.sleepBetween(100*time.Millisecond, 4*time.Second)
		if r, err := s.anyMember(); err == nil {
			_ = kill(s, r)
		}
		if replicas != s.world.cfg.size {
			if err := s.awaitHealthy(); err != nil {
				return err
			}
		}
	}
	s.endCause()
	return nil
}

func pauseUnderFire(s *faultRun) error {
	for _, replicas := range []int32{0, s.world.cfg.size} {
		if err := s.scale(replicas); err != nil {
			return err
		}
		s.sleepBetween(100*time.Millisecond, 2*time.Second)
		if r, err := s.anyMember(); err == nil {
			_ = kill(s, r)
		}
		if replicas == 0 {
			if err := s.awaitHealthy(); err != nil {
				return err
			}
		}
	}
	s.endCause()
	return nil
}
