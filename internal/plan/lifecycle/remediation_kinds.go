package lifecycle

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// slownessWindow is how long no other member may become slow for a remediation to count as successful. It is long because an idle cluster
// is measured only every five minutes.
const slownessWindow = 15 * time.Minute

// remediationKinds says what differs between the remediations.
var remediationKinds = map[model.RemediationStep]struct {
	metric   string          // the metric that the remediation should lower
	backoffs []time.Duration // back-off after each attempt without an outcome, since the request may be lost; also limits the attempts
	cooldown time.Duration   // cooldown after a failure, unless limits change: the load may be temporary
}{
	model.LeaderRemediation:     {metric: "SlowLeaders", backoffs: seconds(30, 30, 30), cooldown: time.Hour},
	model.ClientsRemediation:    {metric: "SlowMembersInService", cooldown: time.Hour},
	model.DefragRemediation:     {metric: "DatabaseBytes", backoffs: seconds(10, 30, 120, 600, 10)}, // writes fail until it works
	model.CompactionRemediation: {metric: "BytesInUse"},
	model.HashingRemediation:    {metric: "HashingMembers", backoffs: seconds(5, 5, 5)},
}

func seconds(counts ...int) (all []time.Duration) {
	for _, n := range counts {
		all = append(all, time.Duration(n)*time.Second)
	}
	return all
}

// RemediationMetric names the metric that the step should lower.
func RemediationMetric(s model.RemediationStep) string { return remediationKinds[s].metric }
func maxAttempts(s model.RemediationStep) int          { return len(remediationKinds[s].backoffs) }
func cooldownOf(s model.RemediationStep) time.Duration { return remediationKinds[s].cooldown }

func backoffOf(a model.Attempt) time.Duration {
	if a.Times < 1 || a.Times > maxAttempts(a.Step) {
		return 0
	}
	return remediationKinds[a.Step].backoffs[a.Times-1]
}

// attemptOf returns the remediation that a step is part of, with its metric. It is zero for other steps.
func attemptOf(c model.Cluster, step model.Step) model.Attempt {
	moveClients := func(name, reason string) model.Attempt {
		if reason == model.ForDefragmentation {
			return model.Attempt{}
		}
		return model.Attempt{Step: model.ClientsRemediation, Member: name, Before: 1 + countSlowInService(c, name)}
	}
	switch s := step.(type) {
	case model.RelieveLeader:
		return model.Attempt{Step: model.LeaderRemediation, Member: s.From.Name, Before: 1}
	case model.WithholdClients:
		return moveClients(s.Name, s.Reason)
	case model.BeginRestart: // it may have waited for long, and most clients move only now
		m, _ := c.FindMember(s.Name)
		return moveClients(s.Name, m.WithheldReason)
	case model.Defragment:
		m, _ := c.FindMember(s.Member.Name)
		return model.Attempt{Step: model.DefragRemediation, Member: m.Name, Before: m.DBSize}
	case model.CompactTwice:
		if c.History.RehashingMember == "" {
			return model.Attempt{} // it only prevents a full hash, so no metric can improve
		}
		return model.Attempt{Step: model.HashingRemediation, Member: c.History.MemberWithoutHash, Before: 1}
	case model.LeadForHash:
		return model.Attempt{Step: model.HashingRemediation, Member: s.To.Name, Before: 1}
	case model.Compact, model.CompactEarly:
		if last := c.LastAttempt(model.CompactionRemediation); last.Step != "" && last.Ago < c.History.Since {
			return model.Attempt{} // the call is repeated after a timeout, and etcd may have freed the space already
		}
		return model.Attempt{Step: model.CompactionRemediation, Before: model.DataSize(c)}
	default:
		return model.Attempt{}
	}
}

// countSlowInService counts the slow members in the client Service, except the drained one. If that one is slow again after its return,
// draining it still helped.
func countSlowInService(c model.Cluster, except string) int64 {
	return int64(c.Count(func(m model.Member) bool {
		return m.Name != except && hasSlowDiskOrNetwork(m) && model.IsStaying(m) && !model.IsWithheld(m)
	}))
}

// judgeAttempt returns the current value of the metric, and the outcome.
func judgeAttempt(c model.Cluster, a model.Attempt) (int64, model.Outcome) {
	isLastAttempt := a.Times >= maxAttempts(a.Step) && a.Ago >= backoffOf(a)
	switch a.Step {
	case model.LeaderRemediation:
		leader, _ := c.FirstMember(model.IsLeader)
		if !hasSlowDiskOrNetwork(leader) {
			return 0, outcomeIf(leader.Leader() && a.Ago >= slownessWindow, model.Helped)
		}
		return 1, outcomeIf(leader.Name != a.Member || isLastAttempt, model.NoEffect)
	case model.ClientsRemediation:
		slow := countSlowInService(c, a.Member)
		if slow < a.Before {
			return slow, outcomeIf(a.Ago >= slownessWindow, model.Helped)
		}
		return slow, model.NoEffect
	case model.HashingRemediation:
		if c.History.RehashingMember == "" {
			return 0, outcomeIf(a.Ago >= slownessWindow, model.Helped)
		}
		return 1, outcomeIf(isLastAttempt, model.NoEffect)
	case model.DefragRemediation:
		return judgeDefragmentation(c, a, isLastAttempt)
	default:
		return judgeCompaction(c, a)
	}
}

// judgeCompaction returns the size of the data, and the outcome. A compaction has helped if that size has fallen.
func judgeCompaction(c model.Cluster, a model.Attempt) (int64, model.Outcome) {
	used := model.DataSize(c)
	if used < a.Before {
		return used, outcomeIf(used > 0, model.Helped)
	}
	return used, outcomeIf(a.Ago >= CountingTimeout+model.TimeToRead(a.Before), model.NoEffect)
}

// judgeDefragmentation returns the database size and the outcome, which is pending until the member is healthy again.
func judgeDefragmentation(c model.Cluster, a model.Attempt, isLastAttempt bool) (int64, model.Outcome) {
	m, exists := c.FindMember(a.Member)
	switch {
	case exists && !m.Healthy():
		return 0, model.OutcomePending
	case exists && m.DBSize < a.Before:
		return m.DBSize, model.Helped
	case m.Container.WasOOMKilled && m.UpFor < a.Ago:
		return m.DBSize, model.OOMKilled
	}
	return m.DBSize, outcomeIf(isLastAttempt || len(c.Alarms) == 0, model.NoEffect)
}

func outcomeIf(isKnown bool, o model.Outcome) model.Outcome {
	if isKnown {
		return o
	}
	return model.OutcomePending
}

// isResolved reports whether the metric of a failed attempt has improved by other means.
func isResolved(c model.Cluster, a model.Attempt) bool {
	if a.Step == model.DefragRemediation && len(c.Alarms) == 0 {
		return true
	}
	_, now := judgeAttempt(c, a)
	return now == model.Helped
}

// ReportAttempt says what has not helped, and what a user can do.
func ReportAttempt(a model.Attempt) string {
	const findLoad = "look for a busy client with kubectl etcd top CLUSTER --clients, or give the members more CPU or faster disks"
	switch {
	case a.Step == model.LeaderRemediation:
		return fmt.Sprintf("transferring leadership away from %s did not help, so the operator will not transfer it again: %s", a.Member,
			findLoad)
	case a.Step == model.ClientsRemediation:
		return fmt.Sprintf("another member became slow after clients were moved off %s, so the operator will not move them again: %s", a.Member,
			findLoad)
	case a.Step == model.HashingRemediation:
		return fmt.Sprintf("%s hashes its whole database at every compact hash check, which stalls its writes; "+
			"the operator gave up after %d remediation attempts: run kubectl etcd compact CLUSTER", a.Member, a.Times)
	case a.Outcome == model.OOMKilled:
		return fmt.Sprintf("%s was OOM-killed during defragmentation, so the operator will not retry: raise spec.resources.limits.memory, "+
			"or delete keys", a.Member)
	case a.Step == model.DefragRemediation:
		return fmt.Sprintf("%d defragmentations of %s freed no space, so the operator will not retry: check the etcd container log; raise "+
			"spec.storage.size or options.quotaBackendBytes, delete keys, or try again with kubectl etcd defrag CLUSTER", a.Times, a.Member)
	}
	return fmt.Sprintf("compaction freed none of the %d MiB in use: see what takes them with kubectl etcd usage CLUSTER, "+
		"or raise options.quotaBackendBytes", a.Before>>20)
}

// CountingTimeout limits the wait after a compaction for all members to report the freed space (see countFreeSpace), once one of them has.
// Meanwhile, the rules after "compact" in rules.go do not run.
const CountingTimeout = 3 * time.Minute
