package observe

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// setFindings sets the findings about m, which plan.Assess judges, and whether a user has requested its replacement.
func (s *State) setFindings(m *Member, p *model.Member, now time.Time) {
	p.Data = s.Marks()[p.Name]
	p.Findings = new(s.findingsOf(m, p, now))
	describeProbe(m, p)
	setPending(m, p)
	p.Unreachability = s.downtimeOf(m, now)
	asked := m.Object.Annotations[v1alpha2.AnnotationReplace]
	p.ReplacementRequested = !p.RemovalConfirmed() && !isNegative(asked)
}

// isNegative reports whether the value of an annotation is empty or cancels the request, such as "false" or "cancel".
func isNegative(value string) bool {
	return slices.Contains([]string{"", "false", "no", "off", "0", "cancel"}, strings.ToLower(strings.TrimSpace(value)))
}

// describeProbe explains a failed probe. plan uses the explanation only if no failure is known.
func describeProbe(m *Member, p *model.Member) {
	switch {
	case p.AccessDenied():
		p.Findings.ProbeProblem = accessProblem(p)
	case p.Healthy() || p.ShouldPause || p.RemovalConfirmed():
	case m.Probe.Status != nil && !p.Responded():
		p.Findings.ProbeProblem = fmt.Sprintf(
			"responds as member %x of cluster %x, but its member ID, cluster ID or volume is not the recorded one",
			m.Probe.Status.MemberID, m.Probe.Status.ClusterID)
	case !kube.IsReady(m.Pod):
		p.Findings.PodUnready = true
	default:
		p.Findings.ProbeProblem = probeFailure(m)
		if p.Slow != "" {
			p.Findings.ProbeProblem += ", and has " + p.Slow.Explain()
		}
	}
}

func accessProblem(p *model.Member) string {
	if p.DistrustsOperator() {
		return errOperatorDistrusted.Error()
	}
	if p.Access == model.AuthTimedOut {
		return "authentication timed out: the member is overloaded, or has no quorum"
	}
	return "it rejects the operator's credentials"
}

// ProblemNoResponse is the problem of a member whose probe failed without a known cause.
const ProblemNoResponse = "does not answer"

func probeFailure(m *Member) string {
	if errors.Is(m.Probe.Err, errForeignEtcd) {
		return m.Probe.Err.Error()
	}
	if m.Probe.Status != nil {
		return "read request timed out"
	}
	return ProblemNoResponse
}

// isUnresponsive reports whether a member neither responded nor rejected the operator's credentials.
func isUnresponsive(p *model.Member) bool { return !p.Responded() && !p.AccessDenied() }

// findingsOf collects the evidence against m.
func (s *State) findingsOf(m *Member, p *model.Member, now time.Time) (all model.Findings) {
	all.Comparison = s.comparisonFinding(p)
	if m.Object.Status.Failure != nil {
		all.Record = s.recordedFinding(m, now)
	}
	switch {
	case p.RecordedVoter && m.PVC != nil && m.PVC.DeletionTimestamp != nil:
		all.Volume.Reason = v1alpha2.FailureVolumeTerminating
		all.Volume.Message = "PVC " + m.PVC.Name + " is terminating, and will be deleted when the Pod stops"
	case s.isUnrecordedVoter(m, p):
		all.Volume.Reason = v1alpha2.FailureDataLost
		all.Volume.Message = "etcd lists it as a voter that has run, but no volume is known to hold its data"
	}
	if m.UnheardByLeader && isRunning(m.Pod) {
		all.Leader = model.Finding{
			Reason: v1alpha2.FailureUnreachable, Message: "neither the operator nor the leader can reach it",
			Unheard: true, NodeLossGrace: intent.NodeLossGracePeriod(s.Cluster),
			// Count at most the time since etcd started: the member may just have left a node that was down.
			SeenFor: min(s.unheardFor(m, now), runningFor(m.Pod, runningEtcdOf(m.Pod), now)),
		}
		if !ptr.Deref(memberpod.EtcdStatus(m.Pod).Started, true) { // its startup probe has not passed
			all.Leader.OpeningDBSize = databaseSize(s.Cluster, s.Members)
		}
	}
	if p.Stuck != "" && !p.Healthy() {
		all.Rounds = model.Finding{Reason: v1alpha2.FailureNotServing, Message: p.Stuck.Explain()} // from the measurement rounds
	}
	return all
}

// isQuotaFull reports whether a ResourceQuota is the cause of a failure.
func isQuotaFull(f *v1alpha2.MemberFailure) bool {
	return f != nil && f.Reason == v1alpha2.FailurePodRefused && kube.QuotaExceeded.IsIn(f.Message)
}

// lacksCapacity reports whether a member could start if another one left. A PVC quota does not count, because the PVC of a removed member
// is retained for a while.
func lacksCapacity(f *v1alpha2.MemberFailure) bool {
	return f.Reason == v1alpha2.FailureUnschedulable || (isQuotaFull(f) && !kube.PVCsCounted.IsIn(f.Message))
}

// isUnrecordedVoter reports whether only etcd's member list says that m votes. This happens when a user applies a
// saved EtcdMember without its volume, or when a member's status and volume are lost together.
func (s *State) isUnrecordedVoter(m *Member, p *model.Member) bool {
	votes := s.Cluster.Status.ClusterID != "" && p.Role == model.Voter && m.Entry != nil && !p.NeverServed
	return votes && m.Pod == nil && !p.StartGranted && !p.Recorded &&
		!intent.IsRecreated(m.Object) && (m.PVC == nil || m.PVC.Annotations[v1alpha2.AnnotationMemberID] == "")
}

// recordedFinding returns the failure that the member controller recorded.
func (s *State) recordedFinding(m *Member, now time.Time) model.Finding {
	failure := m.Object.Status.Failure
	hasNoProcess := m.Pod == nil || m.Pod.Spec.NodeName == "" // so the leader cannot hear it
	f := model.Finding{
		Reason: failure.Reason, Message: failure.Message, Times: int(failure.Times), Conclusive: failure.Proven,
		LacksRoom: lacksCapacity(failure),
		Unheard:   m.UnheardByLeader || hasNoProcess, NodeLossGrace: intent.NodeLossGracePeriod(s.Cluster),
	}
	isOfOlderSpec := failure.Reason == v1alpha2.FailurePodRefused && m.Object.Status.ObservedGeneration != m.Object.Generation
	if failure.Since != nil && !isOfOlderSpec {
		f.SeenFor = timeSince(failure.Since.Time, now)
		f.MajorityDataMatches = s.dataAgreedSince(failure.Since.Time)
	}
	return f
}

// unheardFor returns for how long neither the operator nor the leader has reached m, according to the status.
func (s *State) unheardFor(m *Member, now time.Time) time.Duration {
	if since := summaryOf(s.Cluster, m).MissedSince; since != nil {
		return timeSince(since.Time, now)
	}
	return 0
}

// comparisonFinding reports a voter that a majority has outvoted, and a learner with wrong data, which no comparison can clear.
func (s *State) comparisonFinding(p *model.Member) model.Finding {
	if p.Data.Trust != copies.Outvoted && (!p.Data.IsWrong() || p.Role != model.Learner) {
		return model.Finding{}
	}
	f := model.Finding{Reason: v1alpha2.FailureDataDiverged, Message: p.Data.Explain()}
	if check := s.Cluster.Status.Consistency; check != nil && slices.Contains(check.Diverged, FormatID(p.ID)) {
		f.Message = check.Message
	}
	return f
}

func (s *State) dataAgreedSince(since time.Time) bool {
	check := s.Cluster.Status.Consistency
	return check != nil && check.Verdict == v1alpha2.ConsistencyAgreed && check.CheckedAt.After(since)
}

// dataAgrees reports whether a comparison covered exactly the voters that are listed now, and found the same data on
// all of them. While a CORRUPT alarm is active, only a comparison that began after the alarm was seen counts.
func (s *State) dataAgrees() bool {
	check := s.Cluster.Status.Consistency
	since := s.Cluster.Status.CorruptSince
	if check == nil || s.MemberList == nil || check.Verdict != v1alpha2.ConsistencyAgreed ||
		(s.hasCorruptAlarm() && (since == nil || !check.CheckedAt.After(since.Time))) {
		return false
	}
	voters := 0
	for _, e := range s.MemberList.Members {
		if e.Learner {
			continue
		}
		voters++
		if !slices.Contains(check.Compared, FormatID(e.ID)) {
			return false
		}
	}
	return voters == len(check.Compared)
}

// setNodeAndVolume sets where m runs, whether its node is off, whether a quota prevents its volume, and whether its volume is annotated
// with a member ID.
func (s *State) setNodeAndVolume(m *Member, p *model.Member) {
	s.setPlacement(m, p)
	f := m.Object.Status.Failure
	p.NodeOff = f != nil && f.NodeOff
	p.LacksVolumeQuota = m.PVC == nil && m.Object.Spec.Storage.Medium != v1alpha2.StorageMediumMemory && isQuotaFull(f)
	p.VolumeRecordsVote = hasMemberIDOnPVC(m)
}

func hasMemberIDOnPVC(m *Member) bool {
	return m.PVC != nil && m.PVC.Annotations[v1alpha2.AnnotationMemberID] != ""
}

// setReplacementPolicy sets the limits for replacements, and the replacements of the last hour.
func (s *State) setReplacementPolicy(c *plan.Facts, now time.Time) {
	policy := s.Cluster.Spec.MemberReplacement
	c.ManualReplacement = policy.Mode == v1alpha2.ReplacementManual
	c.MoveOnDrain = policy.MoveOnDrain
	c.NodeLossGrace = intent.NodeLossGracePeriod(s.Cluster)
	c.MaxReplacementsPerHour = 5
	if policy.MaxPerHour != nil {
		c.MaxReplacementsPerHour = int(*policy.MaxPerHour)
	}
	c.RecentReplacements = s.recentReplacements(now)
}

// setVolumes describes the orphaned and the set-aside PVCs, and their retention. Terminating PVCs do not count.
func (s *State) setVolumes(c *plan.Facts, now time.Time) {
	for _, pvc := range s.Orphans {
		name := pvc.Labels[v1alpha2.LabelMember]
		if pvc.DeletionTimestamp == nil && s.isMemberName(name, pvc) {
			c.Orphans = append(c.Orphans, model.Orphan{
				Volume: pvc.Name, Member: name, Voter: pvc.Annotations[v1alpha2.AnnotationMemberID] != "",
			})
		}
	}
	c.KeepSetAsideFor = 24 * time.Hour
	if ttl := s.Cluster.Spec.Storage.ReplacedVolumeTTLSeconds; ttl != nil {
		c.KeepSetAsideFor = time.Duration(*ttl) * time.Second
	}
	policy := s.Cluster.Spec.Storage.PersistentVolumeClaimRetentionPolicy
	c.KeepRemovedVolumes = policy != nil && policy.WhenScaled == v1alpha2.VolumeRetain
	c.WrongOwners = s.wrongOwners()
	for _, pvc := range s.SetAside {
		kept := pvc.Labels[v1alpha2.LabelSetAside] == v1alpha2.SetAsideScaledDown || identity.IsCopy(pvc)
		if pvc.DeletionTimestamp == nil && !kept {
			c.SetAside = append(c.SetAside, model.SetAsideVolume{
				Volume: pvc.Name, Since: timeSince(storage.SetAsideAt(pvc), now), Empty: pvc.Annotations[v1alpha2.AnnotationEmpty] == "true",
				ComparedSince: pvc.Annotations[v1alpha2.AnnotationSetAsideAt] != "" && s.dataAgreedSince(storage.SetAsideAt(pvc)) &&
					s.dataAgrees(),
			})
		}
	}
}

// isMemberName reports whether name, from the label of an orphaned volume, is the name that this cluster gives to the member with the
// volume's ordinal. For volumes from version 0.5 of the operator, any name is accepted.
func (s *State) isMemberName(name string, pvc *corev1.PersistentVolumeClaim) bool {
	return name == identity.MemberName(s.Cluster.Name, s.Cluster.UID, Ordinal(pvc)) || storage.IsInheritedPVC(pvc)
}

// setAlarms sets the alarms that any responding member reports, and whether the members' data agrees.
func (s *State) setAlarms(c *plan.Facts) {
	c.DataAgrees = s.dataAgrees()
	for answer := range s.probes {
		if answer.Status == nil {
			continue
		}
		c.DBSize = max(c.DBSize, answer.Status.DBSize)
		for _, a := range answer.Status.Alarms {
			alarm := model.Alarm{ID: a.MemberID, Corrupt: a.Type == etcd.AlarmCorrupt}
			if !slices.Contains(c.Alarms, alarm) {
				c.Alarms = append(c.Alarms, alarm)
			}
		}
	}
}

// hasCorruptAlarm reports whether a member reports a CORRUPT alarm.
func (s *State) hasCorruptAlarm() bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool {
		return m.Probe.Status != nil &&
			slices.ContainsFunc(m.Probe.Status.Alarms, func(a etcd.Alarm) bool { return a.Type == etcd.AlarmCorrupt })
	})
}
