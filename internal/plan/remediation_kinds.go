package plan

import (
	"fmt"
	"time"
)

// RemediationStep names a remediation. Its values appear in the status.
type RemediationStep string

const (
	leaderRemediation     RemediationStep = "MoveLeader"
	clientsRemediation    RemediationStep = "MoveClients"
	defragRemediation     RemediationStep = "Defragment"
	compactionRemediation RemediationStep = "Compact"
	hashingRemediation    RemediationStep = "EndHashing"
)

// slownessWindow is how long no other member may become slow for a remediation to count as successful. It is long because an idle cluster
// is measured only every five minutes.
const slownessWindow = 15 * time.Minute

// remediationKinds says what differs between the remediations.
var remediationKinds = map[RemediationStep]struct {
	metric   string          // the metric that the remediation should lower
	backoffs []time.Duration // back-off after each attempt without an outcome, since the request may be lost; also limits the attempts
	cooldown time.Duration   // cooldown after a failure, unless limits change: the load may be temporary
}{
	leaderRemediation:     {metric: "SlowLeaders", backoffs: seconds(30, 30, 30), cooldown: time.Hour},
	clientsRemediation:    {metric: "SlowMembersInService", cooldown: time.Hour},
	defragRemediation:     {metric: "DatabaseBytes", backoffs: seconds(10, 30, 120, 600, 10)}, // writes fail until it works
	compactionRemediation: {metric: "BytesInUse"},
	hashingRemediation:    {metric: "HashingMembers", backoffs: seconds(5, 5, 5)},
}

func seconds(counts ...int) (all []time.Duration) {
	for _, n := range counts {
		all = append(all, time.Duration(n)*time.Second)
	}
	return all
}

// Metric names the metric that the step should lower.
func (s RemediationStep) Metric() string          { return remediationKinds[s].metric }
func (s RemediationStep) maxAttempts() int        { return len(remediationKinds[s].backoffs) }
func (s RemediationStep) cooldown() time.Duration { return remediationKinds[s].cooldown }

func (a Attempt) backoff() time.Duration {
	if a.Times < 1 || a.Times > a.Step.maxAttempts() {
		return 0
	}
	return remediationKinds[a.Step].backoffs[a.Times-1]
}

// attemptOf returns the remediation that a step is part of, with its metric. It is zero for other steps.
func attemptOf(c Cluster, step Step) Attempt {
	moveClients := func(name, reason string) Attempt {
		if reason == forDefragmentation {
			return Attempt{}
		}
		return Attempt{Step: clientsRemediation, Member: name, Before: 1 + countSlowInService(c, name)}
	}
	switch s := step.(type) {
	case RelieveLeader:
		return Attempt{Step: leaderRemediation, Member: s.From.Name, Before: 1}
	case WithholdClients:
		return moveClients(s.Name, s.Reason)
	case BeginRestart: // it may have waited for long, and most clients move only now
		m, _ := c.findMember(s.Name)
		return moveClients(s.Name, m.WithheldReason)
	case Defragment:
		m, _ := c.findMember(s.Member.Name)
		return Attempt{Step: defragRemediation, Member: m.Name, Before: m.DBSize}
	case CompactTwice:
		if c.History.RehashingMember == "" {
			return Attempt{} // it only prevents a full hash, so no metric can improve
		}
		return Attempt{Step: hashingRemediation, Member: c.History.MemberWithoutHash, Before: 1}
	case LeadForHash:
		return Attempt{Step: hashingRemediation, Member: s.To.Name, Before: 1}
	case Compact, CompactEarly:
		if last := c.lastAttempt(compactionRemediation); last.Step != "" && last.Ago < c.History.Since {
			return Attempt{} // the call is repeated after a timeout, and etcd may have freed the space already
		}
		return Attempt{Step: compactionRemediation, Before: dataSize(c)}
	default:
		return Attempt{}
	}
}

// countSlowInService counts the slow members in the client Service, except the drained one. If that one is slow again after its return,
// draining it still helped.
func countSlowInService(c Cluster, except string) int64 {
	return int64(c.count(func(m Member) bool {
		return m.Name != except && hasSlowDiskOrNetwork(m) && isStaying(m) && !isWithheld(m)
	}))
}

// judgeAttempt returns the current value of the metric, and the outcome.
func judgeAttempt(c Cluster, a Attempt) (int64, Outcome) {
	isLastAttempt := a.Times >= a.Step.maxAttempts() && a.Ago >= a.backoff()
	switch a.Step {
	case leaderRemediation:
		leader, _ := c.firstMember(isLeader)
		if !hasSlowDiskOrNetwork(leader) {
			return 0, outcomeIf(leader.Leader() && a.Ago >= slownessWindow, Helped)
		}
		return 1, outcomeIf(leader.Name != a.Member || isLastAttempt, NoEffect)
	case clientsRemediation:
		slow := countSlowInService(c, a.Member)
		if slow < a.Before {
			return slow, outcomeIf(a.Ago >= slownessWindow, Helped)
		}
		return slow, NoEffect
	case hashingRemediation:
		if c.History.RehashingMember == "" {
			return 0, outcomeIf(a.Ago >= slownessWindow, Helped)
		}
		return 1, outcomeIf(isLastAttempt, NoEffect)
	case defragRemediation:
		return judgeDefragmentation(c, a, isLastAttempt)
	default:
		if used := dataSize(c); used < a.Before {
			return used, outcomeIf(used > 0, Helped)
		}
		return dataSize(c), outcomeIf(a.Ago >= countingTimeout+timeToRead(a.Before), NoEffect)
	}
}

// judgeDefragmentation returns the database size and the outcome, which is pending until the member is healthy again.
func judgeDefragmentation(c Cluster, a Attempt, isLastAttempt bool) (int64, Outcome) {
	m, exists := c.findMember(a.Member)
	switch {
	case exists && !m.Healthy():
		return 0, OutcomePending
	case exists && m.DBSize < a.Before:
		return m.DBSize, Helped
	case m.Container.WasOOMKilled && m.UpFor < a.Ago:
		return m.DBSize, OOMKilled
	}
	return m.DBSize, outcomeIf(isLastAttempt || len(c.Alarms) == 0, NoEffect)
}

func outcomeIf(isKnown bool, o Outcome) Outcome {
	if isKnown {
		return o
	}
	return OutcomePending
}

// isResolved reports whether the metric of a failed attempt has improved by other means.
func isResolved(c Cluster, a Attempt) bool {
	if a.Step == defragRemediation && len(c.Alarms) == 0 {
		return true
	}
	_, now := judgeAttempt(c, a)
	return now == Helped
}

// Report says what has not helped, and what a user can do.
func (a Attempt) Report() string {
	const findLoad = "look for a busy client with kubectl etcd top CLUSTER --clients, or give the members more CPU or faster disks"
	switch {
	case a.Step == leaderRemediation:
		return fmt.Sprintf("transferring leadership away from %s did not help, so the operator will not transfer it again: %s", a.Member,
			findLoad)
	case a.Step == clientsRemediation:
		return fmt.Sprintf("another member became slow after clients were moved off %s, so the operator will not move them again: %s", a.Member,
			findLoad)
	case a.Step == hashingRemediation:
		return fmt.Sprintf("%s hashes its whole database at every compact hash check, which stalls its writes; "+
			"the operator gave up after %d remediation attempts: run kubectl etcd compact CLUSTER", a.Member, a.Times)
	case a.Outcome == OOMKilled:
		return fmt.Sprintf("%s was OOM-killed during defragmentation, so the operator will not retry: raise spec.resources.limits.memory, "+
			"or delete keys", a.Member)
	case a.Step == defragRemediation:
		return fmt.Sprintf("%d defragmentations of %s freed no space, so the operator will not retry: check the etcd container log; raise "+
			"spec.storage.size or options.quotaBackendBytes, delete keys, or try again with kubectl etcd defrag CLUSTER", a.Times, a.Member)
	}
	return fmt.Sprintf("compaction freed none of the %d MiB in use: see what takes them with kubectl etcd usage CLUSTER, "+
		"or raise options.quotaBackendBytes", a.Before>>20)
}
