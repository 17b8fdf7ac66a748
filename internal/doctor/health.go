package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// isRunning reports whether the members were reached, and the cluster is neither paused nor a standby.
func (s *Subject) isRunning() bool {
	return s.State != nil && s.PlannerInput.Want > 0 && !intent.IsStandby(s.Cluster)
}

// unavailable finds a cluster that does not serve. Like each function in Checks, it returns a description of what it has found, or "".
func unavailable(s *Subject) string {
	if s.PlannerInput.ServesOldClients() {
		return ""
	}
	if available := plan.Available(s.PlannerInput); s.isRunning() && !available.Holds && availabilityUnknown(s) == "" {
		return available.Message
	}
	return ""
}

func availabilityUnknown(s *Subject) string {
	if s.isRunning() && (s.PlannerInput.IsQuorumUnknown() || s.PlannerInput.IsAccessDenied()) {
		return plan.Available(s.PlannerInput).Message
	}
	return ""
}

// memberDown finds unhealthy voters. It leaves out those that are only restarting and have no known problem.
func memberDown(s *Subject) string {
	var found []string
	for _, m := range s.PlannerInput.Members {
		switch {
		case !s.isRunning() || m.Role != model.Voter:
		case m.Stuck != "" && m.LossReason == "": // a stuck member may still serve a single read
			found = append(found, whyNotServing(m.Name, m.Stuck))
		case m.Healthy():
		case m.Problem != "":
			found = append(found, m.Name+" ("+m.Problem+")")
		case !isRestarting(m):
			found = append(found, m.Name)
		}
	}
	return notHealthy(found)
}

func isRestarting(m model.Member) bool {
	isStartingUp := m.Starting && !m.WasReady()
	return m.Stopping() || m.PodOutdated || isStartingUp
}

func notHealthy(members []string) string {
	if len(members) == 0 {
		return ""
	}
	return "these members are not healthy: " + strings.Join(members, ", ")
}

func whyNotServing(member string, cause fitness.Cause) string {
	return fmt.Sprintf("%s (%s: %s)", member, v1alpha2.FailureNotServing, cause.Explain())
}

func noReadySpare(s *Subject) string {
	if spare := lifecycle.SpareReady(s.PlannerInput); s.isRunning() && !spare.Holds {
		return spare.Message
	}
	return ""
}

func alarmRaised(s *Subject) string {
	var raised []string
	for _, a := range s.PlannerInput.Alarms {
		name := "NOSPACE"
		if a.Corrupt {
			name = "CORRUPT"
		}
		if !slices.Contains(raised, name) {
			raised = append(raised, name)
		}
	}
	return strings.Join(raised, ", ")
}

func operatorAbsent(s *Subject) string {
	switch {
	case s.OperatorAbsentFor > 365*24*time.Hour: // the plugin passes the longest possible duration if no operator is installed
		return "no operator was found"
	case s.OperatorAbsentFor > 0:
		return fmt.Sprintf("the operator was last active %s ago", apiduration.HumanDuration(s.OperatorAbsentFor))
	}
	return ""
}

func specNotMet(s *Subject) string {
	if c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionStalled); c != nil && c.Status == metav1.ConditionTrue {
		return c.Message
	}
	return cmp.Or(s.messageOf(v1alpha2.ConditionAuthReady, v1alpha2.ReasonCredentialsMissing), awaitsNode(s.PlannerInput))
}

func writeRefused(s *Subject) string {
	return s.messageOf(v1alpha2.ConditionWriteRefused, reasons.WriteRefused)
}

func downgradeNotAllowed(s *Subject) string {
	return s.messageOf(v1alpha2.ConditionUpgradeReady, reasons.DowngradeNotAllowed)
}

// messageOf returns the message of a condition of the cluster if that has the reason, or "".
func (s *Subject) messageOf(condition, reason string) string {
	if c := meta.FindStatusCondition(s.Cluster.Status.Conditions, condition); c != nil && c.Reason == reason {
		return c.Message
	}
	return ""
}

func clusterMissing(s *Subject) string {
	if len(s.Dangling) == 0 {
		return ""
	}
	return "there is no such EtcdCluster, but these objects name it: " + strings.Join(s.Dangling, ", ")
}

// awaitsNode finds a Pod without a node that blocks a rollout or a new member. That need not set Stalled, because a node may still come.
func awaitsNode(c model.Cluster) string {
	const patience = 30 * time.Second
	if pod := c.StartupCheck.Pod; pod.Current && pod.SchedulerMessage != "" && pod.Age >= patience {
		return "the rollout waits, because the startup check Pod is unschedulable: " + pod.SchedulerMessage
	}
	for _, m := range c.Members {
		isJoining := m.Role != model.Voter // memberDown reports voters
		if isJoining && m.LacksCapacity && !m.Pending && m.UnreadyFor >= patience {
			return fmt.Sprintf("the new member %s cannot start (%s)", m.Name, m.Problem)
		}
	}
	return ""
}

func oneMember(s *Subject) string {
	if s.PlannerInput.Want == 1 && s.PlannerInput.Join == nil {
		return "the cluster has one member"
	}
	return ""
}

func twoMembers(s *Subject) string {
	if s.PlannerInput.Want == 2 {
		return "the cluster has two members"
	}
	return ""
}

func evenSize(s *Subject) string {
	if n := s.PlannerInput.Want; n > 2 && n%2 == 0 {
		return fmt.Sprintf("a cluster of %d members tolerates no more failures than one of %d", n, n-1)
	}
	return ""
}

// sharedNode finds a node with so many members that its failure would cost the quorum.
func sharedNode(s *Subject) string {
	return s.crowded("node", func(node string) string { return node })
}

func sharedZone(s *Subject) string {
	zones := map[string]bool{}
	for _, zone := range s.Zones {
		zones[zone] = true
	}
	if len(zones) < 2 {
		return "" // members cannot be anywhere else
	}
	return s.crowded("zone", func(node string) string { return s.Zones[node] })
}

// crowded finds a node or zone with more members than the cluster can lose. domainOf maps the name of a node to that node or to its zone.
func (s *Subject) crowded(kind string, domainOf func(node string) string) string {
	if !s.isRunning() || s.PlannerInput.Want < 3 {
		return ""
	}
	count := map[string]int{}
	for _, m := range s.State.Members {
		if m.Pod != nil && m.Pod.Spec.NodeName != "" && domainOf(m.Pod.Spec.NodeName) != "" {
			count[domainOf(m.Pod.Spec.NodeName)]++
		}
	}
	for name, n := range count {
		if n > quorum.Tolerance(len(s.State.Members)) {
			return fmt.Sprintf("%d of %d members are in %s %s", n, len(s.State.Members), kind, name)
		}
	}
	return ""
}

func operatorDisabled(s *Subject) string {
	if intent.IsDisabled(s.Cluster) {
		return "the operator changes nothing in this cluster, because an annotation disables it"
	}
	return ""
}

func manualReplacement(s *Subject) string {
	if s.PlannerInput.ManualReplacement {
		return "lost members are replaced only on request"
	}
	return ""
}

// noRoomToHeal finds a ResourceQuota without capacity for one more member.
func noRoomToHeal(s *Subject) string {
	for _, quota := range s.Quotas {
		needs := memberQuotaUsage(s.Cluster)
		for _, name := range slices.Sorted(maps.Keys(needs)) {
			hard, limited := quota.Status.Hard[name]
			left := hard.DeepCopy()
			need := needs[name]
			left.Sub(quota.Status.Used[name])
			if limited && !need.IsZero() && left.Cmp(need) < 0 {
				return fmt.Sprintf("the ResourceQuota %s has %s of %s %s left, and one more member needs %s", quota.Name, left.String(),
					hard.String(), name, need.String())
			}
		}
	}
	return ""
}

// memberQuotaUsage returns the resources that one more member needs, under every name that a ResourceQuota may use for them.
func memberQuotaUsage(c *v1alpha2.EtcdCluster) corev1.ResourceList {
	one := *apiresource.NewQuantity(1, apiresource.DecimalSI)
	needs := corev1.ResourceList{"pods": one, "count/pods": one}
	if c.Spec.Storage.Medium != v1alpha2.StorageMediumMemory {
		needs["persistentvolumeclaims"] = one
		needs["count/persistentvolumeclaims"] = one
		needs["requests.storage"] = intent.NewVolumeSize(c)
	}
	member := resource.Member(c, resource.MemberIntent{})
	var secrets int64
	for _, plane := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		if _, secured := intent.MemberTrust(member, plane); secured {
			secrets++
		}
	}
	needs["secrets"] = *apiresource.NewQuantity(secrets, apiresource.DecimalSI)
	needs["count/secrets"] = needs["secrets"]
	pod := resource.Pod(member, resource.PodIntent{})
	etcd := pod.Spec.Containers[0].Resources
	for name, limit := range etcd.Limits {
		needs["limits."+name] = limit
		// Without a request, Kubernetes uses the limit as the request.
		needs[name] = limit
		needs["requests."+name] = limit
	}
	for name, request := range etcd.Requests {
		needs[name] = request
		needs["requests."+name] = request
	}
	return needs
}

func remedyFailed(s *Subject) string {
	return strings.Join(lifecycle.FailedRemediations(s.PlannerInput), "; ")
}

func manyRestarts(s *Subject) string {
	if s.State == nil {
		return ""
	}
	var found []string
	for _, m := range s.State.Members {
		if m.Pod == nil {
			continue
		}
		for _, c := range m.Pod.Status.ContainerStatuses {
			if crashes := memberpod.Crashes(m.Pod, c); crashes >= 5 {
				found = append(found, fmt.Sprintf("the container %s of %s has restarted %d times", c.Name, m.Object.Name, crashes))
			}
		}
	}
	return strings.Join(found, "; ")
}

// faultyVersion finds members without the fixes of known data losses and security issues.
func faultyVersion(s *Subject) string {
	if faulty, better := advisedPatch(s); better != "" {
		return fmt.Sprintf("etcd %s has data loss or security bugs that are fixed in %s", faulty, better) + patchesNote(s)
	}
	return ""
}

// advisedPatch returns the version of a member that lacks important fixes, and the one that has them.
func advisedPatch(s *Subject) (faulty, better string) {
	for _, m := range s.Cluster.Status.Members {
		v, ok := etcdversion.Parse(m.Version)
		if !ok {
			continue
		}
		for _, minor := range etcdversion.Minors {
			if minor.Of.MinorString() == v.MinorString() && v.Patch < minor.AdvisedPatch {
				return v.String(), fmt.Sprintf("%s.%d", v.MinorString(), minor.AdvisedPatch)
			}
		}
	}
	return "", ""
}

func notSelected(s *Subject) string {
	if shard := s.Cluster.Status.Shard; shard != nil && shard.Owner == "" {
		return "no running installation of the operator selects this cluster"
	}
	return ""
}
