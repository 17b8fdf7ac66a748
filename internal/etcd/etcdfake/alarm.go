package etcdfake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// The errors of writes while an alarm is raised.
var (
	ErrNoSpace = errors.New("etcdserver: mvcc: database space exceeded")
	ErrCorrupt = errors.New("etcdserver: corrupt cluster")
)

// RaiseAlarm makes the member raise an alarm.
func (p *Process) RaiseAlarm(kind etcd.AlarmType) error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	defer p.world.settle()
	return changeError(p.activateAlarms(etcd.Alarm{MemberID: p.data.memberID, Type: kind}))
}

// activateAlarms adds alarms to the cluster's state (etcd: api/v3alarm.(*AlarmStore).Activate).
func (p *Process) activateAlarms(alarms ...etcd.Alarm) error {
	s := *p.state()
	s.alarms = slices.Clone(s.alarms)
	for _, a := range alarms {
		if !slices.Contains(s.alarms, a) {
			s.alarms = append(s.alarms, a)
		}
	}
	s.alarmsLifted = false
	return p.world.commit(p, &s, "")
}

func (p *Process) hasAlarm(kind etcd.AlarmType) bool {
	return slices.ContainsFunc(p.state().alarms, func(a etcd.Alarm) bool { return a.Type == kind })
}

// refusesWrites reports whether clients cannot write because of an alarm.
func (p *Process) refusesWrites(kind etcd.AlarmType) bool {
	return p.hasAlarm(kind) && !p.state().alarmsLifted
}

// Disarm implements etcd.Changer. It goes through the Raft log (etcd: apply.go, Alarm).
func (c *client) Disarm(ctx context.Context, alarm etcd.Alarm) error {
	if alarm.Type != etcd.AlarmNoSpace && alarm.Type != etcd.AlarmCorrupt {
		return fmt.Errorf("disarm: unknown alarm %q", alarm.Type)
	}
	return c.call(ctx, "Disarm", true, refusedByLearner(c.asRoot(func(p *Process) error {
		next := *p.state()
		next.alarms = slices.DeleteFunc(slices.Clone(next.alarms), func(a etcd.Alarm) bool { return a == alarm })
		if len(next.alarms) < len(p.state().alarms) && before36(p.args.Version) {
			next.alarmsLifted = true // 3.5 accepts writes once any alarm is disarmed, even if others remain, until it restarts (apply.go)
		}
		return c.world.commit(p, &next, "")
	})))
}

func before36(version string) bool { return strings.HasPrefix(version, "3.5.") }

// RaiseFor makes the member raise an alarm for another member (id 0 names no member), as etcd does when it compares members' data.
func (p *Process) RaiseFor(id uint64, kind etcd.AlarmType) error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	defer p.world.settle()
	return changeError(p.activateAlarms(etcd.Alarm{MemberID: id, Type: kind}))
}
