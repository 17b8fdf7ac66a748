package etcdfake

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// defaultQuota is etcd's --quota-backend-bytes when it is not given.
const defaultQuota = 2 << 30

type dialer struct{ world *World }

func (d dialer) Dial(t etcd.Target) (etcd.Client, error) {
	if err := checkURL(t.Endpoint); err != nil {
		return nil, fmt.Errorf("parse endpoint: %w", err)
	}
	return &client{world: d.world, endpoint: t.Endpoint, target: t}, nil
}

func checkURL(s string) error {
	u, err := url.Parse(s)
	if err == nil && ((u.Scheme != "http" && u.Scheme != "https") || u.Host == "") {
		err = fmt.Errorf("%q is not an http or https URL", s)
	}
	return err
}

// client implements etcd.Client for the member of a World that has the client URL endpoint.
type client struct {
	world    *World
	endpoint string
	target   etcd.Target
	token    *token // from the last login; guarded by the world's lock
	closed   atomic.Bool
}

// Close implements etcd.Client.
func (c *client) Close() error {
	c.closed.Store(true)
	return nil
}

// call runs do on the member at the client's endpoint, if that member answers. An injected Fault replaces the result, and skips do unless
// Fault.Done is set.
func (c *client) call(ctx context.Context, method string, changes bool, do func(p *Process) error) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%w: %w", etcd.ErrUnreachable, err)
	}
	fault := c.fault(method, changes)
	if fault.Err != nil && !fault.Done {
		return fault.Err
	}
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	p := c.world.find(func(p *Process) bool { return p.args.ClientURL == c.endpoint })
	if c.closed.Load() {
		return fmt.Errorf("%w: the connection is closed", etcd.ErrUnreachable)
	}
	c.world.updateVersions()
	err := c.world.checkAnswers(p)
	if err == nil {
		err = do(p)
		c.world.settle()
	}
	switch {
	case fault.Err != nil:
		return fault.Err
	case changes:
		return changeError(err)
	}
	return err
}

func (c *client) fault(method string, changes bool) Fault {
	c.world.mu.Lock()
	inject := c.world.inject
	c.world.mu.Unlock()
	if inject == nil {
		return Fault{}
	}
	return inject(Call{Endpoint: c.endpoint, Method: method, Changes: changes})
}

// errNoAnswer is the error of calls that would run into their deadline with a real etcd.
var errNoAnswer = fmt.Errorf("no answer in time: %w", context.DeadlineExceeded)

// changeError returns the error of a change. Without a response, the change may or may not have been made.
func changeError(err error) error {
	if err == errNoAnswer { //nolint:errorlint // this very value
		return fmt.Errorf("%w: %w", etcd.ErrAmbiguous, err)
	}
	return err
}

// checkAnswers returns an error if a member does not respond to clients. A member that is still starting (see publishMembers) refuses even
// the connection.
func (w *World) checkAnswers(p *Process) error {
	if p == nil || !p.serving {
		return fmt.Errorf("%w: connection refused", etcd.ErrUnreachable)
	}
	if w.hidden[p.args.ClientURL] || p.isDefragmenting() {
		return errNoAnswer
	}
	return nil
}

// checkRead returns an error if p cannot read linearizably: in v3_server.go, linearizableReadLoop asks the leader, and waits until p has
// applied the leader's entries.
func (w *World) checkRead(p *Process) error {
	if !w.canCommit(w.leaderOf(p)) || p.isStalled() || p.ailment().LosesPackets {
		return errNoAnswer
	}
	return nil
}

// commit appends an entry with the new state s to the log, through the leader of p; the entry also writes key unless it is empty. It
// returns errNoAnswer if there is no quorum, or if p is stalled (etcd: server.go, configure).
func (w *World) commit(p *Process, s *state, key string) error {
	if p.isStalled() || !w.propose(w.leaderOf(p), s, key) {
		return errNoAnswer
	}
	return nil
}

// isLearner reports whether a member is a learner. A learner rejects all calls except Status and serializable reads (etcd: api/v3rpc,
// isRPCSupportedForLearner).
func (s *state) isLearner(id uint64) bool {
	m, listed := s.member(id)
	return listed && m.Learner
}

// refusedByLearner wraps do, so that a learner returns etcd.ErrLearnerRefuses instead of running it.
func refusedByLearner(do func(p *Process) error) func(p *Process) error {
	return func(p *Process) error {
		if p.state().isLearner(p.data.memberID) {
			return etcd.ErrLearnerRefuses
		}
		return do(p)
	}
}

// Status implements etcd.Reader (etcd: api/v3rpc.(*maintenanceServer).Status).
func (c *client) Status(ctx context.Context) (etcd.Status, error) {
	var status etcd.Status
	err := c.call(ctx, "Status", false, c.asUser(func(p *Process) error {
		status = p.status()
		return nil
	}))
	return status, err
}

func (p *Process) status() etcd.Status {
	s := etcd.Status{
		ClusterID:        p.data.clusterID,
		MemberID:         p.data.memberID,
		Version:          p.args.Version,
		Leader:           p.leader,
		Learner:          p.state().isLearner(p.data.memberID),
		RaftTerm:         p.data.term,
		RaftIndex:        p.data.log.reportedIndex(),
		RaftAppliedIndex: p.data.log.reportedIndex(),
		Revision:         p.data.log.revision(),
		DBSize:           p.data.dbSize,
		DBSizeInUse:      p.data.dbSizeInUse,
		Alarms:           slices.Clone(p.state().alarms),
	}
	if !before36(s.Version) {
		s.StorageVersion = cmp.Or(p.data.storage, "3.5") + ".0"
		s.DBSizeQuota = cmp.Or(p.args.Quota, defaultQuota)
		if target := p.state().target; target != "" {
			s.Downgrade = target + ".0"
		}
	}
	if p.leader == 0 {
		s.Errors = append(s.Errors, "etcdserver: no leader")
	}
	for _, a := range s.Alarms {
		s.Errors = append(s.Errors, alarmText(a))
	}
	return s
}

// alarmText returns an alarm as etcd prints it among the errors of a status.
func alarmText(a etcd.Alarm) string {
	if a.MemberID == 0 {
		return fmt.Sprintf("alarm:%s ", a.Type)
	}
	return fmt.Sprintf("memberID:%d alarm:%s ", a.MemberID, a.Type)
}

// minor returns a version without its patch.
func minor(version string) string { return version[:max(strings.LastIndex(version, "."), 0)] }

// Read implements etcd.Reader.
func (c *client) Read(ctx context.Context) error {
	return c.call(ctx, "Read", false, refusedByLearner(c.asReader(c.world.checkRead)))
}

// ReadLocal implements etcd.Reader.
func (c *client) ReadLocal(ctx context.Context) error {
	return c.call(ctx, "ReadLocal", false, c.asReader(func(*Process) error { return nil }))
}

// Members implements etcd.Reader.
func (c *client) Members(ctx context.Context) (etcd.MemberList, error) {
	var list etcd.MemberList
	err := c.call(ctx, "Members", false, refusedByLearner(c.asUser(func(p *Process) error {
		if err := c.world.checkRead(p); err != nil {
			return err
		}
		list.ClusterID = p.data.clusterID
		for _, m := range p.state().members {
			m.PeerURLs = slices.Clone(m.PeerURLs)
			m.ClientURLs = slices.Clone(m.ClientURLs)
			list.Members = append(list.Members, m)
		}
		return nil
	})))
	return list, err
}

// Alarms implements etcd.Reader. It goes through the Raft log (etcd: v3_server.go, Alarm).
func (c *client) Alarms(ctx context.Context) ([]etcd.Alarm, error) {
	var alarms []etcd.Alarm
	err := c.call(ctx, "Alarms", false, refusedByLearner(c.asUser(func(p *Process) error {
		alarms = slices.Clone(p.state().alarms)
		return c.world.commit(p, p.state(), "")
	})))
	return alarms, err
}
