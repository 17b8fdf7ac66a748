package doctor

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/autoscaler"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Subject is a cluster, with everything that the checks look at. Fields that could not be read are empty, and their checks find nothing.
type Subject struct {
	Now          time.Time
	Cluster      *v1alpha2.EtcdCluster
	State        *observe.State // nil if the members could not be reached
	PlannerInput model.Cluster  // the observed state that package plan decides on

	OperatorAbsentFor time.Duration
	Schedules         []v1alpha2.EtcdSnapshotSchedule // the cluster's schedules
	SchedulesKnown    bool
	MissingPVCs       map[string]string // by schedule, a message about its missing PVC
	DefragPolicies    []v1alpha2.EtcdDefragPolicy
	Quotas            []corev1.ResourceQuota // the quotas in the cluster's namespace
	Zones             map[string]string      // by node
	Measurements      map[string]etcd.Measurements
	Autoscaler        autoscaler.Found
	MovedServices     []corev1.Service // the Services that a join has redirected to this cluster
	Dangling          []string         // the objects that name the cluster, if it does not exist
}

// Severity says how soon a finding needs attention.
type Severity string

// The severities.
const (
	Problem Severity = "Problem" // something is broken
	Warning Severity = "Warning" // a risk, such as a missing backup or a certificate that expires soon
	Advice  Severity = "Advice"  // an improvement that is not urgent
)

// Finding is something that a check has found.
type Finding struct {
	// Check is the name of the check.
	Check    string   `json:"check"`
	Severity Severity `json:"severity"`
	// Evidence says what was found, with the figures.
	Evidence string `json:"evidence"`
	// Remediation says what to do.
	Remediation string `json:"remedy"`
}

// Check finds one kind of risk.
type Check struct {
	Name        string
	Severity    Severity
	Remediation string                // its commands may have the placeholders CLUSTER, NAMESPACE, SNAPSHOT and VERSION
	evidence    func(*Subject) string // empty if there is nothing to report
}

// remediations has, by check name, the functions that choose a remediation from the facts. If one returns "", Check.Remediation applies.
var remediations = map[string]func(*Subject) string{
	"SharedNode":        spreadRemediation,
	"SharedZone":        spreadRemediation,
	"NoBackup":          noBackupRemediation,
	"BackupOld":         backupOldRemediation,
	"NoFirstSnapshot":   snapshotRemediation,
	"ArchiveGrows":      archiveGrowsRemediation,
	"AlarmRaised":       alarmRemediation,
	"DatabaseNearQuota": spaceRemediation,
	"Fragmented":        spaceRemediation,
}

func (c Check) remediation(s *Subject) string {
	if choose := remediations[c.Name]; choose != nil {
		return cmp.Or(choose(s), c.Remediation)
	}
	return c.Remediation
}

// Examine runs all checks. Findings are in the order of Checks, which begins with problems.
func Examine(s *Subject) []Finding { return examine(s, nil) }

// ExamineMissing returns the finding for a cluster that exists only as a name in some objects.
func ExamineMissing(dangling []string) Finding {
	check := Checks[Rank([]Finding{{Check: reasons.ClusterMissing}})]
	return Finding{check.Name, check.Severity, check.evidence(&Subject{Dangling: dangling}), check.Remediation}
}

// examine runs all checks. If a check finds nothing, its entry in recorded, by check name, is used as the evidence.
func examine(s *Subject, recorded map[string]string) []Finding {
	findings := []Finding{}
	names := placeholders(s)
	for _, check := range Checks {
		if evidence := cmp.Or(check.evidence(s), recorded[check.Name]); evidence != "" {
			findings = append(findings, Finding{check.Name, check.Severity, evidence, names.Replace(check.remediation(s))})
		}
	}
	return findings
}

// placeholders returns a Replacer that fills in the placeholders of remediations, so that their commands work when pasted.
func placeholders(s *Subject) *strings.Replacer {
	snapshot := "SNAPSHOT"
	if last := s.Cluster.Status.LastSnapshot; last != nil {
		snapshot = last.Name
	}
	_, version := advisedPatch(s)
	return strings.NewReplacer("CLUSTER", s.Cluster.Name, "NAMESPACE", s.Cluster.Namespace, "SNAPSHOT", snapshot, "VERSION", version)
}
