package model

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// MemberNames lists the names of members for a message.
func MemberNames(ms []Member) string {
	s := make([]string, len(ms))
	for i, m := range ms {
		s[i] = m.Name
	}
	return progress.JoinNames(s)
}

// MemberProblems returns the problems of members, to be appended to a message.
func MemberProblems(ms []Member) string {
	var s []string
	for _, m := range ms {
		if m.Problem != "" {
			s = append(s, m.Name+": "+m.Problem)
		}
	}
	if len(s) == 0 {
		return ""
	}
	return "; " + progress.JoinNames(s)
}

// Command returns a command of the plugin for this cluster, as users can paste it.
func (c Cluster) Command(name string, flags ...string) string {
	return strings.Join(append([]string{"kubectl etcd -n", c.Origin.Namespace, name, c.Origin.Name}, flags...), " ")
}

// ScaleCommand returns the command that sets spec.replicas.
func (c Cluster) ScaleCommand(replicas int) string {
	return fmt.Sprintf("kubectl -n %s scale etcdcluster/%s --replicas=%d", c.Origin.Namespace, c.Origin.Name, replicas)
}

// ResumeCommand returns the command that gives a paused cluster its previous size.
func (c Cluster) ResumeCommand() string {
	return c.ScaleCommand(cmp.Or(c.SizeBeforePause, c.Voters(), 1))
}

// DescribeFirst returns "NAME does" for the first member that matches, as in "b is being evicted". It returns "" if none does.
func (c Cluster) DescribeFirst(does string, isInTheWay func(Member) bool) string {
	if m, ok := c.FirstMember(isInTheWay); ok {
		return m.Name + " " + does
	}
	return ""
}

// RestoreCommand returns the command that starts the new cluster from a data source.
func (o PreviousClusterSigns) RestoreCommand(from string) string {
	return fmt.Sprintf("kubectl etcd -n %s restore %s --from %s --apply", o.Namespace, o.Name, from)
}

// RollbackMessage returns why members have their previous settings, to be appended to a message.
func (r Rollout) RollbackMessage() string {
	if r.FailureMessage == "" {
		return ""
	}
	return "; rolled back to the previous configuration, because the rollout failed: " + r.FailureMessage
}

// UnknownQuorumMessage explains why Cluster.IsQuorumUnknown is true.
func UnknownQuorumMessage(c Cluster) string {
	return fmt.Sprintf("cluster availability is unknown: %d of %d voters respond to the operator, but a majority of the Pods is ready%s",
		c.HealthyVoters(), c.Voters(), MemberProblems(c.Members))
}
