package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// Of returns the status of a cluster from an observation. It is pure.
func Of(o *remote.Observation) Cluster {
	s := Recorded(o.Cluster, o.At)
	s.Members = buildMembers(o)
	if o.State != nil {
		r, states := buildRollout(o, s.Operator)
		s.Rollout = r
		for i, state := range states {
			s.Members[i].Update = state
		}
	}
	s.Notes = append(s.Notes, operatorAbsentNote(o)...)
	if o.Unreachable != nil && s.Join.isLearning() { // a learner serves no clients, and only the operator reaches external members
		return s
	}
	if o.Unreachable != nil {
		s.Notes = append(s.Notes, fmt.Sprintf("cannot reach the members, so this is %s: %s",
			statusAge(s.StatusAgeSeconds), remote.ShortError(o.Unreachable)))
		return s
	}
	s.Source = Live
	s.Alarms = listAlarms(o)
	conditions := map[string]plan.TypedCondition{}
	for _, c := range plan.Conditions(o.PlannerInput, o.Decision) {
		conditions[c.Type] = c
	}
	spare := conditions[v1alpha2.ConditionSpareReady]
	s.Spare = Spare{spare.Holds, spare.Message}
	degraded := conditions[v1alpha2.ConditionDegraded].Holds || len(s.Alarms) > 0
	s.Health = healthOf(o.Cluster, conditions[v1alpha2.ConditionAvailable], degraded, summaryOf(o.Decision))
	s.Quorum = quorumOf(o.PlannerInput.Voters(), o.PlannerInput.HealthyVoters())
	s.adjustHealthForJoin()
	s.MembersReady = plan.CountMembers(o.PlannerInput).Ready
	s.Leader = ""
	if o.State.Leader() != nil {
		s.Leader = o.State.Leader().Object.Name
	}
	s.aggregateMembers(o)
	s.Expected = expectedInstead(s.Operator.Summary, summaryOf(o.Decision))
	s.Notes = append(s.Notes, buildNotes(o, s.StatusAgeSeconds)...)
	return s
}

// expectedInstead returns the decision that the plugin has computed if the operator has reported a different one, otherwise nil.
func expectedInstead(reported, computed Summary) *Summary {
	agrees := computed.Reason == reported.Reason && computed.Outlook == reported.Outlook
	if agrees || reported.followsFromMeasurements() {
		return nil
	}
	return &computed
}

// Recorded returns the status that the operator has recorded in the EtcdCluster.
func Recorded(c *v1alpha2.EtcdCluster, now time.Time) Cluster {
	st := &c.Status
	secured := intent.StageOf(c, identity.ClientPlane) != v1alpha2.TLSPlain
	if len(st.Members) == 0 && st.ClusterID == "" { // no member exists yet, and the first ones start as the spec says
		secured, _ = intent.WantsTLS(c, identity.ClientPlane)
	}
	s := Cluster{
		APIVersion: cli.Schema, Kind: "ClusterStatus",
		Name: c.Name, Namespace: c.Namespace,
		Source: FromStatus, StatusAgeSeconds: statusAgeSeconds(c, now),
		MembersDesired: remote.DesiredMembers(c), MembersReady: int(st.ReadyMembers),
		Version: cmp.Or(st.Version, intent.WantedVersion(c)), ClusterID: st.ClusterID, Leader: st.Leader,
		Endpoint: intent.ServiceURL(c, secured), Access: accessOf(c),
		Operator: PublishedSummary(c),
		Recovery: observe.SummarizeRequest(c), Standby: st.Standby,
		SplitBrain: intent.MessageWith(c, v1alpha2.ConditionTwoPrimaries, v1alpha2.ReasonFormerPrimaryRuns),
		AccessKept: intent.MessageWith(c, v1alpha2.ConditionAuthReady, v1alpha2.ReasonAccessKept),
		Members:    []Member{}, Spare: recordedSpare(st),
	}
	if last := st.LastSnapshot; last != nil {
		s.LastSnapshot = &LastSnapshot{
			Name: last.Name, AgeSeconds: max(int64(now.Sub(last.CompletedAt.Time).Seconds()), 0), SizeBytes: last.SizeBytes,
			Revision: last.Revision, Verified: last.Verified,
		}
	}
	missing := intent.MessageWith(c, v1alpha2.ConditionTLSReady, v1alpha2.ReasonSecretMissing)
	if missing != "" && !strings.Contains(s.Operator.Message, missing) { // the operator reports only what is most urgent
		s.Notes = append(s.Notes, missing)
	}
	if withheld := intent.MessageWith(c, v1alpha2.ConditionUpgradeReady, reasons.DowngradeNotAllowed); withheld != "" {
		s.Notes = append(s.Notes, withheld)
	}
	s.Backup = backupOf(c, now)
	s.Risks = c.Status.Risks
	s.BackupMissing = slices.Contains(s.Risks, "NoBackup")
	voters, healthy := 0, 0
	for i := range st.Members {
		m := recordedMember(&st.Members[i], st.Leader)
		s.Members = append(s.Members, m)
		for _, a := range m.Alarms {
			s.Alarms = append(s.Alarms, a+" on "+m.Name)
		}
		if st.Members[i].Role == v1alpha2.MemberRoleVoter {
			voters++
			if m.Healthy {
				healthy++
			}
		}
		if d := m.Database; d != nil && (s.Database == nil || d.SizeBytes > s.Database.SizeBytes) {
			s.Database = &Database{SizeBytes: d.SizeBytes, InUseBytes: d.InUseBytes, QuotaBytes: configuredQuota(c)}
		}
	}
	s.Quorum = quorumOf(voters, healthy)
	s.Rollout = recordedRollout(intent.WithWantedVersion(c), s.Operator)
	s.Patches = describePatches(c, now)
	s.Health = recordedHealth(c, len(s.Alarms) > 0, s.Operator.Summary)
	s.Slow = recordedSlowness(c)
	s.setJoin(c)
	return s
}

func quorumOf(voters, healthy int) Quorum {
	q := Quorum{Voters: voters, Healthy: healthy}
	if voters > 0 {
		q.MustAgree = quorum.Size(voters)
		q.MayFail = max(healthy-q.MustAgree, 0)
	}
	return q
}

func configuredQuota(c *v1alpha2.EtcdCluster) int64 {
	return intent.Quota(c.Spec.Options, intent.NewVolumeSize(c))
}

// statusAgeSeconds returns the age of the recorded status. The API server keeps the time of its last change in managedFields.
func statusAgeSeconds(c *v1alpha2.EtcdCluster, now time.Time) *int64 {
	var last time.Time
	for _, f := range c.ManagedFields {
		if f.Subresource == "status" && f.Time != nil && f.Time.After(last) {
			last = f.Time.Time
		}
	}
	if last.IsZero() {
		return nil
	}
	return new(max(int64(now.Sub(last)/time.Second), 0))
}

// PublishedSummary returns the operator's last decision, as far as the conditions Ready and Stalled of the cluster show it.
func PublishedSummary(c *v1alpha2.EtcdCluster) Operator {
	if err := unreadable.Error(c); err != nil {
		return Operator{Behind: "cannot " + err.Error()}
	}
	if kube.OwnerOf(c) == "" {
		return Operator{Behind: "no running operator installation selects this cluster"}
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready == nil || c.Status.ObservedGeneration == 0 {
		return Operator{Behind: "the operator has not seen this cluster yet: it may still be starting, or not be running"}
	}
	o := Operator{Outlook: progress.Progressing.String(), Reason: ready.Reason, Message: ready.Message}
	switch {
	case ready.Status == metav1.ConditionTrue:
		o.Outlook = progress.Ready.String()
	case meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionStalled):
		o.Outlook = progress.Stalled.String()
	}
	if c.Status.ObservedGeneration != c.Generation {
		o.Behind = fmt.Sprintf("the operator has not seen the latest spec: generation %d, observed %d",
			c.Generation, c.Status.ObservedGeneration)
	}
	return o
}

// summaryOf converts a decision of the operator's rules, so that it can be compared with PublishedSummary. Waiting becomes progressing,
// because the conditions do not distinguish the two.
func summaryOf(d model.Decision) Summary {
	outlook := d.Status
	if outlook == progress.Waiting {
		outlook = progress.Progressing
	}
	return Summary{Outlook: outlook.String(), Reason: d.Reason, Message: d.Message}
}

// aggregateMembers aggregates over the members that responded: the lowest versions, the largest database and the newest revision.
func (s *Cluster) aggregateMembers(o *remote.Observation) {
	s.Version = ""
	s.StorageVersion = ""
	s.Database = nil
	for _, m := range s.Members {
		if m.Source != Live {
			continue
		}
		if s.Version == "" || etcdversion.IsOlder(m.Version, s.Version) {
			s.Version = m.Version
		}
		if s.StorageVersion == "" || etcdversion.IsOlder(m.StorageVersion, s.StorageVersion) {
			s.StorageVersion = m.StorageVersion
		}
		if d := m.Database; d != nil && (s.Database == nil || d.SizeBytes > s.Database.SizeBytes) {
			s.Database = new(*d)
		}
	}
	if s.Version == "" {
		s.Version = o.Cluster.Spec.Version
	}
	s.Revision = newestRevision(o)
}

// newestRevision returns the newest revision that a member has reported.
func newestRevision(o *remote.Observation) (newest int64) {
	for i, m := range o.State.Members {
		if o.PlannerInput.Members[i].Responded() {
			newest = max(newest, m.Probe.Status.Revision)
		}
	}
	return newest
}

// listAlarms returns the alarms that the members have reported, without duplicates.
func listAlarms(o *remote.Observation) []string {
	var out []string
	for i, m := range o.State.Members {
		if !o.PlannerInput.Members[i].Responded() {
			continue
		}
		for _, a := range m.Probe.Status.Alarms {
			text := string(a.Type)
			if a.MemberID != 0 {
				text += " on " + memberName(o, a.MemberID)
			}
			if !slices.Contains(out, text) {
				out = append(out, text)
			}
		}
	}
	slices.Sort(out)
	return out
}

// memberName returns the name of the member with this ID, or the ID.
func memberName(o *remote.Observation, id uint64) string {
	for _, m := range o.PlannerInput.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return observe.FormatID(id)
}

// buildNotes returns notes about missing information.
func buildNotes(o *remote.Observation, statusAgeSeconds *int64) []string {
	var out, old []string
	for i, m := range o.State.Members {
		if err := o.Failures[m.Object.Name]; err != nil {
			out = append(out, fmt.Sprintf("%s cannot be reached from here: %s", m.Object.Name, remote.ShortError(err)))
		}
		p := o.PlannerInput.Members[i]
		if !p.Responded() && memberSummary(o.Cluster, p.Name) != nil && memberSummary(o.Cluster, p.Name).DBSize != nil {
			old = append(old, p.Name)
		}
	}
	if len(old) > 0 {
		out = append(out, fmt.Sprintf("the values for %s are %s", strings.Join(old, ", "), statusAge(statusAgeSeconds)))
	}
	if len(o.Unreadable) > 0 {
		out = append(out, fmt.Sprintf("you lack permission to read these kinds, so they are assumed to be correct: %s",
			strings.Join(o.Unreadable, ", ")))
	}
	return out
}

// operatorAbsentNote returns a note if the operator is not running. It would be easy to overlook otherwise: members
// keep serving, and the last status still looks fine.
func operatorAbsentNote(o *remote.Observation) []string {
	if o.OperatorAbsentFor == 0 {
		return nil
	}
	return []string{absenceText(o.OperatorAbsentFor) + ". Members keep serving, but are not repaired or changed"}
}

func absenceText(absence time.Duration) string {
	since := "no operator was found"
	if absence != remote.NotInstalled {
		since = "it was last active " + ui.Seconds(int64(absence.Seconds())) + " ago"
	}
	return "the operator is not running: " + since
}

func statusAge(seconds *int64) string {
	if seconds == nil {
		return "from the last status"
	}
	return fmt.Sprintf("from the last status, %s old", ui.Seconds(*seconds))
}
