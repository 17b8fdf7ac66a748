package plan

import (
	"fmt"
	"time"
)

// RemedyStep names a remediation. Its values appear in the status.
type RemedyStep string

const (
	leaderRemedy     RemedyStep = "MoveLeader"
	clientsRemedy    RemedyStep = "MoveClients"
	defragRemedy     RemedyStep = "Defragment"
	compactionRemedy RemedyStep = "Compact"
	hashingRemedy    RemedyStep = "EndHashing"
)

// slownessTrial is how long no other member may become slow for a remediation to count as successful. A routine measurement may take a
// third of that.
const slownessTrial = 15 * time.Minute

// remedyKinds says what differs between the remediations.
var remedyKinds = map[RemedyStep]struct {
	figure string          // the metric that the remediation should lower
	pauses []time.Duration // back-off after each attempt without an outcome, since the request may be lost; also limits the attempts
	rest   time.Duration   // cooldown after a failure, unless limits change: the load may be temporary
}{
	leaderRemedy:     {figure: "SlowLeaders", pauses: seconds(30, 30, 30), rest: time.Hour},
	clientsRemedy:    {figure: "SlowMembersInService", rest: time.Hour},
	defragRemedy:     {figure: "DatabaseBytes", pauses: seconds(10, 30, 120, 600, 10)}, // writes fail until it works
	compactionRemedy: {figure: "BytesInUse"},
	hashingRemedy:    {figure: "HashingMembers", pauses: seconds(5, 5, 5)},
}

func seconds(counts ...int) (all []time.Duration) {
	for _, n := range counts {
		all = append(all, time.Duration(n)*time.Second)
	}
	return all
}

// Figure names the metric that the step should lower.
func (s RemedyStep) Figure() string      { return remedyKinds[s].figure }
func (s RemedyStep) maxAttempts() int    { return len(remedyKinds[s].pauses) }
func (s RemedyStep) rest() time.Duration { return remedyKinds[s].rest }

func (a Attempt) pause() time.Duration {
	if a.Times < 1 || a.Times > a.Step.maxAttempts() {
		return 0
	}
	return remedyKinds[a.Step].pauses[a.Times-1]
}

// attemptOf returns the remediation that a step is part of, with its metric. It is zero for other steps.
func attemptOf(c Cluster, step Step) Attempt {
	moveClients := func(name, reason string) Attempt {
		if reason == forDefragmentation {
			return Attempt{}
		}
		return Attempt{Step: clientsRemedy, Member: name, Before: 1 + countSlowInService(c, name)}
	}
	switch s := step.(type) {
	case RelieveLeader:
		return Attempt{Step: leaderRemedy, Member: s.From.Name, Before: 1}
	case WithholdClients:
		return moveClients(s.Name, s.Reason)
	case BeginRestart: // it may have waited for long, and most clients move only now
		m, _ := c.findMember(s.Name)
		return moveClients(s.Name, m.Withheld)
	case Defragment:
		m, _ := c.findMember(s.Member.Name)
		return Attempt{Step: defragRemedy, Member: m.Name, Before: m.DBSize}
	case CompactTwice:
		if c.History.Rehashes == "" {
			return Attempt{} // it only prevents a full hash, so no metric can improve
		}
		return Attempt{Step: hashingRemedy, Member: c.History.LacksHash, Before: 1}
	case LeadForHash:
		return Attempt{Step: hashingRemedy, Member: s.To.Name, Before: 1}
	case Compact, CompactEarly:
		if last := c.lastAttempt(compactionRemedy); last.Step != "" && last.Ago < c.History.Since {
			return Attempt{} // the call is repeated after a timeout, and etcd may have freed the space already
		}
		return Attempt{Step: compactionRemedy, Before: dataSize(c)}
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
	isLastAttempt := a.Times >= a.Step.maxAttempts() && a.Ago >= a.pause()
	switch a.Step {
	case leaderRemedy:
		leader, _ := c.firstMember(isLeader)
		if !hasSlowDiskOrNetwork(leader) {
			return 0, outcomeIf(leader.Leader() && a.Ago >= slownessTrial, Helped)
		}
		return 1, outcomeIf(leader.Name != a.Member || isLastAttempt, NoEffect)
	case clientsRemedy:
		slow := countSlowInService(c, a.Member)
		if slow < a.Before {
			return slow, outcomeIf(a.Ago >= slownessTrial, Helped)
		}
		return slow, NoEffect
	case hashingRemedy:
		if c.History.Rehashes == "" {
			return 0, outcomeIf(a.Ago >= slownessTrial, Helped)
		}
		return 1, outcomeIf(isLastAttempt, NoEffect)
	case defragRemedy:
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

// hasTroubleEnded reports whether the metric of a failed attempt has improved by other means.
func hasTroubleEnded(c Cluster, a Attempt) bool {
	if a.Step == defragRemedy && len(c.Alarms) == 0 {
		return true
	}
	_, now := judgeAttempt(c, a)
	return now == Helped
}

// Report says what has not helped, and what a user can do.
func (a Attempt) Report() string {
	const findLoad = "look for a busy client with kubectl etcd top, or give the members more CPU or faster disks"
	switch {
	case a.Step == leaderRemedy:
		return fmt.Sprintf("transferring leadership away from %s did not help, so the operator will not transfer it again: %s", a.Member,
			findLoad)
	case a.Step == clientsRemedy:
		return fmt.Sprintf("another member became slow after clients were moved off %s, so the operator will not move them again: %s", a.Member,
			findLoad)
	case a.Step == hashingRemedy:
		return fmt.Sprintf("%s still hashes its whole database at every etcd corruption check, after %d attempts to fix that: "+
			"run kubectl etcd compact", a.Member, a.Times)
	case a.Outcome == OOMKilled:
		return fmt.Sprintf("%s was OOM-killed during defragmentation, so the operator will not retry: raise spec.resources.limits.memory, "+
			"or delete keys", a.Member)
	case a.Step == defragRemedy:
		return fmt.Sprintf("%d defragmentations of %s freed no space, so the operator will not retry: check the etcd container log; raise "+
			"spec.storage.size or options.quotaBackendBytes, delete keys, or try again with kubectl etcd defrag", a.Times, a.Member)
	}
	return fmt.Sprintf("compaction freed none of the %d MiB in use: delete keys, or raise options.quotaBackendBytes", a.Before>>20)
}
