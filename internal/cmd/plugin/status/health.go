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

// healthInputs are the facts that determine the health of a cluster. They come from a live observation or from the
// recorded status.
type healthInputs struct {
	available plan.TypedCondition
	degraded  bool
	status    progress.Status
	reason    string // of the operator's decision
	paused    bool   // the spec has replicas 0
}

func clusterHealth(v healthInputs) Health {
	switch {
	case v.paused && !v.available.Holds && v.status != progress.Stalled:
		return Paused // or pausing
	case v.available.Reason == v1alpha2.ReasonBootstrapping:
		return Forming
	case !v.available.Holds:
		return healthWithoutQuorum(v)
	case v.degraded:
		return Degraded
	case v.status == progress.Stalled:
		return Stalled
	}
	return Healthy
}

// healthWithoutQuorum classifies a cluster that is not Available: it may be a standby, starting, unreachable, or really down.
func healthWithoutQuorum(v healthInputs) Health {
	switch {
	case v.reason == v1alpha2.ReasonStandby:
		return Standby
	case v.reason == v1alpha2.ReasonStandbyBehind, v.reason == v1alpha2.ReasonStandbyUnfit:
		return Degraded
	case v.available.Reason == v1alpha2.ReasonStandby && v.status != progress.Stalled:
		return Forming
	case v.reason == reasons.Starting, v.reason == reasons.Resuming:
		return Starting
	case v.available.Unknown, v.available.Reason == reasons.CertificateRefused, v.available.Reason == v1alpha2.ReasonAuthRequired:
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
	v := healthInputs{
		available: plan.TypedCondition{Holds: available.Status == metav1.ConditionTrue, Reason: available.Reason},
		degraded:  alarmed || meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionDegraded),
		reason:    published.Reason, paused: remote.DesiredMembers(c) == 0,
	}
	if published.Outlook == progress.Stalled.String() {
		v.status = progress.Stalled
	}
	return clusterHealth(v)
}

// stalledIfSecretMissing turns Healthy into Stalled if the cluster lacks a Secret or a valid certificate that only
// the user can provide.
func stalledIfSecretMissing(h Health, c *v1alpha2.EtcdCluster) Health {
	for _, condition := range c.Status.Conditions {
		switch condition.Reason {
		case v1alpha2.ReasonCredentialsMissing, v1alpha2.ReasonSecretMissing, v1alpha2.ReasonCertificateInvalid:
			if h == Healthy {
				return Stalled
			}
		}
	}
	return h
}
