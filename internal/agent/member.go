package agent

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// memberSource is a member that can provide a snapshot.
type memberSource struct {
	task.Endpoint
	status etcd.Status
	saver  etcd.Saver
	// streamedAt is when the first part of its snapshot arrived, if it has sent one.
	streamedAt time.Time
}

const (
	// statusTimeout limits the requests for the status of all members.
	statusTimeout = 5 * time.Second
	// statusInterval is the pause between retries.
	statusInterval = 250 * time.Millisecond
	// maxLag is how many Raft entries a follower may be behind the leader and still be preferred to it.
	maxLag = 1000
)

// errNoSource: no member can provide a snapshot.
var errNoSource = errors.New("no member can provide a snapshot")

// findSources reads the status of all members, and returns those that can provide a snapshot, the preferred ones first.
func (a *Agent) findSources(ctx context.Context, t task.Task) ([]memberSource, error) {
	trust, err := readTLS(a.Roots.EtcdTLS, t.ServerName)
	if err != nil {
		return nil, withReason(task.BadTask, err)
	}
	var found []memberSource
	var errs []error
	for _, answer := range a.readStatuses(ctx, t, trust) {
		if answer.err == nil {
			answer.err = checkSource(answer.memberSource, t.ClusterID)
		}
		if answer.err == nil {
			found = append(found, answer.memberSource)
			continue
		}
		errs = append(errs, fmt.Errorf("%s: %w", answer.Member, answer.err))
		if answer.saver != nil {
			_ = answer.saver.Close()
		}
	}
	if len(found) == 0 {
		return nil, noSourceError(errs)
	}
	for _, s := range found {
		if s.status.ClusterID != found[0].status.ClusterID {
			closeAll(found)
			return nil, withReason(task.NoHealthyMember, fmt.Errorf("%w: %s and %s belong to different clusters",
				errNoSource, s.Member, found[0].Member))
		}
	}
	sortSources(found)
	return found, nil
}

// noSourceError returns one error that lists why each member cannot provide a snapshot. Its reason is EtcdAccessDenied if all members
// have rejected the credentials, and otherwise NoHealthyMember.
func noSourceError(errs []error) error {
	denied := !slices.ContainsFunc(errs, func(err error) bool { return reasonOfEtcd(err) != task.EtcdAccessDenied })
	err := fmt.Errorf("%w: %s", errNoSource, joinErrors(errs))
	if denied && len(errs) > 0 {
		return withReason(task.EtcdAccessDenied, err)
	}
	return withReason(task.NoHealthyMember, err)
}

func joinErrors(all []error) string {
	texts := make([]string, len(all))
	for i, err := range all {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "; ")
}

// reasonOfEtcd returns the reason of a member's error.
func reasonOfEtcd(err error) task.Reason {
	for _, denied := range []error{etcd.ErrAuthFailed, etcd.ErrAuthRequired, etcd.ErrPermission, etcd.ErrUserNotFound} {
		if errors.Is(err, denied) && !errors.Is(err, etcd.ErrLoginUnanswered) {
			return task.EtcdAccessDenied
		}
	}
	return task.NoHealthyMember
}

// statusResult is a member's status, or the error that came instead.
type statusResult struct {
	memberSource
	err error
}

// readStatuses queries all members. While none is reachable, it retries for up to RetryTimeout.
func (a *Agent) readStatuses(ctx context.Context, t task.Task, trust *tls.Config) []statusResult {
	retryCtx, cancel := context.WithTimeout(ctx, a.RetryTimeout)
	defer cancel()
	tick := time.NewTicker(statusInterval)
	defer tick.Stop()
	for ; ; <-tick.C {
		all := a.readStatusesOnce(ctx, t, trust)
		if retryCtx.Err() != nil || slices.ContainsFunc(all, statusResult.isFromMember) {
			return all
		}
		for _, one := range all {
			if one.saver != nil {
				_ = one.saver.Close()
			}
		}
	}
}

func (a statusResult) isFromMember() bool {
	return !errors.Is(a.err, etcd.ErrUnreachable) && !errors.Is(a.err, context.DeadlineExceeded)
}

func (a *Agent) readStatusesOnce(ctx context.Context, t task.Task, trust *tls.Config) []statusResult {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	answers := make(chan statusResult)
	for _, endpoint := range t.Endpoints {
		go func() { answers <- a.readStatus(ctx, t, endpoint, trust) }()
	}
	all := make([]statusResult, 0, len(t.Endpoints))
	for range t.Endpoints {
		all = append(all, <-answers)
	}
	slices.SortFunc(all, func(a, b statusResult) int { return cmp.Compare(a.Member, b.Member) })
	return all
}

func (a *Agent) readStatus(ctx context.Context, t task.Task, at task.Endpoint, trust *tls.Config) statusResult {
	target := etcd.Target{
		Endpoint: at.URL, Username: a.Getenv(task.EnvEtcdUser), Password: etcd.NewSecret(a.Getenv(task.EnvEtcdPassword)),
		MinPingInterval: at.MinPingInterval,
	}
	if strings.HasPrefix(at.URL, "https:") {
		target.TLS = trust
	}
	for _, other := range t.Endpoints {
		if other != at {
			target.LoginAt = append(target.LoginAt, etcd.Target{Endpoint: other.URL})
		}
	}
	saver, err := a.Dial(target)
	if err != nil {
		return statusResult{Endpoint: at, err: err}
	}
	status, err := saver.Status(ctx)
	return statusResult{Endpoint: at, status: status, saver: saver, err: err}
}

// checkSource returns why a member must not provide a snapshot, or nil if it can. A member without a leader may have old data without
// knowing it.
func checkSource(s memberSource, cluster string) error {
	switch id := strconv.FormatUint(s.status.ClusterID, 16); {
	case cluster != "" && id != cluster:
		return fmt.Errorf("the etcd at the member's address belongs to the cluster with the ID %s instead of %s", id, cluster)
	case s.status.Learner:
		return errors.New("the member is a learner")
	case s.status.Leader == 0:
		return errors.New("the member has no leader, so its data may be stale")
	case slices.Contains(s.status.Alarms, etcd.Alarm{MemberID: s.status.MemberID, Type: etcd.AlarmCorrupt}):
		return errors.New("the member's data is corrupt")
	}
	return nil
}

// sortSources sorts the members, best first: the one that the task prefers, healthy followers, the leader, members that
// report errors, and lagging members. Among equal members, the one with the most recent data comes first.
func sortSources(found []memberSource) {
	maxIndex := uint64(0)
	for _, s := range found {
		maxIndex = max(maxIndex, s.status.RaftAppliedIndex)
	}
	rank := func(s memberSource) int {
		switch {
		case s.Preferred:
			return -1
		case s.status.RaftAppliedIndex+maxLag < maxIndex:
			return 3
		case len(s.status.Errors) > 0:
			return 2
		case s.status.Leader == s.status.MemberID:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(found, func(a, b memberSource) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.status.RaftAppliedIndex, a.status.RaftAppliedIndex))
	})
}

// moveToEnd makes a member the last choice.
func moveToEnd(sources []memberSource, member string) {
	i := slices.IndexFunc(sources, func(s memberSource) bool { return s.Member == member })
	if i >= 0 {
		last := sources[i]
		copy(sources[i:], sources[i+1:])
		sources[len(sources)-1] = last
	}
}

func closeAll(all []memberSource) {
	for _, s := range all {
		_ = s.saver.Close()
	}
}

// readTLS returns a TLS configuration from the files in dir. The CA bundle and the certificate are optional.
func readTLS(dir, serverName string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: serverName}
	cas, err := readOptional(filepath.Join(dir, "ca.crt"))
	if err != nil {
		return nil, fmt.Errorf("read the CA of etcd: %w", err)
	}
	if cas != nil {
		bundle, err := pki.ParseBundle(cas)
		if err != nil {
			return nil, fmt.Errorf("%w: the CA bundle for connections to etcd (ca.crt) %w", errTask, err)
		}
		config.RootCAs = bundle.Pool()
	}
	certificate, err := readOptional(filepath.Join(dir, "tls.crt"))
	if err != nil || certificate == nil {
		return config, err
	}
	key, err := readOptional(filepath.Join(dir, "tls.key"))
	if err != nil {
		return nil, fmt.Errorf("read the key of the client certificate for etcd: %w", err)
	}
	pair, _, err := pki.KeyPair(dir, certificate, key) // the operator wrote these files, so nothing is skipped
	if err != nil {
		return nil, fmt.Errorf("read the client certificate for etcd: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}
