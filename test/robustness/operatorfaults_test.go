//go:build robustness

package robustness

import (
	"errors"
	"strings"
	"time"
)

// disturbances are faults of members that happen together with a fault of the operator. Each one needs many steps of the operator.
var disturbances = []struct {
	name   string
	fits   func(config) bool
	inject func(*faultRun) error
}{
	{"wipe-follower", canHeal, onMember((*faultRun).follower, losesMember(whileDown(wipe)))},
	{"wipe-leader", canHeal, onMember((*faultRun).leader, losesMember(whileDown(wipe)))},
	{"delete-claim-and-pod", canHeal, onMember((*faultRun).anyMember, losesMember(deletePVCAndPod))},
	{"flip-wal", canHeal, onMember((*faultRun).follower, losesMember(afterFirstValue(whileDown(flipLog))))},
	{"delete-pod", threeOrMore, onMember((*faultRun).anyMember, deletePod)},
	{"kill-leader", nil, keepsAll(onMember((*faultRun).leader, kill))},
	{"scale", nil, scaleUpAndDown},
	{"delete-member", threeOrMore, onMember((*faultRun).anyMember, deleteOneMember)},
}

// injectDisturbance causes a random disturbance. If names are given, it chooses one of them.
func (s *faultRun) injectDisturbance(only ...string) error {
	for range 100 {
		t := disturbances[s.rng.IntN(len(disturbances))]
		if t.fits != nil && !t.fits(s.world.cfg) || len(only) > 0 && !strings.Contains(strings.Join(only, " "), t.name) {
			continue
		}
		s.world.logf("fault: with %s", t.name)
		return t.inject(s)
	}
	return errNoVictim
}

// scaleUpAndDown adds a member and removes one. If that is the leader, leadership is handed over.
func scaleUpAndDown(s *faultRun) error {
	if err := s.scale(s.world.cfg.size + 1); err != nil {
		return err
	}
	if err := s.awaitHealthy(); err != nil {
		return err
	}
	if err := s.scale(s.world.cfg.size); err != nil {
		return err
	}
	s.endCause()
	return nil
}

// scaleAfterLoss loses the status when only the status knows of a former member. The next member must not get its name.
func scaleAfterLoss(s *faultRun) error {
	for _, step := range []func(*faultRun) error{scaleUpAndDown, (*faultRun).awaitHealthy, statusLost, scaleUpAndDown} {
		if err := step(s); err != nil {
			return err
		}
	}
	return nil
}

func operatorFaults() []fault {
	return []fault{
		{name: "crash-operator", doc: "the operator is killed at a random time during another fault", inject: func(s *faultRun) error {
			o, moment := s.world.operator(), s.randomDuration(50*time.Millisecond, 3*time.Second)
			done := make(chan struct{})
			go func() {
				defer close(done)
				sleep(s.ctx, moment)
				o.kill()
			}()
			err := s.injectDisturbance()
			<-done
			return err
		}},
		{name: "crash-point", doc: "the operator crashes before or after its nth write during another fault", inject: crashPoints},
		{name: "api-errors", inject: apiErrors,
			doc: "some of the operator's calls fail during another fault, for at most 2 min: conflicts, lost answers, 429 and 500"},
		{name: "conflict-storm", doc: "four of five writes of the operator fail with a conflict for 3 to 6 s",
			inject: keepsAll(func(s *faultRun) error {
				o := s.world.operator()
				o.update(func(m *interference) { m.errorShares = map[string]float64{"conflict": 0.8} })
				s.sleepBetween(3*time.Second, 6*time.Second)
				o.update(func(m *interference) { m.errorShares = nil })
				s.endCause()
				return nil
			})},
		{name: "api-outage", doc: "the operator cannot reach the API server for 3 to 10 s, and a member is killed",
			inject: keepsAll(causeOutage)},
		{name: "stale-cache", doc: "the operator's cache is not updated for 2 to 5 s during another fault", inject: func(s *faultRun) error {
			resume := s.world.operator().stopWatches()
			defer resume()
			err := s.injectDisturbance("wipe-follower", "delete-claim-and-pod", "delete-pod", "delete-member", "kill-leader")
			s.sleepBetween(2*time.Second, 5*time.Second)
			s.endCause()
			return err
		}},
		{name: "cut-operator", doc: "the operator cannot reach any member for 6 to 12 s, longer than the grace period",
			inject: keepsAll(func(s *faultRun) error {
				o := s.world.operator()
				o.update(func(m *interference) { m.cutOff = true })
				err := s.shortenGracePeriod()
				s.sleepBetween(6*time.Second, 12*time.Second)
				o.update(func(m *interference) { m.cutOff = false })
				s.endCause()
				return err
			})},
		{name: "cut-operator-from-one",
			doc:  "the operator cannot reach one member for 14 to 20 s, longer than the grace period; the other members can",
			fits: threeOrMore, inject: keepsAll(onMember((*faultRun).anyMember, cutOperatorFrom))},
		{name: "cut-operator-from-follower", doc: "the same for a follower, so that the operator can ask the leader about it",
			fits: threeOrMore, inject: keepsAll(onMember((*faultRun).follower, cutOperatorFrom))},
		{name: "two-operators", doc: "the operator hangs during another fault, a second one continues, and then both run",
			inject: twoOperators},
	}
}

func cutOperatorFrom(s *faultRun, r *podRunner) error {
	o := s.world.operator()
	o.update(func(m *interference) { m.cutOffFrom = r.name })
	err := s.shortenGracePeriod()
	s.sleepBetween(14*time.Second, 20*time.Second)
	o.update(func(m *interference) { m.cutOffFrom = "" })
	s.endCause()
	return err
}

// apiErrors lets calls fail while the cluster recovers, for two minutes at most. Reading the state of a cluster takes many calls, so
// most passes of the operator fail meanwhile, and a single step can take half a minute.
func apiErrors(s *faultRun) error {
	o := s.world.operator()
	o.update(func(m *interference) {
		m.errorShares = map[string]float64{"conflict": 0.15, "lost": 0.08, "throttled": 0.04, "error": 0.08}
	})
	end := func() { o.update(func(m *interference) { m.errorShares = nil }) }
	timer := time.AfterFunc(2*time.Minute, end)
	s.cleanup = append(s.cleanup, func() error {
		timer.Stop()
		end()
		return nil
	})
	return s.injectDisturbance()
}

func causeOutage(s *faultRun) error {
	o := s.world.operator()
	o.update(func(m *interference) { m.apiDown = true })
	r, err := s.anyMember()
	if err == nil {
		err = kill(s, r)
	}
	s.sleepBetween(3*time.Second, 10*time.Second)
	o.update(func(m *interference) { m.apiDown = false })
	s.endCause()
	return err
}

// crashPoints lets the operator crash before or after one of its next 16 writes, and causes a disturbance that makes it write.
func crashPoints(s *faultRun) error {
	o := s.world.operator()
	point := &crashPoint{after: s.rng.IntN(2) == 0, skip: s.rng.IntN(16)}
	o.update(func(m *interference) { m.crashAt = point })
	s.cleanup = append(s.cleanup, func() error {
		if s.crash = o.lastCrashPoint(); s.crash == "" {
			return errors.New("the operator did not reach the crash point: it made fewer writes")
		}
		return nil
	})
	if err := s.injectDisturbance(); err != nil {
		return err
	}
	if err := s.awaitHealthy(); err != nil || o.lastCrashPoint() != "" {
		return err
	}
	// The repair ended before the crash point. Scaling causes more writes. It may remove any member, so the members are checked first.
	if err := s.world.await(s.checkMembers); err != nil {
		return err
	}
	s.keepMembers, s.expectedLost = false, nil
	return scaleUpAndDown(s)
}

// twoOperators freezes the operator during a disturbance, and starts a second one. Then the first continues where it was, and both act for
// some seconds, as after a leader election that the old leader has not noticed.
func twoOperators(s *faultRun) error {
	old := s.world.operator()
	thawed := make(chan error, 1)
	moment, alone := s.randomDuration(20*time.Millisecond, 1500*time.Millisecond), s.randomDuration(500*time.Millisecond, 5*time.Second)
	together := s.randomDuration(2*time.Second, 4*time.Second)
	go func() {
		sleep(s.ctx, moment)
		thaw := old.freeze()
		defer thaw()
		second, err := s.world.startOperator()
		if err != nil {
			thawed <- err
			return
		}
		sleep(s.ctx, alone)
		thaw()
		sleep(s.ctx, together)
		second.kill()
		thawed <- nil
	}()
	err := s.injectDisturbance()
	return errors.Join(err, <-thawed)
}
