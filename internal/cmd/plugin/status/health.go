package status

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// ExitCode returns the exit code for h.
func (h Health) ExitCode() int {
	switch h {
	case Healthy, Paused, Standby, Joining:
		return cli.ExitHealthy
	case Degraded, Stalled:
		return cli.ExitDegraded
	default:
		return cli.ExitUnavailable
	}
}

// worstFirst sorts clusters by health. Degraded clusters are sorted by how many more failures they tolerate. Among other clusters of equal
// health, those that the operator is not reconciling come first, and then those with the worst backups and the most risks.
func worstFirst(a, b Cluster) int {
	if a.Health == Degraded && b.Health == Degraded {
		return cmp.Or(a.Quorum.MayFail-b.Quorum.MayFail, riskiestFirst(a, b))
	}
	order := []Health{Unavailable, Unknown, Degraded, Stalled, Starting, Forming, Joining, Healthy, Standby, Paused}
	unattendedFirst := min(len(b.Operator.Behind), 1) - min(len(a.Operator.Behind), 1)
	return cmp.Or(slices.Index(order, a.Health)-slices.Index(order, b.Health), unattendedFirst, riskiestFirst(a, b))
}

// healthOf returns the health of c from the conditions Available and Degraded and the operator's decision, whether live or recorded.
func healthOf(c *v1alpha2.EtcdCluster, available plan.TypedCondition, degraded bool, d Summary) Health {
	isStalled := d.Outlook == progress.Stalled.String()
	switch {
	case remote.DesiredMembers(c) == 0 && !available.Holds && !isStalled:
		return Paused // or pausing
	case available.Reason == v1alpha2.ReasonBootstrapping:
		return Forming
	case !available.Holds:
		return healthWithoutQuorum(available, d.Reason, isStalled)
	case degraded:
		return Degraded
	case isStalled, slices.ContainsFunc(c.Status.Conditions, lacksSecret):
		return Stalled
	case slices.ContainsFunc(c.Status.Members, isUnfit):
		return Degraded
	}
	return Healthy
}

// healthWithoutQuorum classifies a cluster that is not Available: it may be a standby, starting, unreachable, or really down.
// reason is that of the operator's decision.
func healthWithoutQuorum(available plan.TypedCondition, reason string, isStalled bool) Health {
	switch {
	case reason == v1alpha2.ReasonStandby:
		return Standby
	case reason == v1alpha2.ReasonStandbyBehind, reason == v1alpha2.ReasonStandbyUnfit:
		return Degraded
	case available.Reason == v1alpha2.ReasonStandby && !isStalled:
		return Forming
	case reason == reasons.Starting, reason == reasons.Resuming:
		return Starting
	case available.Unknown, available.Reason == reasons.CertificateRefused, available.Reason == v1alpha2.ReasonAuthRequired:
		return Unknown
	}
	return Unavailable
}

// recordedHealth returns the health according to the conditions that the operator has written. alarmed is true if etcd has an alarm.
func recordedHealth(c *v1alpha2.EtcdCluster, alarmed bool, published Summary) Health {
	available := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAvailable)
	if available == nil || available.Status == metav1.ConditionUnknown || unreadable.Error(c) != nil || kube.OwnerOf(c) == "" {
		return Unknown
	}
	degraded := alarmed || meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionDegraded)
	return healthOf(c, plan.TypedCondition{Holds: available.Status == metav1.ConditionTrue, Reason: available.Reason}, degraded, published)
}

// lacksSecret reports whether c says that the cluster lacks a Secret or a valid certificate that only the user can provide.
func lacksSecret(c metav1.Condition) bool {
	return c.Reason == v1alpha2.ReasonCredentialsMissing || c.Reason == v1alpha2.ReasonSecretMissing ||
		c.Reason == v1alpha2.ReasonCertificateInvalid
}
