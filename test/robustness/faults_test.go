//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// fault is one kind of fault.
type fault struct {
	name string
	doc  string
	fits func(config) bool // whether the fault is possible in such a cluster; nil means always
	// inject causes the fault. It returns when the cause has ended.
	inject func(*faultRun) error
}

// suits reports whether the fault is possible in a cluster with this configuration.
func (f fault) suits(c config) bool { return f.fits == nil || f.fits(c) }

// newRand returns the random number generator for a fault. Its numbers depend on the kind, so that different kinds with the same seed
// behave differently.
func (t seededFault) newRand() *rand.Rand {
	kind := fnv.New64a()
	_, _ = kind.Write([]byte(t.name))
	return rand.New(rand.NewPCG(t.seed, kind.Sum64()))
}

// faultRun is one run of a fault.
type faultRun struct {
	world *world
	ctx   context.Context
	rng   *rand.Rand

	recoveryStart time.Time // the recovery time counts from here
	memberIDs     map[string]uint64
	keepMembers   bool     // no member may be replaced except the expected ones
	expectedLost  []string // members that must be replaced
	crash         string   // where the operator crashed
	cleanup       []func() error
}

// endCause notes that the cause of the fault has ended. The recovery time starts here.
func (s *faultRun) endCause() { s.recoveryStart = time.Now() }

// sleepBetween sleeps for a random time.
func (s *faultRun) sleepBetween(from, to time.Duration) {
	sleep(s.ctx, s.randomDuration(from, to))
}

// randomDuration returns a random time between from and to.
func (s *faultRun) randomDuration(from, to time.Duration) time.Duration {
	return from + time.Duration(s.rng.Int64N(int64(to-from)))
}

var errNoVictim = errors.New("there is no such member")

// runningPods returns the running Pods without the spare, sorted by name.
func (s *faultRun) runningPods() []*podRunner {
	return slices.DeleteFunc(s.world.kubelet.withoutSpare(), func(r *podRunner) bool { return !r.isRunning() || r.isEnding() })
}

// leader waits for a leader and returns it.
func (s *faultRun) leader() (leader *podRunner, err error) {
	err = s.world.await(func(ctx context.Context) error {
		for _, r := range s.runningPods() {
			status, err := r.queryStatus(ctx)
			if err == nil && status.Leader == status.Header.MemberId && status.Leader != 0 {
				leader = r
				return nil
			}
		}
		return errors.New("there is no leader")
	})
	return leader, err
}

// followers returns all members except the leader in random order.
func (s *faultRun) followers() (others []*podRunner, err error) {
	err = s.world.await(func(context.Context) error {
		leader, err := s.leader()
		if err != nil {
			return err
		}
		others = slices.DeleteFunc(s.runningPods(), func(r *podRunner) bool { return r == leader })
		if want := int(s.world.cfg.size) - 1; len(others) < want {
			return fmt.Errorf("%d of %d followers run", len(others), want)
		}
		return nil
	})
	s.rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others, err
}

func (s *faultRun) follower() (*podRunner, error) {
	all, err := s.followers()
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

func (s *faultRun) anyMember() (*podRunner, error) {
	all := s.runningPods()
	if len(all) == 0 {
		return nil, errNoVictim
	}
	return all[s.rng.IntN(len(all))], nil
}

// newestMember returns the member that joined last. Its --initial-cluster still matches the member list, so etcd would start even on an
// empty volume, and only the launcher can prevent that.
func (s *faultRun) newestMember() (*podRunner, error) {
	objects, err := s.world.members(s.ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(objects, func(a, b v1alpha2.EtcdMember) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	for _, o := range objects {
		for _, r := range s.runningPods() {
			if r.name == o.Name {
				return r, nil
			}
		}
	}
	return nil, errNoVictim
}

// selectMember chooses the member that a fault affects.
type selectMember func(*faultRun) (*podRunner, error)

// onMember returns a fault that affects one member.
func onMember(who selectMember, do func(*faultRun, *podRunner) error) func(*faultRun) error {
	return func(s *faultRun) error {
		r, err := who(s)
		if err != nil {
			return err
		}
		s.world.logf("fault: it affects %s", r.name)
		return do(s, r)
	}
}

// losesMember wraps a fault, so that the test requires that the affected member is replaced, and no other one.
func losesMember(do func(*faultRun, *podRunner) error) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		s.expectLoss(r)
		return do(s, r)
	}
}

func (s *faultRun) expectLoss(rs ...*podRunner) {
	s.keepMembers = true
	for _, r := range rs {
		s.expectedLost = append(s.expectedLost, r.name)
	}
}

// keepsAll wraps a fault, so that the test requires that no member is replaced.
func keepsAll(do func(*faultRun) error) func(*faultRun) error {
	return func(s *faultRun) error {
		s.keepMembers = true
		return do(s)
	}
}

// shortenGracePeriod shortens the grace period for unreachable members from five minutes to 5 s until the world has recovered. This change
// also triggers a reconcile of the operator. Without changes, the next reconcile could come after half a minute, and miss the fault.
func (s *faultRun) shortenGracePeriod() error {
	s.cleanup = append(s.cleanup, func() error { return s.setGracePeriod(longGrace) })
	return s.setGracePeriod(5)
}

func (s *faultRun) setGracePeriod(seconds int) error {
	return s.changeSpec(map[string]any{"memberReplacement": map[string]any{
		"nodeLossGracePeriodSeconds": seconds,
		"spareGracePeriodSeconds":    max(seconds, 10), // the least that the API allows
	}})
}

func kill(_ *faultRun, r *podRunner) error {
	r.signal(syscall.SIGKILL)
	return nil
}

// holdDown kills members, and keeps them from restarting until up is called.
func (s *faultRun) holdDown(rs ...*podRunner) (up func(), err error) {
	for _, r := range rs {
		s.world.kubelet.setFault(func(k *nodeFaults) { k.heldPods[r.name] = true })
	}
	up = func() {
		for _, r := range rs {
			s.world.kubelet.setFault(func(k *nodeFaults) { delete(k.heldPods, r.name) })
		}
	}
	for _, r := range rs {
		if err := errors.Join(kill(s, r), s.awaitEnd(r.process())); err != nil {
			return up, err
		}
	}
	return up, nil
}

// whileDown returns a fault that changes the data of a member while it does not run.
func whileDown(harm func(*faultRun, string) error) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		up, err := s.holdDown(r)
		defer up()
		if err != nil {
			return err
		}
		return harm(s, r.dataDir)
	}
}

func freezeMember(s *faultRun, r *podRunner) error {
	s.keepMembers = true
	p := r.process()
	p.frozen.Store(true)
	r.signal(syscall.SIGSTOP)
	s.sleepBetween(2*time.Second, 10*time.Second)
	r.signal(syscall.SIGCONT)
	p.frozen.Store(false)
	s.endCause()
	return nil
}

func isolateMember(s *faultRun, r *podRunner) error {
	p := r.process()
	p.frozen.Store(true)
	if err := r.network.setConnected(false); err != nil {
		return err
	}
	s.sleepBetween(time.Second, 8*time.Second)
	err := r.network.setConnected(true)
	p.frozen.Store(false)
	s.endCause()
	return err
}

// deletePod deletes a Pod. A member that keeps its data in memory loses it, and must be replaced.
func deletePod(s *faultRun, r *podRunner) error { return s.deletePod(r, 10) }

func (s *faultRun) deletePod(r *podRunner, grace int64) error {
	s.keepMembers = true
	if s.world.cfg.Has(features.InMemory) {
		s.expectLoss(r)
	}
	p := r.process()
	return errors.Join(s.world.h.kube.Delete(s.ctx, r.currentPod(), client.GracePeriodSeconds(grace)), s.awaitEnd(p))
}

// awaitEnd waits until a process has ended. Until then, the cluster looks healthy.
func (s *faultRun) awaitEnd(p *process) error {
	select {
	case <-p.ended:
		return nil
	case <-time.After(waitLimit):
		return errors.New("the process does not end")
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

// deletePVCOnly deletes the PVC of a member. Kubernetes keeps it until the Pod is deleted.
func deletePVCOnly(s *faultRun, r *podRunner) error {
	claim := s.world.kubelet.claimOf(r.name)
	if claim == nil {
		return errNoVictim
	}
	s.world.observer.expectDeletion(claim.UID)
	return s.world.h.kube.Delete(s.ctx, claim)
}

func deletePVCAndPod(s *faultRun, r *podRunner) error {
	if err := deletePVCOnly(s, r); err != nil {
		return err
	}
	return s.deletePod(r, 1)
}

// deleteMember deletes an EtcdMember, as a user might. Its Pod is deleted with it.
func (s *faultRun) deleteMember(r *podRunner) error {
	o := &v1alpha2.EtcdMember{Namespace: s.world.ns, Name: r.name}
	p := r.process()
	return errors.Join(s.world.h.kube.Delete(s.ctx, o), s.awaitEnd(p))
}

func (s *faultRun) scale(replicas int32) error {
	return s.changeSpec(map[string]any{"replicas": replicas})
}

func (s *faultRun) changeSpec(spec map[string]any) error {
	s.world.logf("fault: the spec is changed to %v", spec)
	c := &v1alpha2.EtcdCluster{Namespace: s.world.ns, Name: clusterName}
	return patch(s.ctx, s.world.h.kube, c, map[string]any{"spec": spec})
}

// awaitHealthy waits until the cluster has recovered. Every 20 s it checks whether that is still possible.
func (s *faultRun) awaitHealthy() error {
	looked := time.Now()
	return s.world.await(func(ctx context.Context) error {
		err := s.world.checkHealthy(ctx)
		if err == nil || time.Since(looked) < 20*time.Second {
			return err
		}
		looked = time.Now()
		return errors.Join(err, s.findFinalError(ctx))
	})
}

// findFinalError returns an error if the cluster can no longer recover as required.
func (s *faultRun) findFinalError(ctx context.Context) error {
	if now, err := s.world.readMemberIDs(ctx); err == nil {
		if problems := s.findWrongMembers(now); len(problems) > 0 {
			return replacement(problems)
		}
	}
	if err := s.world.load.verify(ctx); isFinal(err) {
		return err
	}
	return nil
}
